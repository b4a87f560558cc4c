import type { ConnectionId } from "../../outgoing.ts";
import { History, type Period, type Steps } from "./history.ts";
import { keyOf, type Place, type Publicity } from "./names.ts";
import { Peaks } from "./peaks.ts";
import { Roster } from "./roster.ts";
import { Strata, type Stratum } from "./strata.ts";
import { AT, tallyWith } from "./tally.ts";

export const MAX_SITES = 60;
export const MAX_TITLES = 150;

/** Every report is in exactly one row, so sites and totals are sums of rows. */
export interface LedgerRow extends Place, Publicity {
  readonly history: History;
  /** The connection that last reported this title. */
  reporter?: ConnectionId;
}

/** A row on its way from a process that stops to one that continues. */
export interface TransferredRow extends Place, Readonly<Publicity> {
  readonly siteStanding: number;
  readonly standing: number;
  readonly steps: Readonly<Record<Period, Steps>>;
}

/** The audience of sites, and of titles by `keyOf`; see `Roster`. */
export interface Weights {
  readonly sites: ReadonlyMap<string, number>;
  readonly titles: ReadonlyMap<string, number>;
}

/** A time on both clocks of the `Runtime`. */
export interface Moment {
  readonly now: number;
  readonly epoch: number;
}

/** The last day's reports, in a bounded number of rows. A row that loses its name is added to the unnamed one. */
export class Ledger {
  readonly strata = new Strata();
  readonly peaks = new Peaks();
  /** What the manifest service has downloaded, as `originDecodedBytes`. It belongs to no site. */
  readonly fetched = new History();
  readonly #sites = new Roster({ size: MAX_SITES, spare: 10 });
  readonly #titles = new Roster({ size: MAX_TITLES, spare: 30 });
  readonly #rows = new Map<string, LedgerRow>();

  get rows(): Iterable<LedgerRow> {
    return this.#rows.values();
  }

  get isEmpty(): boolean {
    return this.#rows.size === 0;
  }

  hasSite(site: string): boolean {
    return site === "" || this.#sites.has(site);
  }

  holds(row: LedgerRow): boolean {
    return this.#rows.get(keyOf(row)) === row;
  }

  addFetched(bytes: number, epoch: number): void {
    if (bytes > 0) this.fetched.add(tallyWith(AT.originDecodedBytes, bytes), epoch);
  }

  /** The row for a report; its names are admitted if there is space. */
  enter(place: Place, now: number): LedgerRow {
    const isAdmitted = place.site !== "" && this.#sites.admit(place.site, now);
    if (isAdmitted && place.title !== "") this.#titles.admit(keyOf(place), now);
    return this.rowOf(place);
  }

  rowOf(place: Place): LedgerRow {
    const site = this.#sites.has(place.site) ? place.site : "";
    const title = site !== "" && this.#titles.has(keyOf(place)) ? place.title : "";
    const create = () => ({ site, title, history: new History(), isShared: false, marks: 0 });
    return this.#rows.getOrInsertComputed(keyOf({ site, title }), create);
  }

  /** Gives the rows to the largest audiences, and forgets what is too old. */
  elect({ sites, titles }: Weights, elapsedMs: number, { now, epoch }: Moment): void {
    this.#sites.elect(sites, elapsedMs, now);
    this.#titles.elect(titles, elapsedMs, now);
    for (const [key, row] of [...this.#rows]) {
      const successor = this.rowOf(row);
      if (successor === row) continue;
      successor.history.merge(row.history.read(epoch));
      this.#rows.delete(key);
    }
    for (const [key, { history }] of this.#rows) {
      history.expire(epoch);
      if (history.isEmpty) this.#rows.delete(key);
    }
    this.fetched.expire(epoch);
    this.strata.expire(epoch, (site) => this.hasSite(site));
  }

  transfer(epoch: number): TransferredRow[] {
    return [...this.#rows].map(([key, { site, title, isShared, marks, history }]) => ({
      site,
      title,
      isShared,
      marks,
      siteStanding: this.#sites.standingOf(site),
      standing: this.#titles.standingOf(key),
      steps: history.read(epoch),
    }));
  }

  inherit(rows: readonly TransferredRow[], strata: readonly Stratum[], now: number): void {
    for (const handed of rows) {
      const isAdopted = handed.site !== "" && this.#sites.adopt(handed.site, handed.siteStanding, now);
      if (isAdopted && handed.title !== "") this.#titles.adopt(keyOf(handed), handed.standing, now);
      const row = this.rowOf(handed);
      row.isShared ||= handed.isShared;
      row.marks |= handed.marks;
      row.history.merge(handed.steps);
    }
    for (const stratum of strata) if (this.hasSite(stratum.site)) this.strata.merge(stratum);
  }
}
