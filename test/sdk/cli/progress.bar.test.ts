import assert from "node:assert/strict";
import { truncateSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { type TestContext, test } from "node:test";
import { isInteractive } from "#sdk/cli/progress.ts";
import { plant, startCli } from "../../support/cli/run-cli.ts";

/** Hashes a large file in a process that takes its stderr for a terminal. */
function hashing(context: TestContext) {
  const folder = plant(context, { "long.bin": "" });
  truncateSync(join(folder, "long.bin"), 64 * 1024 ** 3);
  const asTerminal = "--import=data:text/javascript,process.stderr.isTTY=true";
  return startCli(context, ["manifest", folder], { CI: "", NODE_OPTIONS: asTerminal, TERM: "xterm" });
}

test("Ctrl-C removes the bar, turns line wrapping on again, and ends the program as a signal does", async (context) => {
  const run = hashing(context);
  await run.said(/% \| .* of 68\.7 GB/);
  const { status, stdout, stderr } = await run.stop("SIGINT");
  assert.deepEqual([status, stdout], [null, ""]);
  assert.ok(stderr.lastIndexOf("\u001b[?7h") > stderr.lastIndexOf("\u001b[?7l"), "long lines stay cut off");
  assert.ok(stderr.endsWith("\u001b[2K"), "the bar stays");
});

test("a bar is only shown on an interactive terminal", () => {
  const terminal = Object.assign(new PassThrough(), { isTTY: true });
  assert.equal(isInteractive(terminal, { TERM: "xterm", NO_COLOR: "1" }), true);
  assert.equal(isInteractive(terminal, { TERM: "dumb", FORCE_COLOR: "1" }), false);
  assert.equal(isInteractive(terminal, { TERM: "xterm", CI: "true" }), false);
  assert.equal(isInteractive(new PassThrough(), { TERM: "xterm", FORCE_COLOR: "1" }), false);
});
