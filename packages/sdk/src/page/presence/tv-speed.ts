import { isTv } from "../../platform/device.ts";

/** A desktop parses so many numbers in about 5 ms. A TV that needs longer than this cannot receive a segment from peers in time. */
const NUMBERS = 40_000;
const MAX_PARSE_MS = 40;
/** Runs vary by half, so the verdict is that of two out of three. */
const AGREEING = 2;

/** Finds a TV that is too slow to gain from an engine, which would run on its main thread beside the player. */
export class TvSpeed {
  /** From a TV's first segment until it has proved fast. */
  isSlow = false;
  readonly #runs = { fast: 0, slow: 0 };

  /** A segment has loaded. One that playback waits for is not delayed by a run. */
  loaded(dueInMs: number): void {
    const runs = this.#runs;
    if (!isTv(navigator)) return;
    if (dueInMs > 0 && Math.max(runs.fast, runs.slow) < AGREEING) {
      const startedAt = performance.now();
      // Native code: a loop would time the JIT compiler.
      JSON.parse(`[${"0.5,".repeat(NUMBERS)}0]`);
      runs[performance.now() - startedAt > MAX_PARSE_MS ? "slow" : "fast"]++;
    }
    this.isSlow = runs.fast < AGREEING;
  }
}
