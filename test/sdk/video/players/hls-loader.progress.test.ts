import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import Hls, { type FragmentLoaderContext, type HlsConfig } from "hls.js";
import { guardedSource } from "#sdk/video/players/guarded-source.ts";
import { HlsSegmentLoad } from "#sdk/video/players/hls-loader.ts";
import { FakeSource, settled } from "../../../support/players/segment-fakes.ts";

const BANDWIDTH = { bytesPerSecond: 100_000, firstByteMs: 50 };
const loadPolicy = {
  maxTimeToFirstByteMs: 60_000,
  maxLoadTimeMs: 60_000,
  timeoutRetry: null,
  errorRetry: null,
};
const CONFIG = { loadPolicy, maxRetry: 0, timeout: 0, retryDelay: 0, maxRetryDelay: 0 };

/** Loads a segment that is due in 7.5 s, and is late after 6, with a clock that the test controls. */
function loading(t: TestContext, dueInMs = 7500) {
  let now = 1000;
  t.mock.method(performance, "now", () => now);
  const source = new FakeSource();
  const url = "/5.m4s";
  const { stats } = new Hls.DefaultConfig.loader({} as HlsConfig);
  const init = { playback: { dueInMs } };
  const ends: string[] = [];
  const loader = new HlsSegmentLoad({
    source: guardedSource(() => source),
    fallBack: () => ends.push("taken over"),
    url,
    init,
    context: { url, responseType: "arraybuffer" } as FragmentLoaderContext,
    config: CONFIG,
    callbacks: {
      onSuccess: () => ends.push("success"),
      onError: ({ code }) => ends.push(`error ${code}`),
      onTimeout: () => ends.push("timeout"),
    },
    stats,
    isProgressive: false,
  });
  t.after(() => loader.destroy());
  const comesAt = async (at: number, bytes: number) => {
    now = at;
    await source.last.send(new Uint8Array(bytes));
  };
  const endsAt = async (at: number) => {
    now = at;
    await source.last.end();
    await settled();
  };
  const seen = () => ({ loaded: loader.stats.loaded, ...loader.stats.loading });
  return { source, loader, ends, comesAt, endsAt, seen };
}

test("no progress is reported while the segment may wait for peers", async (t) => {
  const { source, comesAt, seen } = loading(t);
  source.line = BANDWIDTH;
  await source.last.answer();
  await comesAt(1500, 1000);
  await comesAt(6999, 1000);
  assert.deepEqual(seen(), { loaded: 0, start: 1000, first: 0, end: 0 });
});

test("after that the segment is late, and its real times let the player switch down", async (t) => {
  const { source, comesAt, seen } = loading(t);
  source.line = BANDWIDTH;
  await source.last.answer();
  await comesAt(1500, 1000);
  await comesAt(7000, 500);
  assert.deepEqual(seen(), { loaded: 1500, start: 1000, first: 1500, end: 0 });
  await comesAt(7500, 500);
  assert.deepEqual(seen(), { loaded: 2000, start: 1000, first: 1500, end: 0 });
});

test("so does a drop in bandwidth, as soon as the rest would be late from the origin too", async (t) => {
  const { source, comesAt, seen } = loading(t);
  source.line = BANDWIDTH;
  await source.last.answer({ headers: { "content-length": "200000" } });
  await comesAt(1500, 1000);
  assert.equal(seen().loaded, 0);
  source.line = { ...BANDWIDTH, bytesPerSecond: 30_000 };
  await comesAt(2000, 1000);
  assert.equal(seen().loaded, 2000);
});

test("the origin's own response has its real progress and times, without the wait before it", async (t) => {
  const { source, comesAt, endsAt, seen } = loading(t);
  source.line = { ...BANDWIDTH, hasPeers: true };
  await source.last.answerFromOrigin(1400);
  await comesAt(1500, 1000);
  assert.deepEqual(seen(), { loaded: 1000, start: 1400, first: 1500, end: 0 });
  await endsAt(4000);
  assert.deepEqual(seen(), { loaded: 1000, start: 1400, first: 1500, end: 4000 });
});

test("the progress of a segment that is due now is reported immediately", async (t) => {
  const { source, comesAt, seen } = loading(t, 0);
  await source.last.answer();
  await comesAt(1200, 700);
  assert.deepEqual(seen(), { loaded: 700, start: 1000, first: 1200, end: 0 });
});

test("at the end the player sees the time that its connection would have taken", async (t) => {
  const { source, comesAt, endsAt, seen, ends } = loading(t);
  source.line = BANDWIDTH;
  await source.last.answer();
  await comesAt(4000, 10_000);
  await endsAt(4001);
  assert.deepEqual(ends, ["success"]);
  assert.deepEqual(seen(), { loaded: 10_000, start: 3851, first: 3901, end: 4001 });
});

test("before the connection was measured the player sees the real times", async (t) => {
  const { source, comesAt, endsAt, seen } = loading(t);
  await source.last.answer();
  await comesAt(8000, 1000);
  await endsAt(8500);
  assert.deepEqual(seen(), { loaded: 1000, start: 1000, first: 8000, end: 8500 });
});

test("the times of a response without a body are in order too", async (t) => {
  const { source, endsAt, seen, ends } = loading(t);
  await source.last.answer();
  await endsAt(1300);
  assert.deepEqual(ends, ["success"]);
  assert.deepEqual(seen(), { loaded: 0, start: 1000, first: 1300, end: 1300 });
});

test("a load that breaks off is left to hls.js, which counts from 0", async (t) => {
  t.mock.method(console, "warn", () => undefined);
  const { source, comesAt, seen, ends } = loading(t, 0);
  await source.last.answer();
  await comesAt(1500, 1000);
  await source.last.fail(new TypeError("network"));
  await settled();
  assert.deepEqual(ends, ["taken over"]);
  assert.deepEqual(seen(), { loaded: 0, start: 1000, first: 0, end: 0 });
});

test("without a peer, the player sees progress immediately, and a slow body's real time", async (t) => {
  const { source, comesAt, endsAt, seen } = loading(t);
  source.line = { bytesPerSecond: 1_000_000, firstByteMs: 20, hasPeers: false };
  await source.last.answer();
  await comesAt(1500, 1000);
  assert.deepEqual(seen(), { loaded: 1000, start: 1000, first: 1500, end: 0 });
  await endsAt(4000);
  assert.deepEqual(seen(), { loaded: 1000, start: 1480, first: 1500, end: 4000 });
});
