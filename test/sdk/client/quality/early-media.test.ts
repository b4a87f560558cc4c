import assert from "node:assert/strict";
import { test } from "node:test";
import { EarlyMedia } from "#sdk/client/quality/early-media.ts";

test("a start counts from when an attached player gets its source, and survives a pause", (t) => {
  let nowMs = 100;
  t.mock.method(performance, "now", () => nowMs);
  const state = { autoplay: true, paused: true, played: [], readyState: 0, HAVE_FUTURE_DATA: 3 };
  const media = state as unknown as HTMLMediaElement;
  const early = new EarlyMedia();
  early.measure(media);
  early.measure(media, { autoplay: () => false });
  nowMs = 5000;
  early.measure(media, { autoplay: () => true });
  nowMs = 5400;
  early.measure(Object.assign(media, { paused: false, readyState: 4 }));
  early.measure(Object.assign(media, { paused: true }), { autoplay: () => false });
  const { sinceMs, playingMs } = early.seen.get(media) ?? {};
  assert.deepEqual([sinceMs, playingMs], [5000, 5400]);
});
