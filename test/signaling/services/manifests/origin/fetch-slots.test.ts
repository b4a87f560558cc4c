import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { QUEUE_FULL } from "#signaling/services/manifests/common/failure.ts";
import { FetchSlots } from "#signaling/services/manifests/origin/fetch-slots.ts";

/** Each work is named by its address and a number, and runs until it is ended. */
function stage(concurrent: number, queued: number) {
  const slots = new FetchSlots({ concurrent, queued });
  const started: string[] = [];
  const ends = new Map<string, (error: Error) => void>();
  const run = (name: string, { isUrgent = false, addresses = new Set([name[0] ?? ""]) } = {}) => {
    const work = () =>
      new Promise<never>((_resolve, reject) => {
        started.push(name);
        ends.set(name, reject);
      });
    return slots.run(work, { addresses, lane: name, isUrgent }).catch(() => "ended");
  };
  /** Ends the work that has started last, so many times. */
  const endLast = async (times: number) => {
    for (let n = 0; n < times; n++) {
      ends.get(started.at(-1) ?? "")?.(new Error("failed"));
      await turn();
    }
  };
  return { slots, started, run, endLast };
}

test("urgent fetches come before those that have waited longer, each in its order, and a failure frees its place", async () => {
  const { slots, started, run, endLast } = stage(1, 4);
  for (const n of [0, 1, 2, 3, 4]) void run(`a${n}`, { isUrgent: n % 2 === 0 });
  assert.deepEqual([await run("a5"), slots.running, slots.waiting], [QUEUE_FULL, 1, 4]);
  await endLast(5);
  assert.deepEqual([started, slots.running, slots.waiting], [["a0", "a2", "a4", "a1", "a3"], 0, 0]);
});

test("one address takes half of the slots, and the address with the least work gets a free one", async () => {
  const { started, run, endLast } = stage(4, 100);
  for (const name of ["a0", "a1", "a2", "a3", "b0", "b1", "b2", "c0"])
    void run(name, { isUrgent: name < "c" });
  await endLast(1);
  assert.deepEqual(started, ["a0", "a1", "b0", "b1", "c0"]);
});

test("a full queue drops the newest work of the address that has most", async () => {
  const { slots, run } = stage(1, 3);
  const [, , , newest] = ["a0", "a1", "a2", "a3"].map((name) => run(name));
  void run("b0");
  assert.deepEqual([await newest, await run("a4"), slots.waiting], [QUEUE_FULL, QUEUE_FULL, 3]);
});

test("work that another address joins does not wait behind the rest of its owner's", () => {
  const { slots, started, run } = stage(2, 100);
  const addresses = new Set(["a"]);
  for (const name of ["a0", "a1"]) void run(name);
  void run("a2", { addresses });
  addresses.add("b");
  slots.advance();
  assert.deepEqual(started, ["a0", "a2"]);
});
