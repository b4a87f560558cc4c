import { minute, type VisitGroup } from "@rivulet/sdk/protocol";
import type { LedgerRow } from "./ledger.ts";
import { isPublic, keyOf, type Place } from "./names.ts";
import { Roster } from "./roster.ts";
import { addTo, emptyTally, type Tally } from "./tally.ts";

export const MAX_LABELLED_TITLES = 50;

export const REPORT_RESULTS = ["accepted", "rate-limited", "too-large", "malformed", "implausible"] as const;
export type ReportResult = (typeof REPORT_RESULTS)[number];

export interface GroupCounter {
  readonly site: string;
  readonly group: VisitGroup;
  readonly tally: Tally;
  viewers: number;
}

export interface TitleCounter extends Place {
  readonly tally: Tally;
  viewers: number;
}

/** This process's reports since its start, for Prometheus. A counter only grows, until it loses its label. */
export class Counters {
  readonly results = Object.fromEntries(REPORT_RESULTS.map((one) => [one, 0])) as Record<
    ReportResult,
    number
  >;
  readonly #groups = new Map<string, GroupCounter>();
  readonly #titles = new Map<string, TitleCounter>();
  readonly #labelled = new Roster({ size: MAX_LABELLED_TITLES, admitEveryMs: minute });

  constructor() {
    this.ofGroup("", "peers");
  }

  get groups(): GroupCounter[] {
    return [...this.#groups.values()];
  }

  get titles(): TitleCounter[] {
    return [...this.#titles.values()];
  }

  add(row: LedgerRow, group: VisitGroup, tally: Tally, now: number): void {
    addTo(this.ofGroup(row.site, group).tally, tally);
    if (row.title !== "" && isPublic(row)) this.#labelled.admit(keyOf(row), now);
    const counter = this.ofTitle(row);
    if (counter) addTo(counter.tally, tally);
  }

  ofGroup(site: string, group: VisitGroup): GroupCounter {
    const key = `${site} ${group}`;
    const counter = this.#groups.get(key) ?? { site, group, tally: emptyTally(), viewers: 0 };
    this.#groups.set(key, counter);
    return counter;
  }

  /** Undefined for a title without a label. */
  ofTitle({ site, title }: Place): TitleCounter | undefined {
    const key = keyOf({ site, title });
    if (!this.#labelled.has(key)) return undefined;
    const counter = this.#titles.get(key) ?? { site, title, tally: emptyTally(), viewers: 0 };
    this.#titles.set(key, counter);
    return counter;
  }

  /** `weights`: of the public titles that have open pages. */
  elect(weights: ReadonlyMap<string, number>, elapsedMs: number, now: number): void {
    this.#labelled.elect(weights, elapsedMs, now);
    for (const key of this.#titles.keys()) if (!this.#labelled.has(key)) this.#titles.delete(key);
  }

  keepSites(hasSite: (site: string) => boolean): void {
    for (const counters of [this.#groups, this.#titles])
      for (const [key, { site }] of counters) if (!hasSite(site)) counters.delete(key);
  }
}
