import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { Writable } from "node:stream";
import { test } from "node:test";
import { runCommandLine } from "#sdk/cli/command-line.ts";
import { plant, runCli } from "../../support/cli/run-cli.ts";

test("--help and --version work whatever the other arguments are, and --help describes the named command", async () => {
  const { version } = JSON.parse(readFileSync("packages/sdk/package.json", "utf8"));
  for (const args of [["-V"], ["-v"], ["version"], ["seed", "--version"], ["manifest", ".", "--frob", "-V"]])
    assert.deepEqual(await runCli(args), { status: 0, stdout: `${version}\n`, stderr: "" }, args.join(" "));
  const ofSeed = (await runCli(["seed", "--help"])).stdout;
  assert.match(ofSeed, /^Usage: rivulet seed DIR/);
  for (const args of [
    ["help", "seed"],
    ["--help", "seed"],
    ["seed", "x", "y", "--frob", "-h"],
    ["seed", "--token", "--help"],
  ])
    assert.deepEqual(await runCli(args), { status: 0, stdout: ofSeed, stderr: "" }, args.join(" "));
  assert.match((await runCli(["--frob", "--help"])).stdout, /^Usage: rivulet COMMAND/);
});

test("arguments after -- are file names", async () => {
  const { status, stderr } = await runCli(["manifest", "--", "--help"]);
  assert.equal(status, 1);
  assert.match(stderr, /no readable folder "--help"/);
});

test("an output error is reported in one line and exit code 1, but a closed pipe is no error", async (context) => {
  const output = (code: string) =>
    new Writable({
      write: (_chunk, _encoding, done) => done(Object.assign(new Error(`${code}: of the system`), { code })),
    });
  const folder = plant(context, { "a.txt": "a" });
  let printed = "";
  const stderr = new Writable({
    write(chunk, _encoding, done) {
      printed += chunk;
      done();
    },
  });
  assert.equal(
    await runCommandLine(["manifest", folder], { stdout: output("EPIPE"), stderr: output("EPIPE") }),
    0,
  );
  assert.equal(await runCommandLine(["--help"], { stdout: output("ENOSPC"), stderr }), 1);
  assert.equal(printed, "rivulet: Cannot write to standard output: ENOSPC: of the system.\n");
});
