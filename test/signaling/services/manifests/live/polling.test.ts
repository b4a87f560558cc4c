import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { Polling } from "#signaling/services/manifests/live/polling.ts";
import { HandClock } from "#test/support/signaling/manifest-stage.ts";

interface Stream {
  readonly durationMs: number;
  /** Of the first poll's segment: how long after its publication it was listed. */
  readonly lagMs?: number;
  /** A file's tag, by the number of published segments. */
  readonly tagOf?: (published: number) => string;
  /** It stalls after so many. */
  readonly segments?: number;
}

/** Returns how late each segment was found, and the number of polls for it. */
async function follow({ durationMs, lagMs = 0, tagOf, segments = 20 }: Stream) {
  const clock = new HandClock();
  const polling = new Polling(clock);
  const startMs = clock.now() - lagMs;
  const published = () => Math.min(segments, Math.floor((clock.now() - startMs) / durationMs + 1e-9));
  const found: { lagMs: number; polls: number }[] = [];
  let polls = 0;
  const expect = () => {
    const file = tagOf && { tag: tagOf(published()), currentTag: async () => tagOf(published()) };
    polling.expect("track", { durationMs, listedAtMs: clock.now(), file }, async () => {
      polls++;
      if (published() === found.length) throw new Error("No new segment.");
      found.push({ lagMs: Math.round(clock.now() - startMs - published() * durationMs), polls });
      polls = 0;
      expect();
    });
  };
  expect();
  for (; clock.timers > 0; await setImmediate()) clock.pass(clock.nextInMs + 1e-6);
  assert.equal(found.length, segments);
  return { found, pollsAfterEnd: polls };
}

test("polls of a CDN settle within a sixth of a segment after publication, at two for each segment", async () => {
  for (const lagMs of [0, 100, 700, 1900]) {
    const { found, pollsAfterEnd } = await follow({ durationMs: 2000, lagMs });
    for (const one of found.slice(5)) assert.ok(one.lagMs <= 334 && one.polls <= 2, JSON.stringify(one));
    assert.equal(pollsAfterEnd, 12);
  }
});

test("short parts are polled at most every 150 ms", async () => {
  const { found } = await follow({ durationMs: 300 });
  assert.ok(found.every(({ polls }) => polls <= 2));
});

test("a file is read within 50 ms of a change", async () => {
  const { found, pollsAfterEnd } = await follow({ durationMs: 2000, lagMs: 1234, tagOf: String });
  for (const one of found) assert.ok(one.lagMs <= 50 && one.polls <= 2, JSON.stringify(one));
  assert.equal(pollsAfterEnd, 12);
});

test("a file whose tag is cached is still polled", async () => {
  const { found } = await follow({ durationMs: 2000, lagMs: 100, tagOf: () => "cached" });
  assert.ok(found.every(({ lagMs }) => lagMs <= 334));
});

test("no poll follows a stop, even during a check", async () => {
  const clock = new HandClock();
  const polling = new Polling(clock);
  const file = { tag: "old", currentTag: async () => "new" };
  let polls = 0;
  polling.expect("track", { durationMs: 2000, listedAtMs: clock.now(), file }, async () => void polls++);
  clock.pass(50);
  polling.stop();
  await setImmediate();
  assert.deepEqual([polls, clock.timers], [0, 0]);
});
