import type { QualityChange } from "../../protocol/signaling/report.ts";
import { addQuality, NO_QUALITY, type QualityStats, qualityChange } from "./quality-stats.ts";

/** The quality of a visit: that of the engine's own page, and what its follower tabs send. */
export class QualityLog {
  readonly #takeOwn: (() => QualityStats) | undefined;
  #total = NO_QUALITY;
  #taken = NO_QUALITY;

  /** `takeOwn`: what this page has measured since the last call. */
  constructor(takeOwn?: () => QualityStats) {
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
