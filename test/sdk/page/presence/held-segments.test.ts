import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTask } from "node:timers/promises";
import { MIB } from "#sdk/base/bytes.ts";
import { HeldSegments, type Spill } from "#sdk/page/presence/held-segments.ts";
import { TVS, useNavigator } from "../../../support/platform/user-agents.ts";

const BODY = new Uint8Array(10 * MIB);

async function hold(count: number, result: () => ReturnType<Spill>, live = false) {
  const held = new HeldSegments(() => undefined);
  let spills = 0;
  const spill = () => {
    spills++;
    return result();
  };
  for (let number = 0; number < count; number++) {
    held.add(`${number}`, BODY, { playback: { dueInMs: 0, live } }, spill);
    await nextTask();
  }
  return { spills, taken: held.take().map(({ url, body }) => `${url} ${body ? "memory" : "disk"}`) };
}

const stored = async () => ({ pieces: [], isStored: true });

test("once memory is full, each segment is spilled once and handed over once", async () => {
  assert.equal((await hold(2, stored)).spills, 0);
  assert.deepEqual(await hold(4, stored), { spills: 4, taken: ["0 disk", "1 disk", "2 memory", "3 memory"] });
  assert.equal((await hold(1900, stored)).taken.length, 1800);
});

test("a segment that reaches the disk after the engine has started is handed over then", async () => {
  const late: string[] = [];
  const held: HeldSegments = new HeldSegments(() => late.push(...held.take().map(({ url }) => url)));
  for (const url of ["0", "1", "2"]) held.add(url, BODY, {}, stored);
  assert.equal(held.take().length, 2);
  await nextTask();
  assert.deepEqual(late, ["0"]);
});

test("a TV keeps half as much in memory", async (t) => {
  useNavigator(t, { userAgent: TVS.samsung });
  assert.deepEqual((await hold(3, stored)).taken, ["0 disk", "1 disk", "2 memory"]);
  assert.equal((await hold(30, () => new Promise(() => undefined))).spills, 5);
});

test("memory holds 24 MiB, and 12 MiB on a TV", (t) => {
  const heldMib = () => {
    const held = new HeldSegments(() => undefined);
    for (let number = 0; number < 30; number++) held.add(`${number}`, BODY.subarray(0, MIB), {});
    return held.take().length;
  };
  assert.equal(heldMib(), 24);
  useNavigator(t, { userAgent: TVS.samsung });
  assert.equal(heldMib(), 12);
});

test("live segments are not spilled", async () => {
  assert.equal((await hold(4, stored, true)).spills, 0);
});

test("a disk that fails or hangs costs only the earlier segments, and bounded memory", async () => {
  const taken = ["28 memory", "29 memory"];
  assert.deepEqual(await hold(30, () => Promise.reject(new Error("full"))), { spills: 30, taken });
  assert.deepEqual(await hold(30, () => new Promise(() => undefined)), { spills: 10, taken });
});
