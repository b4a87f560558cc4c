import { lastOf } from "../../base/compat.ts";
import { second } from "../../base/time.ts";
import { type DeviceLike, isTv } from "../../platform/device.ts";

/** `busy`: the CPU has little headroom left. `overloaded`: playback suffers from that. */
export type Strain = "busy" | "overloaded";

/** A playing video, as a timer finds it `SAMPLE_EVERY_MS` after the previous sample. */
export interface VideoSample {
  readonly nowMs: number;
  /** How long the buffer lasts at the playback rate. */
  readonly bufferMs: number;
  /** The counters of `getVideoPlaybackQuality`. */
  readonly frames: number;
  readonly droppedFrames: number;
  /** Since the previous sample, the element has fired `waiting`. */
  readonly hasWaited: boolean;
  /** It is offscreen or seeks, or has changed its source, size or rate since the previous sample. */
  readonly isInterrupted: boolean;
}

export const SAMPLE_EVERY_MS = 100;
const WINDOW_SAMPLES = 10;

/** Above the timer resolution of Windows and of power-saving modes. */
const LATE_MS = 30;
/** One late timer is a long task of the page. */
const MIN_LATE_SAMPLES = 2;
/** For a browser that does not say. */
const ASSUMED_CORES = 4;
/** A TV decodes in hardware, and each arriving segment delays a few timers. Only a main thread that stays full is a warning there. */
const TV_LATE_SAMPLES = 8;
/** After a longer delay the device has slept, or the page was frozen. */
const MAX_LATE_MS = 2 * second;

/** With less, a stall is the network's fault. */
const MIN_BUFFER_MS = second / 2;
/** After an interruption, a decoder catches up at full speed and drops frames on any device. */
const WARM_UP_MS = second;

/** Dropped frames count beyond the video's usual share: a display that is slower than the video drops some all the time. */
const EXTRA_DROPPED_SHARE = 0.1;
/** The usual share is a moving average over this many samples without late timers. */
const USUAL_SAMPLES = 50;

/**
 * Tells from one video's samples when the device is short of CPU. Late timers (event loop delay) show that before frames are
 * lost. Stalls and dropped frames have many causes, so they count only together with late timers.
 */
export class StrainMeter {
  readonly #busyFromSamples: number;
  #window: (VideoSample & { readonly isLate: boolean })[] = [];
  #lastMs = Number.NEGATIVE_INFINITY;
  #steadyAt = 0;
  #usualDroppedShare: number | undefined;

  /** The more cores, the less a busy main thread says about the decoder: it is then the page's own scripts. */
  constructor(device: DeviceLike & { readonly hardwareConcurrency?: number }) {
    const cores = device.hardwareConcurrency || ASSUMED_CORES;
    this.#busyFromSamples = Math.max(isTv(device) ? TV_LATE_SAMPLES : MIN_LATE_SAMPLES, cores);
  }

  add(sample: VideoSample): Strain | undefined {
    const { nowMs } = sample;
    const lateMs = nowMs - this.#lastMs - SAMPLE_EVERY_MS;
    this.#lastMs = nowMs;
    if (sample.isInterrupted || sample.bufferMs < MIN_BUFFER_MS || lateMs > MAX_LATE_MS) {
      this.#steadyAt = nowMs + WARM_UP_MS;
      this.#window = [];
      this.#usualDroppedShare = undefined;
    }
    if (nowMs < this.#steadyAt) return undefined;

    const isLate = lateMs > LATE_MS;
    this.#window = [...this.#window, { ...sample, isLate }].slice(-WINDOW_SAMPLES);
    const lateSamples = this.#window.filter((one) => one.isLate).length;
    const droppedShare = this.#droppedShare;
    if (this.#window.length === WINDOW_SAMPLES) {
      this.#usualDroppedShare ??= droppedShare;
      if (lateSamples === 0)
        this.#usualDroppedShare += (droppedShare - this.#usualDroppedShare) / USUAL_SAMPLES;
    }
    if (lateSamples < MIN_LATE_SAMPLES) return undefined;

    const dropsFrames = droppedShare > (this.#usualDroppedShare ?? 1) + EXTRA_DROPPED_SHARE;
    if (dropsFrames || this.#window.some((one) => one.hasWaited)) return "overloaded";
    return isLate && lateSamples >= this.#busyFromSamples ? "busy" : undefined;
  }

  get #droppedShare(): number {
    const [first, last] = [this.#window[0], lastOf(this.#window)];
    if (!first || !last || last.frames <= first.frames) return 0;
    return (last.droppedFrames - first.droppedFrames) / (last.frames - first.frames);
  }
}
