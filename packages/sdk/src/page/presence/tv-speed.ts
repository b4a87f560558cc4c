import { isTv } from "../../platform/device.ts";

/** A desktop parses so many numbers in about 5 ms. A TV that needs longer than this cannot receive a segment from peers in time. */
const NUMBERS = 40_000;
const MAX_PARSE_MS = 30;
/** One fast run is enough, because any may be interrupted. */
const RUNS = 6;

/** Finds a TV that is too slow to gain from an engine, which would run on its main thread beside the player. */
export class TvSpeed {
  /** From a TV's first segment until a run was fast. */
  isSlow = false;
  #runsLeft = isTv(navigator) ? RUNS : 0;

  /** A segment has loaded. One that playback waits for is not delayed by a run. */
  loaded(dueInMs: number): void {
    if (this.#runsLeft === 0) return;
    this.isSlow = true;
    if (dueInMs === 0) return;
    const startedAt = performance.now();
    // Native code: a loop would time the JIT compiler.
    JSON.parse(`[${"0.5,".repeat(NUMBERS)}0]`);
    this.isSlow = performance.now() - startedAt > MAX_PARSE_MS;
    this.#runsLeft = this.isSlow ? this.#runsLeft - 1 : 0;
  }
}
