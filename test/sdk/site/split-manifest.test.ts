import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTask } from "node:timers/promises";
import { second } from "#sdk/base/time.ts";
import { OpenParts } from "#sdk/site/split-manifest.ts";

test("a page loads 16 parts, then one every 5 s, and keeps 16; after a pause it may load 16 again", async () => {
  let now = 0;
  const loaded: string[] = [];
  const loadPart = async (_: unknown, { from }: { from: string }) => loaded.push(from);
  const ports = {
    now: () => now,
    sources: { loadPart },
    open: () => ({}),
    drop() {},
    onChange() {},
    waitMs: 1000,
  };
  const parts = new OpenParts({ ...ports, problem: assert.fail } as never);
  const index = { manifest: { partFor: (from: string) => ({ from }) } } as never;
  const loadsAfter = async (ms: number) => {
    now += ms;
    for (let part = 0; part < 40; part++) void parts.need(index, `${now}/${part}`);
    await nextTask();
    return loaded.splice(0).length;
  };
  const loads = [];
  for (const ms of [0, 4999, 1, 5 * second, 600 * second]) loads.push(await loadsAfter(ms));
  assert.deepEqual(loads, [16, 0, 1, 1, 16]);
  assert.equal(parts.of(index).length, 16);
});
