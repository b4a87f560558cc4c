import assert from "node:assert/strict";
import { test } from "node:test";
import type { Playback } from "#sdk/client/playback.ts";
import { afterSetup, setupWaitMs, waitForSetup } from "#sdk/client/setup-wait.ts";

test("the steps of the start share one limit, also after a message to another tab", async () => {
  let nowMs = 0;
  let request: { playback: Playback } = { playback: { dueInMs: 8000 } };
  const limits = [];
  for (const tookMs of [1500, 400, 400]) {
    limits.push(setupWaitMs(request.playback));
    const step = Promise.resolve().then(() => (nowMs += tookMs));
    request = structuredClone(await waitForSetup(request, step, () => nowMs));
  }
  assert.deepEqual([...limits, setupWaitMs(request.playback)], [2000, 500, 100, 0]);
  assert.equal(request.playback.dueInMs, 5700);
});

test("a segment whose limit is used up does not wait for a step that never ends", async () => {
  const playback = afterSetup({ dueInMs: 4_000_000 }, 1_000_000);
  const after = await waitForSetup({ playback }, new Promise(() => undefined), () => 0);
  assert.equal(after.playback.dueInMs, 3_000_000);
});

test("a wait ends with the signal's reason", async () => {
  const abort = new AbortController();
  const waiting = waitForSetup({ signal: abort.signal }, new Promise(() => undefined));
  abort.abort("seek");
  await assert.rejects(waiting, (reason) => reason === "seek");
});
