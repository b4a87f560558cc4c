import assert from "node:assert/strict";
import { test } from "node:test";
import { type MediaState, PlaybackMeter } from "#sdk/client/quality/playback-meter.ts";
import { addQuality, NO_QUALITY, type QualityStats } from "#sdk/client/quality/quality-stats.ts";

const READY = { readyState: 4 };
const EMPTY = { readyState: 2 };
const [PLAY, PAUSE] = [{ isPaused: false }, { isPaused: true }];
const [HIDE, SHOW] = [{ isHidden: true }, { isHidden: false }];

/** A media element in virtual time. */
class Video {
  total = NO_QUALITY;
  readonly meter: PlaybackMeter;
  state: MediaState = {
    nowMs: 0,
    position: 0,
    readyState: 0,
    isPaused: true,
    isSeeking: false,
    hasFailed: false,
    isSuspended: false,
    autoplays: false,
    mayAutoplay: false,
    isHidden: false,
    bitrate: undefined,
  };

  constructor(hasPlayed = false) {
    this.meter = new PlaybackMeter((period) => {
      this.total = addQuality(this.total, period);
    }, hasPlayed);
  }

  set(...changes: readonly Partial<MediaState>[]): this {
    this.state = Object.assign({ ...this.state }, ...changes);
    this.meter.update(this.state);
    return this;
  }

  /** Time passes in steps of 250 ms, in which the playhead moves at this rate. */
  wait(ms: number, rate = 0): this {
    for (let leftMs = ms; leftMs > 0; leftMs -= 250) {
      const { nowMs, position } = this.state;
      this.set({ nowMs: nowMs + 250, position: position + rate / 4 });
    }
    return this;
  }

  play(ms: number): this {
    return this.wait(ms, 1);
  }

  has(expected: Partial<QualityStats>): this {
    assert.deepEqual(this.total, { ...this.total, ...expected });
    return this;
  }
}

const started = () => new Video().set(PLAY, READY).play(1000);
const NO_STALL = { stalls: 0, stalledMs: 0 };

test("startup lasts from play() to the first frame, and is no stall", () => {
  const video = new Video().wait(5000).set(PLAY).wait(750).set(READY).play(2000);
  video.has({ starts: 1, startMs: 750, abandonedStarts: 0, playedMs: 2000, ...NO_STALL });
});

test("a preloaded video that is started later starts immediately", () => {
  new Video().set(READY).wait(9000).set(PLAY).has({ starts: 1, startMs: 0 });
});

test("an autoplay's startup begins with its loading, also where the player calls play() a little later", () => {
  const loading = () => new Video().set({ autoplays: true }).wait(3000);
  loading().set(READY, PLAY).has({ starts: 1, startMs: 3000 });
  loading().set(READY).wait(250).set(PLAY).has({ starts: 1, startMs: 3250 });
  loading().set(PLAY).wait(500).set(READY).has({ starts: 1, startMs: 3500 });
});

test("a blocked autoplay is no start, and the viewer's own is measured from the press", () => {
  const blocked = (how: Partial<MediaState>) =>
    new Video().set({ autoplays: true }).wait(500).set(how).wait(8000);
  assert.equal(blocked(READY).meter.isRunning, false);
  for (const how of [READY, { isSuspended: true }]) blocked(how).set(HIDE).has({ starts: 0 });
  blocked(READY).set(PLAY).has({ starts: 1, startMs: 0 });
  blocked({ isSuspended: true }).set(PLAY).wait(500).set(READY).has({ starts: 1, startMs: 500 });
  blocked({}).set(PLAY, { mayAutoplay: true }).wait(500).set(READY).has({ starts: 1, startMs: 500 });
});

test("a start that ends without a frame counts once, with the time waited", () => {
  for (const end of [HIDE, PAUSE, { hasFailed: true }]) {
    const video = new Video().set(PLAY).wait(4000).set(end);
    video.wait(1000).set(SHOW, PLAY, { hasFailed: false }).wait(1000).set(READY).play(1000);
    video.has({ starts: 1, abandonedStarts: 1, startMs: 4000, playedMs: 1000, ...NO_STALL });
  }
  new Video().set({ autoplays: true }).wait(4000).set(HIDE).has({ abandonedStarts: 1, startMs: 4000 });
});

test("a start that the page cancels within a second does not count", () => {
  new Video()
    .set(PLAY)
    .wait(250)
    .set(PAUSE)
    .wait(3000)
    .set(PLAY)
    .wait(500)
    .set(READY)
    .has({ starts: 1, startMs: 500 });
});

test("each source has its own start, and a change of source ends a start or a stall", () => {
  const video = started().set(EMPTY).wait(1000);
  video.meter.reset(video.state.nowMs);
  video.set({ readyState: 0, position: 0 }).wait(3000);
  video.meter.reset(video.state.nowMs);
  video.set(PAUSE).has({ starts: 2, abandonedStarts: 1, startMs: 1500, stalls: 1, stalledMs: 1000 });
});

test("a start in a hidden page is measured from when the page is shown, or not at all", () => {
  const hidden = () => new Video().set(HIDE, PLAY).wait(9000);
  hidden().set(SHOW).wait(500).set(READY).has({ starts: 1, startMs: 500 });
  hidden().set(READY).play(1000).set(SHOW).has({ starts: 0, playedMs: 1000 });
});

test("a video that played before it was seen has no start", () => {
  new Video(true).set(PLAY, READY).play(1250).has({ starts: 0, playedMs: 1000 });
});

test("a stall counts while it lasts, and is no time played", () => {
  const video = started().set(EMPTY).wait(1500).has({ stalls: 1, stalledMs: 1500 });
  video.set(READY).play(1000).set(EMPTY).wait(500).has({ stalls: 2, stalledMs: 2000, playedMs: 2000 });
});

test("a stall ends when the viewer leaves, pauses or seeks away, or playback fails", () => {
  for (const end of [HIDE, PAUSE, { isSeeking: true, position: 30 }, { position: 30 }, { hasFailed: true }])
    started().set(EMPTY).wait(1500).set(end).wait(5000).has({ stalls: 1, stalledMs: 1500 });
});

test("a player's nudge does not end a stall", () => {
  const video = started().set(EMPTY).wait(1000).set({ isSeeking: true, position: 1.1 }).wait(1000);
  video.set({ isSeeking: false }).wait(1000).has({ stalls: 1, stalledMs: 3000 });
});

test("waiting after a seek is no stall, also if the seek was made while paused", () => {
  for (const before of [PLAY, PAUSE]) {
    const video = started().set(before).set(EMPTY, { isSeeking: true, position: 30 }).wait(1000);
    video.set({ isSeeking: false }).set(PLAY).wait(2000).set(READY).play(1000);
    video
      .has({ ...NO_STALL, playedMs: 2000, starts: 1 })
      .set(EMPTY)
      .has({ stalls: 1 });
  }
});

test("a pause is neither played nor stalled, but resuming without data is a stall", () => {
  const video = started()
    .set(PAUSE, EMPTY)
    .wait(5000)
    .has({ ...NO_STALL, playedMs: 1000 });
  video.set(PLAY).wait(500).has({ stalls: 1, stalledMs: 500 });
});

test("a hidden page has no stalls, and plays only while its playhead moves", () => {
  const video = started().set(HIDE).play(1000).wait(5000).set(EMPTY).wait(5000).set(SHOW).wait(500);
  video
    .set(READY)
    .play(1000)
    .has({ ...NO_STALL, playedMs: 3000 });
});

test("a playhead that freezes without an event is one stall, from when it stopped", () => {
  started().wait(750).play(250).has(NO_STALL);
  started().wait(3000).has({ stalls: 1, stalledMs: 3000, playedMs: 1000 });
});

test("the time for which a device sleeps is not counted", () => {
  const sleep = (video: Video) => video.set({ nowMs: video.state.nowMs + 3_600_000 });
  sleep(started()).has({ ...NO_STALL, playedMs: 1000 });
  sleep(started().set(EMPTY).wait(500)).has({ stalls: 1, stalledMs: 500 });
  sleep(new Video().set(PLAY).wait(2000)).set(READY).has({ starts: 1, startMs: 2000 });
});

test("a start or a stall that never ends counts for five minutes", () => {
  new Video().set(PLAY).wait(400_000).has({ abandonedStarts: 1, startMs: 300_000 });
  for (const how of [EMPTY, READY]) started().set(how).wait(400_000).has({ stalls: 1, stalledMs: 300_000 });
});

test("the bit rate is the mean over the time played at a known one", () => {
  const video = started().set({ bitrate: 1000 }).play(3000).set(EMPTY).wait(9000);
  video.set(READY, { bitrate: 5000 }).play(1000).has({ playedMs: 5000, bitrateKnownMs: 4000, bitrate: 2000 });
});
