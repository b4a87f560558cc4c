import assert from "node:assert/strict";
import { truncateSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { type TestContext, test } from "node:test";
import { isInteractive } from "#sdk/cli/progress.ts";
import { fullTest } from "#test/support/full.ts";
import { plant, startCli } from "../../support/cli/run-cli.ts";

/** Hashes a large file in a process that takes its stderr for a terminal. */
function hashing(context: TestContext, env: Readonly<Record<string, string>>) {
  const folder = plant(context, { "long.bin": "" });
  truncateSync(join(folder, "long.bin"), 8 * 1024 ** 3);
  const asTerminal = "--import=data:text/javascript,process.stderr.isTTY=true";
  return startCli(context, ["manifest", folder], { CI: "", NODE_OPTIONS: asTerminal, ...env });
}

test("Ctrl-C removes the bar, turns line wrapping on again, and ends the program as a signal does", async (context) => {
  const run = hashing(context, { TERM: "xterm" });
  await run.said(/% \| .* of 8\.59 GB/);
  const { status, stdout, stderr } = await run.stop("SIGINT");
  assert.deepEqual([status, stdout], [null, ""]);
  assert.ok(stderr.lastIndexOf("\u001b[?7h") > stderr.lastIndexOf("\u001b[?7l"), "long lines stay cut off");
  assert.ok(stderr.endsWith("\u001b[2K"), "the bar stays");
});

fullTest("a terminal that cannot replace lines gets plain lines", async (context) => {
  const run = hashing(context, { TERM: "dumb" });
  await run.said(/Hashing 1 file/);
  assert.equal((await run.stop("SIGINT")).stderr, "Hashing 1 file(s), 8.59 GB.\n");
});

test("a bar is only shown on an interactive terminal", () => {
  const terminal = Object.assign(new PassThrough(), { isTTY: true });
  assert.equal(isInteractive(terminal, { TERM: "xterm", NO_COLOR: "1" }), true);
  assert.equal(isInteractive(terminal, { TERM: "dumb", FORCE_COLOR: "1" }), false);
  assert.equal(isInteractive(terminal, { TERM: "xterm", CI: "true" }), false);
  assert.equal(isInteractive(new PassThrough(), { TERM: "xterm", FORCE_COLOR: "1" }), false);
});
