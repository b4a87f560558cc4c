import { type Cue, secondsAt } from "./cue.ts";

/** A correction begins at the first and ends at the second: some browsers stutter at each change of rate. */
const DRIFT_SECONDS = 0.03;
const CLOSE_SECONDS = 0.01;
/** From here on the stronger rate is used. */
const FAR_SECONDS = 0.08;
const GENTLE_RATE = 0.06;
const STRONG_RATE = 0.2;
/** More than this is not made up by rate. */
const JUMP_SECONDS = 0.4;
/** The same for a running player that is behind. One that is slow to start would otherwise jump for ever. */
const LAG_SECONDS = 1;
const LEAST_LEAD_SECONDS = 0.3;
const MOST_LEAD_SECONDS = 3;

/** What is needed of a video element that loops. */
export interface SteeredVideo {
  currentTime: number;
  playbackRate: number;
  readonly duration: number;
  readonly paused: boolean;
  readonly seeking: boolean;
  pause(): void;
}

/** Keeps one player where the cue says. */
export class Steering {
  readonly #video: SteeredVideo;
  readonly #play: () => void;
  /** A seek takes time: it aims this far ahead, and the player waits there for the others. */
  #leadSeconds = LEAST_LEAD_SECONDS;
  #soughtAtMs: number | undefined;
  #aimedAheadSeconds = 0;

  constructor(video: SteeredVideo, play: () => void) {
    this.#video = video;
    this.#play = play;
  }

  /** To be called many times a second. */
  steer(cue: Cue | undefined, nowMs: number): void {
    const video = this.#video;
    const { duration } = video;
    if (!(duration > 0)) return;
    const wanted = secondsAt(cue, nowMs, duration);
    // The shorter way round: the end of the video is next to its beginning.
    const ahead = ((video.currentTime - wanted + 1.5 * duration) % duration) - duration / 2;
    if (!cue?.playing || nowMs < cue.atMs) {
      if (!video.paused) video.pause();
      if (Math.abs(ahead) > DRIFT_SECONDS) video.currentTime = wanted;
      this.#soughtAtMs = undefined;
      this.#aimedAheadSeconds = 0;
    } else if (!video.seeking) {
      this.#learnLead(nowMs);
      const isFarBehind = -ahead > (video.paused ? JUMP_SECONDS : LAG_SECONDS);
      if (isFarBehind || ahead > JUMP_SECONDS + this.#aimedAheadSeconds) this.#jump(wanted, nowMs);
      else if (!video.paused || ahead < DRIFT_SECONDS) this.#run(ahead);
    }
  }

  #learnLead(nowMs: number): void {
    if (this.#soughtAtMs === undefined) return;
    const tookSeconds = (nowMs - this.#soughtAtMs) / 1000;
    this.#leadSeconds = Math.min(MOST_LEAD_SECONDS, Math.max(LEAST_LEAD_SECONDS, 1.5 * tookSeconds));
    this.#soughtAtMs = undefined;
  }

  #jump(wanted: number, nowMs: number): void {
    this.#video.pause();
    this.#video.currentTime = (wanted + this.#leadSeconds) % this.#video.duration;
    this.#aimedAheadSeconds = this.#leadSeconds;
    this.#soughtAtMs = nowMs;
  }

  #run(ahead: number): void {
    const video = this.#video;
    const rate = rateFor(ahead, video.paused ? 1 : video.playbackRate);
    if (rate !== video.playbackRate) video.playbackRate = rate;
    if (video.paused) this.#play();
    this.#aimedAheadSeconds = 0;
  }
}

function rateFor(ahead: number, rate: number): number {
  const distance = Math.abs(ahead);
  const isClosing = ahead * (rate - 1) < 0;
  if (distance < (isClosing ? CLOSE_SECONDS : DRIFT_SECONDS)) return 1;
  return 1 - Math.sign(ahead) * (distance > FAR_SECONDS ? STRONG_RATE : GENTLE_RATE);
}
