import { median } from "../../../test/support/median.ts";
import type { LoggedResponse } from "../internet/access-log.ts";
import { sum } from "../results.ts";
import type { Comparison } from "./round.ts";
import { timeBudgetMs } from "./scenarios.ts";
import type { Visit, VisitName } from "./visits.ts";

/** What metrics and targets need to know of a site. */
export interface SiteFacts {
  /** Its own files other than HTML. */
  readonly assets: ReadonlySet<string>;
  readonly largestFileBytes: number;
  readonly prefetches?: boolean;
  readonly compressible?: string;
}

/** A ratio is absent where it would divide by next to nothing. bench/help/sites.txt defines each field. */
export type Metrics = Readonly<Partial<Record<MetricName, number>>>;
type MetricName =
  | "plainBytes"
  | "bytes"
  | "saving"
  | "plainAssetBytes"
  | "assetBytes"
  | "assetSaving"
  | "plainMs"
  | "ms"
  | "timeRatio"
  | "overBudgetMs"
  | "listedBytes"
  | "statsOriginBytes"
  | "statsRatio"
  | "peerBytes"
  | "unusedBytes"
  | "uplinkRatio";

/** The three visits, and their sum. */
export type RowName = VisitName | "total";
export type Rows = ReadonlyMap<RowName, Metrics>;

/** Headers, revalidations and one-byte probes stay below this. */
export const NEGLIGIBLE_BYTES = 10_000;
/** With less of a file from peers, its parts' different compressibility would decide `uplinkRatio`. */
const LEAST_PEER_SHARE = 0.5;

export function rowsOf(comparison: Comparison, site: SiteFacts): Rows {
  const rows = new Map<RowName, Metrics>();
  for (const [index, visit] of comparison.rivulet.entries()) {
    const plain = comparison.plain[index];
    if (!plain) throw new Error(`The visit "${visit.name}" has no baseline.`);
    const listedBytes = bodyBytes(visit.responses.filter(({ path }) => comparison.listed.has(path)));
    const statsOriginBytes = visit.stats?.originBytes ?? 0;
    rows.set(visit.name, {
      ...savings(plain.responses, visit.responses, site),
      plainMs: plain.ms,
      ms: visit.ms,
      timeRatio: visit.ms / plain.ms,
      overBudgetMs: visit.ms - timeBudgetMs(comparison.scenario, plain.ms),
      listedBytes,
      statsOriginBytes,
      ...(listedBytes > NEGLIGIBLE_BYTES && { statsRatio: statsOriginBytes / listedBytes }),
      peerBytes: visit.stats?.peerBytes ?? 0,
      unusedBytes: visit.stats?.unusedBytes ?? 0,
      ...(visit.name === "first" && uplinkRatio(plain, visit, site)),
    });
  }
  const all = (visits: readonly Visit[]): LoggedResponse[] => visits.flatMap(({ responses }) => responses);
  return rows.set("total", savings(all(comparison.plain), all(comparison.rivulet), site));
}

/** Each metric's median over the rounds that have it. */
export function medianRows(rounds: readonly Rows[]): Rows {
  const medians = (row: RowName): Metrics => {
    const values = rounds.flatMap((round) => Object.entries(round.get(row) ?? {}));
    const valuesOf = (name: string): number[] =>
      values.flatMap(([each, value]) => (each === name ? value : []));
    return Object.fromEntries(values.map(([name]) => [name, median(valuesOf(name))]));
  };
  return new Map(Array.from(rounds[0]?.keys() ?? [], (row) => [row, medians(row)]));
}

function savings(
  plain: readonly LoggedResponse[],
  rivulet: readonly LoggedResponse[],
  { assets }: SiteFacts,
): Metrics {
  const all = (responses: readonly LoggedResponse[]): number => sum(responses.map(({ bytes }) => bytes));
  const ofAssets = (responses: readonly LoggedResponse[]): number =>
    all(responses.filter(({ path }) => assets.has(path)));
  const [plainBytes, bytes] = [all(plain), all(rivulet)];
  const [plainAssetBytes, assetBytes] = [ofAssets(plain), ofAssets(rivulet)];
  return {
    plainBytes,
    bytes,
    ...(plainBytes > NEGLIGIBLE_BYTES && { saving: 1 - bytes / plainBytes }),
    plainAssetBytes,
    assetBytes,
    ...(plainAssetBytes > NEGLIGIBLE_BYTES && { assetSaving: 1 - assetBytes / plainAssetBytes }),
  };
}

/** The seeders' uplink ÷ what nginx sends, gzipped, for the part of the file that they delivered. */
function uplinkRatio(plain: Visit, visit: Visit, { compressible }: SiteFacts): Metrics {
  const peerShare = compressible === undefined ? 0 : (visit.stats?.peerShares[compressible] ?? 0);
  if (peerShare < LEAST_PEER_SHARE) return {};
  const gzippedBytes = bodyBytes(plain.responses.filter(({ path }) => path === compressible));
  return { uplinkRatio: visit.uplinkBytes / (peerShare * gzippedBytes) };
}

function bodyBytes(responses: readonly LoggedResponse[]): number {
  return sum(responses.map((response) => response.bodyBytes));
}
