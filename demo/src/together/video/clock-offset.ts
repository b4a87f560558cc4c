const KEPT_SAMPLES = 12;
/** Browsers round their clocks. */
const ROUNDING_MS = 4;

interface Sample {
  readonly aheadMs: number;
  /** Half the round trip: the most by which `aheadMs` can be wrong. */
  readonly errorMs: number;
}

/** How far another device's clock is ahead. As in NTP, the quickest of the last round trips counts. */
export class ClockOffset {
  #samples: Sample[] = [];

  get aheadMs(): number | undefined {
    return [...this.#samples].sort((a, b) => a.errorMs - b.errorMs)[0]?.aheadMs;
  }

  add(askedMs: number, theirMs: number, answeredMs: number): void {
    const errorMs = (answeredMs - askedMs) / 2;
    if (errorMs < 0) return;
    const aheadMs = theirMs - askedMs - errorMs;
    // Samples that contradict this one are from before a clock was set.
    const agreeing = this.#samples.filter(
      (old) => Math.abs(old.aheadMs - aheadMs) <= old.errorMs + errorMs + ROUNDING_MS,
    );
    this.#samples = [{ aheadMs, errorMs }, ...agreeing].slice(0, KEPT_SAMPLES);
  }
}
