import type { QualityChange } from "../../protocol/signaling/report.ts";
import { addQuality, NO_QUALITY, type QualityStats, qualityChange } from "./quality-stats.ts";

/** The quality of a visit: that of the engine's own page, and what its follower tabs send. */
export class QualityLog {
  readonly #takeOwn: (() => QualityStats) | undefined;
  #total: QualityStats;
  #taken: QualityStats;

  /** `takeOwn`: what this page has measured since the last call. `reported`: see `QualityReader`. */
  constructor(takeOwn?: () => QualityStats, reported = NO_QUALITY) {
    this.#total = this.#taken = reported;
    this.#takeOwn = takeOwn;
  }

  add(period: Partial<QualityStats>): void {
    this.#total = addQuality(this.#total, period);
  }

  /** Up to this moment, an ongoing stall included. */
  get stats(): QualityStats {
    if (this.#takeOwn) this.add(this.#takeOwn());
    return this.#total;
  }

  /** All since the last call. */
  take(): QualityChange {
    const before = this.#taken;
    this.#taken = this.stats;
    return qualityChange(this.#taken, before);
  }
}
