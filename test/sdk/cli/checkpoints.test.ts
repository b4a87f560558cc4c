import assert from "node:assert/strict";
import { test } from "node:test";
import { withCheckpoints } from "#sdk/cli/checkpoints.ts";
import { startNode } from "#test/support/cli/run-cli.ts";

test("work is saved every 10 s and at its end, and not afterwards", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const save = t.mock.fn();
  const listeners = process.listenerCount("SIGTERM");
  await withCheckpoints(async () => {
    t.mock.timers.tick(20_000);
    assert.equal(save.mock.callCount(), 2);
  }, save);
  t.mock.timers.tick(20_000);
  assert.deepEqual([save.mock.callCount(), process.listenerCount("SIGTERM")], [3, listeners]);
});

test("work is saved before a signal ends the program", async (t) => {
  const program = `
    import { writeSync } from "node:fs";
    import { withCheckpoints } from "./packages/sdk/src/cli/checkpoints.ts";
    await withCheckpoints(() => new Promise(() => process.kill(process.pid, "SIGTERM")), () => writeSync(1, "saved"));`;
  const { status, stdout } = await startNode(t, ["--input-type=module", "--eval", program]).ended;
  assert.deepEqual([status, stdout], [null, "saved"]);
});
