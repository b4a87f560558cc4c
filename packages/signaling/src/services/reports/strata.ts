import { DAY_MS, HOUR_MS } from "./history.ts";
import { addTo, bitrateOf, COUNTS, deliveryOf, type Tally } from "./tally.ts";
import { pooled, SUMS_LENGTH, sumsOf, type VisitFigures } from "./verdict.ts";

/** The compared visits that began on one site in one hour. */
export interface Stratum {
  readonly site: string;
  /** Its start, ms since 1970. */
  readonly hour: number;
  /** It stands for all of the site's hours that are over a day old; `hour` is the first. */
  readonly isPooled?: true;
  /** When one of its visits last reported. */
  reportedAt: number;
  readonly treatment: number[];
  readonly control: number[];
}

/** All visits since each site's comparison began. In a sliding window, every hour would be another chance of a false alarm. */
export class Strata {
  readonly #strata = new Map<string, Stratum>();

  get all(): Stratum[] {
    return [...this.#strata.values()];
  }

  at(site: string, time: number): Stratum {
    const hour = time - (time % HOUR_MS);
    const none = () => new Array<number>(SUMS_LENGTH).fill(0);
    const create = () => ({ site, hour, reportedAt: 0, treatment: none(), control: none() });
    return this.#strata.getOrInsertComputed(`${site} ${hour}`, create);
  }

  /** The first hour of each site. */
  get began(): [site: string, hour: number][] {
    return [...new Map(this.all.sort((a, b) => b.hour - a.hour).map(({ site, hour }) => [site, hour]))];
  }

  merge(other: Stratum): void {
    if (other.isPooled) return this.#pool(other);
    const { site, hour, reportedAt, treatment, control } = other;
    const stratum = this.at(site, hour);
    stratum.reportedAt = Math.max(stratum.reportedAt, reportedAt);
    addTo(stratum.treatment, treatment);
    addTo(stratum.control, control);
  }

  /** Pools old hours, and ends the comparison of a site that has had no compared visit for a day. */
  expire(now: number, hasSite: (site: string) => boolean): void {
    const isOld = (time: number) => Math.abs(now - time) > DAY_MS;
    const running = new Set(this.all.filter(({ reportedAt }) => !isOld(reportedAt)).map(({ site }) => site));
    for (const [key, stratum] of this.#strata) {
      if (!running.has(stratum.site) || !hasSite(stratum.site)) this.#strata.delete(key);
      else if (!stratum.isPooled && isOld(stratum.hour)) {
        this.#strata.delete(key);
        this.#pool(stratum);
      }
    }
  }

  #pool(stratum: Stratum): void {
    const { site } = stratum;
    const earlier = this.#strata.get(site);
    const all = earlier ? [earlier, stratum] : [stratum];
    const hour = Math.min(...all.map((one) => one.hour));
    const reportedAt = Math.max(...all.map((one) => one.reportedAt));
    this.#strata.set(site, { site, hour, isPooled: true, reportedAt, ...pooled(all) });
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
