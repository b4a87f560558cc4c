import assert from "node:assert/strict";
import { test } from "node:test";
import { bufferTarget, dueInMs, playedStream } from "#sdk/video/players/segment-source.ts";
import { mediaAt, withGlobals } from "../../../support/players/segment-fakes.ts";

test("a segment is due when playback reaches it", () => {
  assert.equal(dueInMs(mediaAt(10, [0, 30]), 30), 20_000);
  assert.equal(dueInMs(mediaAt(10.5, [8, 12]), 12), 1500);
});

test("a live target does not fall while a request lags behind the playlist", () => {
  const targetMsAt = (position: number, age: number) =>
    bufferTarget(mediaAt(position), { duration: 2, goal: 30, live: { newestStart: 16, age, window: 24 } })
      .targetMs;
  assert.deepEqual([targetMsAt(10, 0), targetMsAt(10.5, 0.5), targetMsAt(12, 2)], [6000, 6000, 6000]);
  // The player is paused, and the playlist has stopped.
  assert.equal(targetMsAt(10, 60), 8000);
});

test("a player's target counts in playing time, and ends at the newest live segment", () => {
  const media = mediaAt(10, [0, 30]);
  const vod = { duration: 4, goal: 30 };
  assert.deepEqual(bufferTarget(media, vod), { durationMs: 4000, targetMs: 30_000 });
  assert.deepEqual(bufferTarget({ ...media, playbackRate: 2 }, { ...vod, goal: 600 }), {
    durationMs: 2000,
    targetMs: 15_000,
  });
  assert.deepEqual(bufferTarget(media, { ...vod, live: { newestStart: 18, window: 24 } }), {
    durationMs: 4000,
    targetMs: 8000,
    windowMs: 24_000,
    latencyMs: 8000,
  });
});

test("a player preloads until somebody starts it, or it starts by itself", () => {
  const isPreload = (state: object) =>
    bufferTarget({ ...mediaAt(0), ...state }, { duration: 4, goal: 30 }).isPreload;
  const states = [
    { paused: true },
    { paused: true, autoplay: true },
    { paused: false },
    { paused: true, played: { length: 1 } },
  ];
  assert.deepEqual(states.map(isPreload), [true, undefined, undefined, undefined]);
});

test("what playback has reached or passed is due now", () => {
  for (const at of [0, 9, 10]) assert.equal(dueInMs(mediaAt(10, [0, 30]), at), 0);
});

test("every segment is due immediately where nothing is buffered", () => {
  assert.equal(dueInMs(undefined, 30), 0);
  assert.equal(dueInMs(null, 30), 0);
  assert.equal(dueInMs(mediaAt(10), 30), 0, "nothing at all");
  assert.equal(dueInMs(mediaAt(50, [0, 30]), 54), 0, "it seeked ahead");
  assert.equal(dueInMs(mediaAt(5, [20, 30]), 9), 0, "it seeked back");
  assert.equal(dueInMs(mediaAt(30, [0, 30]), 30), 0, "it came to the end");
});

test("a short gap in the buffer is ignored, because players skip it", () => {
  assert.equal(dueInMs(mediaAt(9.9, [0, 9.8], [10, 30]), 30), 20_100);
  assert.equal(dueInMs(mediaAt(0, [0.3, 4]), 4), 4000, "the first segment begins a little late");
  assert.equal(dueInMs(mediaAt(7, [0, 6], [10, 30]), 30), 0);
});

test("any of several buffered ranges may contain the playhead", () => {
  assert.equal(dueInMs(mediaAt(45, [0, 10], [40, 50]), 50), 5000);
  assert.equal(dueInMs(mediaAt(5, [0, 10], [40, 50]), 10), 5000);
});

test("fast playback is taken into account, slow playback is not", () => {
  const at = (playbackRate: number) => dueInMs({ ...mediaAt(10, [0, 30]), playbackRate }, 30);
  assert.deepEqual([1, 2, 0.5, 0].map(at), [20_000, 10_000, 20_000, 20_000]);
});

test("the top bit rate is the ladder's highest, at the playback rate", () => {
  const renditions = [{ bandwidth: 3e6 }, {}, { bandwidth: 1e6 }];
  const media = { currentTime: 0, playbackRate: 2 };
  assert.equal(bufferTarget(media, { duration: 4, goal: 30, renditions }).topBitrate, 6e6);
});

test("a stream is named by an absolute HTTP URL without its fragment, and by nothing else", (t) => {
  withGlobals(t, { location: new URL("https://www.example/videos/page.html") });
  assert.deepEqual(playedStream("a.mpd?v=1#t=30", false), {
    playlist: "https://www.example/videos/a.mpd?v=1",
    live: false,
  });
  for (const source of ["blob:https://www.example/1", "data:,#EXTM3U", "offline:1", "http://", "", null, {}])
    assert.deepEqual(playedStream(source, undefined), {}, String(source));
});
