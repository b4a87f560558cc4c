import assert from "node:assert/strict";
import { chmodSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { plant, runCli, startCli } from "../../support/cli/run-cli.ts";
import { fullTest } from "../../support/full.ts";
import { misheard, offer, redeem } from "../../support/share/code-stage.ts";
import { runningServer } from "../../support/signaling/running-server.ts";

const TEXT = "Read aloud. ".repeat(5000);

describe("a short code", { timeout: 180_000 }, () => {
  fullTest("gives way to a command with the link and the same options", async (context) => {
    const { url } = await runningServer(context);
    const { code } = await offer({ url });
    const out = join(plant(context), "my files");
    const receiver = startCli(context, [
      "get",
      code,
      "--signal",
      url,
      "--out",
      out,
      "--seed",
      "--password",
      "a",
    ]);
    const [, options] = await receiver.said(/rivulet get E\S+ --signal \S+ (.*)\nAdd your --password/);
    assert.equal(options, `--out '${out}' --seed`);
  });

  it("is renewed by Enter in a terminal, and not by itself", async (context) => {
    const { url } = await runningServer(context);
    const file = join(plant(context, { "notes.txt": TEXT }), "notes.txt");
    // Without `ps`, it does not matter whether the tests are a background job.
    const env = {
      NODE_OPTIONS: "--import=data:text/javascript,process.stdin.isTTY=true",
      PATH: plant(context),
    };
    const sender = startCli(context, ["send", file, "--code", "--json", "--signal", url], env);
    const [, first = ""] = await sender.said(/"type":"code","code":"(.+?)"/);
    await assert.rejects(redeem({ url }, misheard(first)), { code: "code-wrong" });
    await sender.said(/"type":"problem","code":"code-wrong"/);
    await assert.rejects(redeem({ url }, first), { code: "code-unknown" });
    sender.type("");
    const [, second = ""] = await sender.said(/code-wrong.*"type":"code","code":"(.+?)"/s);
    const link = await redeem({ url }, second);
    await sender.said(/"type":"code-accepted"/);
    const { status, stdout } = await sender.stop("SIGTERM");
    assert.deepEqual([status, JSON.parse(stdout.split("\n")[0] ?? "").link], [0, link]);
    assert.equal(stdout.match(/"type":"code"/g)?.length, 2);
  });

  fullTest("does not make a background job read the terminal, which would suspend it", async (context) => {
    const { url } = await runningServer(context, { codeLifetimeMs: 1 });
    // A process group, and the different one that has the terminal.
    const folder = plant(context, { "notes.txt": TEXT, ps: "#!/bin/sh\necho '  200   100'\n" });
    chmodSync(join(folder, "ps"), 0o755);
    const env = { NODE_OPTIONS: "--import=data:text/javascript,process.stdin.isTTY=true", PATH: folder };
    const sender = startCli(context, ["send", join(folder, "notes.txt"), "--code", "--signal", url], env);
    const [, advice] = await sender.said(/The link still works\. (.*)\n/);
    assert.equal(advice, "For a new code, run the command again.");
  });

  it("is not used up by a mistake on the command line", async (context) => {
    const { url } = await runningServer(context);
    const { code } = await offer({ url });
    assert.match((await runCli(["get", code])).stderr, /A code names no server/);
    assert.match((await runCli(["get", `${code}q`, "--signal", url])).stderr, /Did you mean/);
    await redeem({ url }, code);
  });

  fullTest("ends `send` with one error, and no link, on a server without codes", async (context) => {
    const { url } = await runningServer(context, { codesPerMinute: 0 });
    const file = join(plant(context, { "notes.txt": TEXT }), "notes.txt");
    const { status, stdout, stderr } = await startCli(context, ["send", file, "--code", "--signal", url])
      .ended;
    assert.deepEqual([status, stdout], [1, ""]);
    assert.match(stderr, /^.*has short codes turned off.*\n$/);
  });
});
