import { ensure } from "../../maps.ts";
import { DAY_MS, HOUR_MS } from "./history.ts";
import { addTo, bitrateOf, COUNTS, deliveryOf, type Tally } from "./tally.ts";
import { SUMS_LENGTH, sumsOf, type VisitFigures } from "./verdict.ts";

/** The compared visits that began on one site in one hour. */
export interface Stratum {
  readonly site: string;
  /** Its start, ms since 1970. */
  readonly hour: number;
  /** When one of its visits last reported. */
  reportedAt: number;
  readonly treatment: number[];
  readonly control: number[];
}

export class Strata {
  readonly #strata = new Map<string, Stratum>();

  get all(): Stratum[] {
    return [...this.#strata.values()];
  }

  at(site: string, time: number): Stratum {
    const hour = time - (time % HOUR_MS);
    const none = () => new Array<number>(SUMS_LENGTH).fill(0);
    const create = () => ({ site, hour, reportedAt: 0, treatment: none(), control: none() });
    return ensure(this.#strata, `${site} ${hour}`, create);
  }

  merge({ site, hour, reportedAt, treatment, control }: Stratum): void {
    const stratum = this.at(site, hour);
    stratum.reportedAt = Math.max(stratum.reportedAt, reportedAt);
    addTo(stratum.treatment, treatment);
    addTo(stratum.control, control);
  }

  /** Strata are dropped, never merged: visits of different sites or hours are not comparable. */
  expire(now: number, hasSite: (site: string) => boolean): void {
    for (const [key, { site, hour }] of this.#strata)
      if (Math.abs(now - hour) > DAY_MS || !hasSite(site)) this.#strata.delete(key);
  }
}

/** One visit in its stratum. Each report replaces what it added before, so it counts once, and while it lasts. */
export class ComparedVisit {
  readonly #stratum: Stratum;
  readonly #sums: number[];
  /** Only the start of a tally, as each visit has one. */
  readonly #counts: Tally = COUNTS.map(() => 0);
  #figures: VisitFigures = deliveryOf(this.#counts);

  constructor(stratum: Stratum, group: "treatment" | "control") {
    this.#stratum = stratum;
    this.#sums = stratum[group];
    addTo(this.#sums, sumsOf(this.#figures));
  }

  add(tally: Tally, first: Pick<VisitFigures, "startMs" | "lcpMs">, time: number): void {
    const old = this.#figures;
    addTo(this.#counts, tally);
    this.#figures = {
      ...deliveryOf(this.#counts),
      bitrate: bitrateOf(this.#counts),
      startMs: old.startMs ?? first.startMs,
      lcpMs: old.lcpMs ?? first.lcpMs,
    };
    addTo(this.#sums, sumsOf(old), -1);
    addTo(this.#sums, sumsOf(this.#figures));
    this.#stratum.reportedAt = time;
  }
}
