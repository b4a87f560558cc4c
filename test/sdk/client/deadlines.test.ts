import assert from "node:assert/strict";
import { test } from "node:test";
import { engineBufferMs, engineLoadMs, FileDeadlines, later } from "#sdk/client/deadlines.ts";
import { DEFAULTS } from "#sdk/client/options.ts";
import { setupWaitMs } from "#sdk/client/setup-wait.ts";
import { ENGINE_DEFAULTS } from "#sdk/engine/options.ts";
import { segmentBudgetMs, segmentLateMs } from "#sdk/engine/transfer/segment-deadline.ts";

const fileDeadline = (options: ConstructorParameters<typeof FileDeadlines>[0], now: number) =>
  new FileDeadlines(options, 0).next(now);

test("by default a file follows the origin's bandwidth, within its budget, and waits for no handshake", () => {
  const { firstByteMs, discoveryTimeoutMs, minBytesPerSecond, slowdown = 0 } = fileDeadline(DEFAULTS, 5000);
  assert.ok(
    firstByteMs - ENGINE_DEFAULTS.originLeadMs < 300 && slowdown >= 1 && slowdown <= 1.1,
    `${firstByteMs} ms, ${slowdown} times`,
  );
  assert.deepEqual([discoveryTimeoutMs, minBytesPerSecond], [0, Number.POSITIVE_INFINITY]);
});

test("a file that has waited for Rivulet's start has no budget left", () => {
  assert.ok(fileDeadline(DEFAULTS, 5000).firstByteMs > 0);
  assert.equal(fileDeadline(DEFAULTS, 100).firstByteMs, 0);
});

test("files share one budget, which a chain of requests does not get again for each", () => {
  const deadlines = new FileDeadlines(DEFAULTS, 0);
  const budgetMs = (now: number) => deadlines.next(now).firstByteMs - ENGINE_DEFAULTS.originLeadMs;
  assert.deepEqual([1000, 1000, 1050, 1300, 5000, 11_000].map(budgetMs), [200, 200, 150, 0, 0, 200]);
});

test("`maxSlowdown` stretches that time, up to what it says", () => {
  const { slowdown = 0 } = fileDeadline({ maxSlowdown: 3 }, 5000);
  assert.ok(slowdown > 2.5 && slowdown <= 3, `${slowdown}`);
});

test("`patienceMs` is the wait for the first byte, and `minBytesPerSecond` a fixed rate after it", () => {
  assert.deepEqual(fileDeadline({ patienceMs: 2500, minBytesPerSecond: 1_000_000, maxSlowdown: 3 }, 5000), {
    firstByteMs: 2500,
    discoveryTimeoutMs: 2500,
    minBytesPerSecond: 1_000_000,
  });
  assert.equal(fileDeadline({ ...DEFAULTS, minBytesPerSecond: 1000 }, 5000).discoveryTimeoutMs, 2500);
  assert.equal(fileDeadline({ ...DEFAULTS, patienceMs: 0 }, 5000).firstByteMs, 0);
});

test("a live player's first segment does not wait for Rivulet to start, as the store has nothing of a live stream", () => {
  assert.equal(setupWaitMs({ dueInMs: 0, live: true }), 0);
  assert.ok(setupWaitMs({ dueInMs: 0, live: false }) > 0 && setupWaitMs({ dueInMs: 4000, live: true }) > 0);
});

test("a segment's budget ends before its player's timeout, and it is late before that too", () => {
  const times = [500, 3000, 20_000].map((timeoutMs) => {
    const playback = { dueInMs: 60_000, timeoutMs };
    return [segmentBudgetMs(playback), segmentLateMs(playback)];
  });
  assert.deepEqual(times, [
    [250, 375],
    [2000, 2500],
    [10_000, 11_000],
  ]);
});

test("the start takes half of the player's timeout at most, and each wait uses some of it up", () => {
  const playback = { dueInMs: 60_000, timeoutMs: 3000 };
  assert.equal(setupWaitMs(playback), 1500);
  assert.deepEqual(later(playback, 1000), { dueInMs: 59_000, timeoutMs: 2000 });
  assert.equal(segmentBudgetMs(later(later(playback, 4000), 1)), 0);
  assert.deepEqual(later({ dueInMs: 60_000 }, 1000), { dueInMs: 59_000 });
});

test("a player at its buffer target loads the engine, if that takes a third of the buffer at most", () => {
  const loads = (dueInMs: number, bodyMs: number, targetMs?: number, viewers = 6) =>
    dueInMs > engineBufferMs(engineLoadMs(75_000, bodyMs), { dueInMs, targetMs, durationMs: 2000 }, viewers);
  assert.equal(loads(4000, 300, 4000), true);
  assert.equal(loads(2500, 300, 4000), false, "the buffer can still grow");
  assert.equal(loads(4000, 600, 4000), false, "the link has no room");
  assert.equal(loads(8000, 600, 8000), true, "a longer buffer has");
  assert.deepEqual(
    [12, 13].map((viewers) => loads(100, 600, 4000, viewers)),
    [false, true],
    "a crowd cannot wait",
  );
  assert.deepEqual(
    [loads(4000, 300), loads(4000, 300, 30_000), loads(9000, 300, 30_000)],
    [false, false, true],
  );
});
