import type { CauseName, SitePolicy } from "@rivulet/sdk/protocol";
import { CountMap } from "../../maps.ts";
import type { AudienceStatus, Row, Selection, Step, Verdict } from "../../monitoring/status.ts";
import { addStep, firstStep, PERIODS, type Period, stepAt } from "./history.ts";
import type { Ledger, LedgerRow } from "./ledger.ts";
import { keyOf, type Place, type Publicity, shownTitle } from "./names.ts";
import { Strata, type Stratum } from "./strata.ts";
import { AT, addTo, deliveryOf, emptyTally, type Tally, totalsOf } from "./tally.ts";
import { verdictOf } from "./verdict.ts";

/** What one process contributes to a status. Its size does not depend on the number of viewers. */
export interface Part {
  readonly rows: readonly PartRow[];
  /** Of the selection. */
  readonly series: readonly (readonly [at: number, tally: Tally])[];
  readonly peaks: readonly (readonly [at: number, viewers: number])[];
  readonly causes: readonly (readonly [cause: CauseName, viewers: number])[];
  readonly strata: readonly Stratum[];
  /** When each site's comparison began, whatever is selected. */
  readonly began: Strata["began"];
  readonly fetchedBytes: number;
}

export interface PartRow extends Place, Publicity {
  viewers: number;
  readonly tally: Tally;
}

const isOfSite = ({ site }: Selection, place: { readonly site: string }) =>
  site === undefined || site === place.site;

function isSelected(selection: Selection, place: Place): boolean {
  const { site, title } = selection;
  return isOfSite(selection, place) && (site === undefined || title === undefined || title === place.title);
}

interface PartSource {
  readonly ledger: Ledger;
  readonly viewers: ReadonlyMap<LedgerRow, number>;
  readonly pages: Iterable<{ readonly row?: LedgerRow | undefined; readonly cause?: CauseName | undefined }>;
  readonly now: number;
}

export function partOf(selection: Selection, { ledger, viewers, pages, now }: PartSource): Part {
  // A title may be public only by the visits of all processes together.
  const isShown = (row: LedgerRow) =>
    isSelected(selection, row) || isSelected(selection, { site: row.site, title: shownTitle(row) });
  const causes = new CountMap<CauseName>();
  for (const { row, cause } of pages) if (row && cause && isShown(row)) causes.add(cause);
  const series = new Map<number, Tally>();
  const rows = [...ledger.rows].map((row): PartRow => {
    const { site, title, isShared, marks } = row;
    const isInSeries = isShown(row);
    const tally = emptyTally();
    for (const [at, step] of row.history.read(now)[selection.period]) {
      addTo(tally, step);
      if (isInSeries) addStep(series, at, step);
    }
    return { site, title, isShared, marks, viewers: viewers.get(row) ?? 0, tally };
  });
  const fetched = ledger.fetched.read(now)[selection.period];
  return {
    rows,
    series: [...series],
    causes: [...causes],
    peaks: ledger.peaks.read(selection),
    strata: ledger.strata.all.filter((one) => isOfSite(selection, one)),
    began: ledger.strata.began,
    fetchedBytes: fetched.reduce((sum, [, tally]) => sum + deliveryOf(tally).originDecodedBytes, 0),
  };
}

interface StatusSource {
  readonly parts: readonly Part[];
  readonly policyOf: (site: string) => SitePolicy;
  readonly now: number;
}

export function statusOf(selection: Selection, { parts, policyOf, now }: StatusSource): AudienceStatus {
  const reported = merged(parts.flatMap((part) => part.rows));
  for (const row of reported) row.isShared ||= row.viewers > 1;
  const rows = merged(reported.map((row) => ({ ...row, title: shownTitle(row) }))).filter(isInUse);
  const selected = rows.filter((row) => isSelected(selection, row));
  const [all] = merged(selected.map((row) => ({ ...row, site: "", title: "" })));
  const viewers = all?.viewers ?? 0;
  const rowOf = (name: string, row: PartRow): Row => ({ name, totals: totalsOf(row.tally, row.viewers) });
  const causes = new CountMap<CauseName>();
  for (const [cause, count] of parts.flatMap((part) => part.causes)) causes.add(cause, count);
  return {
    selection,
    now,
    processes: parts.length,
    totals: totalsOf(all?.tally ?? emptyTally(), viewers),
    series: all ? seriesOf(parts, selection.period, { now, viewers }) : [],
    sites: merged(rows.map((row) => ({ ...row, title: "" }))).map((row) => ({
      ...rowOf(row.site, row),
      policy: policyOf(row.site),
    })),
    titles: rows
      .filter((row) => isOfSite(selection, row) && !isOnlyPassedThrough(row))
      .map((row) => ({ ...rowOf(row.title, row), site: row.site })),
    causes: all ? Object.fromEntries(causes) : {},
    verdict: selectedVerdict(selection, parts),
    fetchedBytes: parts.reduce((sum, part) => sum + part.fetchedBytes, 0),
  };
}

function isInUse({ viewers, tally }: PartRow): boolean {
  return viewers > 0 || tally.some((value) => value > 0);
}

/** A page reports before it plays, and leaves nothing but some seconds in the row without a title. */
function isOnlyPassedThrough({ viewers, tally }: PartRow): boolean {
  return viewers === 0 && tally.every((value, at) => value === 0 || at === AT.viewerMs);
}

/** Adds up rows of the same place; most bytes first. */
function merged(rows: readonly PartRow[]): PartRow[] {
  const byPlace = new Map<string, PartRow>();
  for (const row of rows) {
    const sum = byPlace.getOrInsertComputed(keyOf(row), () => ({ ...row, viewers: 0, tally: emptyTally() }));
    sum.viewers += row.viewers;
    sum.isShared ||= row.isShared;
    sum.marks |= row.marks;
    addTo(sum.tally, row.tally);
  }
  const bytesOf = ({ tally }: PartRow) =>
    (tally[AT.originDecodedBytes] ?? 0) + (tally[AT.peerBytes] ?? 0) + (tally[AT.storeBytes] ?? 0);
  return [...byPlace.values()].sort((a, b) => bytesOf(b) - bytesOf(a));
}

function seriesOf(
  parts: readonly Part[],
  period: Period,
  { now, viewers }: { readonly now: number; readonly viewers: number },
): Step[] {
  const { stepMs } = PERIODS[period];
  const tallies = new Map<number, Tally>();
  for (const [at, tally] of parts.flatMap((part) => part.series)) addStep(tallies, at, tally);
  const peaks = new CountMap<number>();
  for (const [at, peak] of parts.flatMap((part) => part.peaks)) peaks.add(at, peak);
  const last = stepAt(period, now);
  const steps: Step[] = [];
  for (let at = firstStep(period, now); at <= last; at += stepMs) {
    const tally = tallies.get(at);
    if (!tally && steps.length === 0 && at < last) continue;
    const mean = Math.round((10 * (tally?.[AT.viewerMs] ?? 0)) / stepMs) / 10;
    const shown = at === last ? viewers : mean;
    // A process that has stopped leaves only its means. Those may be a tenth too high, as a census spans two steps.
    const peakViewers = Math.max(peaks.of(at), at === last ? viewers : Math.ceil(0.9 * mean));
    steps.push({ at, viewers: shown, peakViewers, ...deliveryOf(tally ?? []) });
  }
  return steps;
}

/**
 * Each site's verdict is another chance of a false alarm, so they share the error rate. That of all sites gets 1/3, and the
 * sites get 1/3, 1/9, 1/18, … in the order in which they began: the sum stays below 1, however many follow.
 */
function selectedVerdict({ site }: Selection, parts: readonly Part[]): Verdict {
  const strata = new Strata();
  for (const stratum of parts.flatMap((part) => part.strata)) strata.merge(stratum);
  const began = parts.flatMap((part) => part.began).sort((a, b) => a[1] - b[1] || a[0].localeCompare(b[0]));
  const sites = [...new Set(began.map(([name]) => name))];
  const rank = site === undefined ? 1 : 1 + Math.max(0, sites.indexOf(site));
  const hours = strata.all.map(({ hour }) => hour);
  const verdict = verdictOf(strata.all, 2 / (3 * rank * (rank + 1)));
  return hours.length > 0 ? { ...verdict, since: Math.min(...hours) } : verdict;
}
