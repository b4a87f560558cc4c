import assert from "node:assert/strict";
import { randomFillSync } from "node:crypto";
import { appendFileSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, it, type TestContext } from "node:test";
import { type SignalingServer, startSignalingServer } from "#signaling/index.ts";
import { plant, startCli } from "../../support/cli/run-cli.ts";
import { startCommand } from "../../support/cli/start-command.ts";
import { endSoon } from "../../support/end-soon.ts";
import { fullTest } from "../../support/full.ts";
import { startTestOrigin } from "../../support/test-origin.ts";

const LINK = /^rivulet get (\S+) --signal /m;

const objects = (stdout: string): Record<string, unknown>[] =>
  stdout
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
const typesOf = (stdout: string) => new Set(objects(stdout).map(({ type }) => type));

after(endSoon);

describe("files sent from one command line to another", { timeout: 600_000 }, () => {
  let server: SignalingServer;
  before(async () => {
    server = await startSignalingServer({ port: 0, logLevel: "warn" });
  });
  after(() => server?.close());

  const signal = () => ["--signal", server.url];

  async function send(context: TestContext, ...args: string[]) {
    const sender = startCommand(context, ["send", ...args, ...signal()]);
    const [, link = ""] = await sender.said(LINK);
    return { sender, link };
  }

  fullTest("stay accessible to their owner under any umask", async (context) => {
    const to = join(plant(context), "new");
    const { link } = await send(context, join(plant(context, { "trip/a": "1" }), "trip"));
    const env = { NODE_OPTIONS: "--import=data:text/javascript,process.umask(0o377)" };
    const { status, stderr } = await startCli(context, ["get", link, "--out", to, ...signal()], env).ended;
    assert.equal(status, 0, stderr);
    const modes = ["", "trip", "trip/a"].map((path) => statSync(join(to, path)).mode & 0o777);
    assert.deepEqual(modes, [0o700, 0o700, 0o600]);
  });

  it("arrive with their folder, their dates and nothing else, and the sender ends when it is told", async (context) => {
    // More than either end keeps open.
    const files = Object.fromEntries(
      Array.from({ length: 80 }, (_, i) => [`trip/day ${i % 7}/${i}.txt`, `file ${i}`]),
    );
    const from = plant(context, { ...files, "trip/empty": "", "trip/.hidden": "no" });
    const to = plant(context);
    const sender = startCli(context, ["send", join(from, "trip"), ...signal()]);
    const [, link = ""] = await sender.said(LINK);
    await sender.said(/Skipped 1 dotfile /);
    const { status, stdout, stderr } = await startCommand(context, ["get", link, "--out", to, ...signal()])
      .ended;
    assert.equal(status, 0, stderr);
    assert.match(stderr, /81 files, .* all right/);
    for (const [name, content] of Object.entries(files))
      assert.equal(readFileSync(join(to, name), "utf8"), content);
    assert.equal(stdout.trimEnd().split("\n").length, 81);
    assert.equal(statSync(join(to, "trip/empty")).size, 0);
    assert.deepEqual(readdirSync(to), ["trip"]);
    const name = "trip/day 1/1.txt";
    const [there, here] = [to, from].map((folder) => statSync(join(folder, name)).mtimeMs);
    assert.ok(Math.abs(Number(there) - Number(here)) < 2);
    const ended = await sender.stop("SIGINT");
    assert.equal(ended.status, 130, ended.stderr);
    assert.match(ended.stderr, /Stopped: /);
  });

  it("are reported by --json, one event a line, and --once ends the sender", async (context) => {
    const name = "in\u202efdp.exe";
    const from = plant(context, { [name]: "hello" });
    const sender = startCommand(context, ["send", join(from, name), "--json", "--once", ...signal()]);
    const [line] = await sender.said(/^.*"link".*$/m);
    const { link } = JSON.parse(line);
    const to = plant(context);
    const got = await startCommand(context, ["get", link, "--json", "--out", to, ...signal()]).ended;
    assert.deepEqual([got.status, got.stderr], [0, ""]);
    assert.deepEqual(typesOf(got.stdout), new Set(["progress", "files", "done"]));
    const done = objects(got.stdout).find(({ type }) => type === "done");
    assert.deepEqual(done, { type: "done", folder: to, files: [name], totalBytes: 5 });
    assert.equal(readFileSync(join(to, name), "utf8"), "hello");
    const sent = await sender.ended;
    assert.deepEqual([sent.status, sent.stderr], [0, ""]);
    assert.deepEqual(typesOf(sent.stdout), new Set(["link", "files", "progress", "received", "stopped"]));
  });

  fullTest(
    "arrive without one that is changed meanwhile, which both ends name and tell of by their exit codes",
    async (context) => {
      const names = ["trip/a.bin", "trip/b.bin", "trip/c.bin"];
      const from = plant(context);
      mkdirSync(join(from, "trip"));
      for (const name of names) writeFileSync(join(from, name), randomFillSync(new Uint8Array(200_000)));
      const { sender, link } = await send(context, join(from, "trip"), "--once");
      await sender.said(/All of it is hashed/);
      writeFileSync(join(from, "trip/b.bin"), "another, and shorter");
      const to = plant(context);
      const get = await startCommand(context, ["get", link, "--out", to, ...signal()]).ended;
      assert.equal(get.status, 1);
      // Its neighbours have pieces in common with it.
      assert.match(get.stderr, /1 of 3 files did not arrive.*"trip\/b\.bin"/);
      for (const name of ["trip/a.bin", "trip/c.bin"])
        assert.ok(readFileSync(join(to, name)).equals(readFileSync(join(from, name))), name);
      const sent = await sender.ended;
      assert.equal(sent.status, 1);
      assert.match(sent.stderr, /"trip\/b\.bin" was changed/);

      const anew = await send(context, join(from, "trip"), "--once");
      const again = await startCommand(context, ["get", anew.link, "--out", to, ...signal()]).ended;
      assert.deepEqual([again.status, (await anew.sender.ended).status], [0, 0]);
      assert.deepEqual(readdirSync(join(to, "trip")).sort(), ["a.bin", "b.bin", "c.bin"]);
      assert.equal(readFileSync(join(to, "trip/b.bin"), "utf8"), "another, and shorter");
    },
  );

  fullTest("need the password that they were sent with", async (context) => {
    const from = plant(context, { "a.txt": "secret" });
    const { link } = await send(context, join(from, "a.txt"), "--password", "correct horse");
    const to = plant(context);
    const get = ["get", link, "--out", to, ...signal()];
    const without = await startCli(context, get).ended;
    assert.equal(without.status, 1);
    assert.match(without.stderr, /needs a password/);
    const wrong = await startCommand(context, [...get, "--password", "battery staple"]).ended;
    assert.equal(wrong.status, 1);
    assert.match(wrong.stderr, /password/i);
    const right = await startCli(context, get, { RIVULET_PASSWORD: "correct horse" }).ended;
    assert.equal(right.status, 0, right.stderr);
    assert.equal(readFileSync(join(to, "a.txt"), "utf8"), "secret");
  });

  fullTest(
    "that are only written to meanwhile arrive as they were shared, and both ends are told which",
    async (context) => {
      const from = plant(context, { "a.txt": "hello" });
      const { sender, link } = await send(context, join(from, "a.txt"));
      await sender.said(/All of it is hashed/);
      appendFileSync(join(from, "a.txt"), " world");
      const to = plant(context);
      const { status, stderr } = await startCommand(context, ["get", link, "--out", to, ...signal()]).ended;
      assert.equal(status, 1);
      assert.match(stderr, /but since changed at the sender: "a\.txt"/);
      assert.equal(readFileSync(join(to, "a.txt"), "utf8"), "hello");
      await sender.said(/"a\.txt" was changed since it was shared/);
    },
  );

  fullTest("a whole link is enough: its page says where the signaling server is", async (context) => {
    const origin = await startTestOrigin({
      files: new Map([
        ["/share/share.json", new TextEncoder().encode(JSON.stringify({ signal: server.url }))],
      ]),
    });
    context.after(() => origin.close());
    const from = plant(context, { "a.txt": "hello" });
    const sender = startCommand(context, [
      "send",
      join(from, "a.txt"),
      "--page",
      `${origin.url}/share/page.html`,
    ]);
    const [link] = await sender.said(/^http\S+#\S{44}$/m);
    const to = plant(context);
    const { status, stderr } = await startCommand(context, ["get", link, "--out", to]).ended;
    assert.equal(status, 0, stderr);
    assert.equal(readFileSync(join(to, "a.txt"), "utf8"), "hello");
  });

  fullTest("a receiver with --seed gives them to others when the sender is gone", async (context) => {
    const from = plant(context, { "a.txt": "hello" });
    const { sender, link } = await send(context, join(from, "a.txt"));
    const seeder = startCommand(context, ["get", link, "--out", plant(context), "--seed", ...signal()]);
    await seeder.said(/Seeding\. Press Ctrl-C/);
    await sender.stop("SIGTERM");
    const to = plant(context);
    const { status, stderr } = await startCommand(context, ["get", link, "--out", to, ...signal()]).ended;
    assert.equal(status, 0, stderr);
    assert.equal((await seeder.stop("SIGTERM")).status, 0);
  });
});
