import assert from "node:assert/strict";
import { test } from "node:test";
import { type Cue, secondsAt } from "#demo/src/together/video/cue.ts";
import { type SteeredVideo, Steering } from "#demo/src/together/video/steering.ts";

const TICK_MS = 25;
const from = (seconds: number): Cue => ({ turn: 0, by: "a", playing: true, seconds, atMs: 0 });

/** A steered player in virtual time. */
class Player implements SteeredVideo {
  duration = 36;
  playbackRate = 1;
  paused = true;
  seconds = 0;
  seekMs = 50;
  startMs = 0;
  /** Of its sound card's clock. */
  pace = 1;
  seeks = 0;
  rateChanges = 0;
  #nowMs = 0;
  #movesAtMs = 0;
  #foundAtMs = 0;
  readonly #steering = new Steering(this, () => {
    this.paused = false;
    this.#movesAtMs = this.#nowMs + this.startMs;
  });

  get seeking(): boolean {
    return this.#nowMs < this.#foundAtMs;
  }

  get currentTime(): number {
    return this.seconds;
  }

  set currentTime(seconds: number) {
    this.seconds = seconds;
    this.seeks++;
    this.#foundAtMs = this.#nowMs + this.seekMs;
  }

  pause(): void {
    this.paused = true;
  }

  /** Gives how many seconds it is off afterwards. */
  follow(cue: Cue, seconds: number): number {
    for (const endMs = this.#nowMs + seconds * 1000; this.#nowMs < endMs; this.#nowMs += TICK_MS) {
      const rate = this.playbackRate;
      this.#steering.steer(cue, this.#nowMs);
      if (rate !== this.playbackRate) this.rateChanges++;
      if (this.paused || this.seeking || this.#nowMs < this.#movesAtMs) continue;
      this.seconds = (this.seconds + (TICK_MS / 1000) * this.playbackRate * this.pace) % this.duration;
    }
    return Math.abs(this.seconds - secondsAt(cue, this.#nowMs, this.duration));
  }
}

test("a player waits at the place until the cue's time has come", () => {
  const player = new Player();
  const cue = { ...from(12), atMs: 300 };
  player.follow(cue, 0.25);
  assert.deepEqual([player.seconds, player.paused], [12, true]);
  assert.ok(player.follow(cue, 1) < 0.001);
  assert.equal(player.seeks, 1);
});

test("a small offset is made up by rate in either direction, across the video's end too", () => {
  for (const [seconds, wanted] of [
    [10, 10.3],
    [10.3, 10],
    [35.9, 0.1],
    [0.1, 35.9],
  ] as const) {
    const player = Object.assign(new Player(), { seconds, paused: false });
    assert.ok(player.follow(from(wanted), 3) < 0.011);
    assert.deepEqual([player.seeks, player.playbackRate, player.rateChanges], [0, 1, 3]);
  }
});

test("a player that runs fast stays in step, and seldom changes its rate", () => {
  const player = Object.assign(new Player(), { pace: 1.001 });
  assert.ok(player.follow(from(0), 600) < 0.031);
  assert.equal(player.seeks, 0);
  assert.ok(player.rateChanges <= 60, `${player.rateChanges} changes`);
});

test("a latecomer seeks once, and twice if its seeks are slow", () => {
  for (const [seekMs, seeks] of [
    [50, 1],
    [1500, 2],
  ] as const) {
    const player = Object.assign(new Player(), { seekMs });
    assert.ok(player.follow(from(20), 5) < 0.031);
    assert.equal(player.seeks, seeks);
  }
});

test("a player that is slow to start catches up without a seek", () => {
  const player = Object.assign(new Player(), { startMs: 600 });
  assert.ok(player.follow(from(0), 5) < 0.031);
  assert.equal(player.seeks, 0);
});

test("a pause that arrives late seeks back to its frame", () => {
  const player = new Player();
  player.follow(from(0), 2);
  player.follow({ ...from(1.8), playing: false }, 1);
  assert.deepEqual([player.seconds, player.paused, player.seeks], [1.8, true, 1]);
});
