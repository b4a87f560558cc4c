import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { WatchedFile } from "#signaling/reloading/watched-file.ts";
import { plant } from "#test/support/cli/run-cli.ts";

test("a file of settings is read every 2 s", async (t) => {
  const path = join(plant(t, { "policy.json": "1" }), "policy.json");
  const loaded: string[] = [];
  const load = (bytes: Buffer) => void loaded.push(`${bytes}`);
  const logger = { info() {} } as never;
  const file = new WatchedFile({ path, subject: "policy", load, logger });
  const { mock } = t.mock.method(globalThis, "setTimeout", () => ({ unref: () => ({}) }));
  await file.start();
  for (const content of ["2", "3"]) {
    writeFileSync(path, content);
    const [poll, delayMs] = mock.calls.at(-1)?.arguments ?? [];
    mock.resetCalls();
    assert.equal(delayMs, 2000);
    await poll?.();
  }
  file.stop();
  assert.deepEqual(loaded, ["1", "2", "3"]);
});
