import { VISITS } from "../../../test/support/pages/visits.ts";
import { type Metrics, NEGLIGIBLE_BYTES, type RowName, type SiteFacts } from "./metrics.ts";
import type { ScenarioName } from "./scenarios.ts";

const LARGE_FILE_BYTES = 5_000_000;
const LONE_BYTES = VISITS["a site's visitor who is alone"].budget;

export interface Row {
  readonly site: SiteFacts;
  readonly scenario: ScenarioName;
  readonly name: RowName;
  readonly metrics: Metrics;
}

export interface Miss {
  /** The metric that is marked in the table. */
  readonly metric: keyof Metrics;
  readonly says: string;
}

interface Target extends Miss {
  readonly isMissed: (row: Row) => boolean;
}

const TARGETS: readonly Target[] = [
  {
    metric: "saving",
    says: "the three visits cost more than plain and a lone visitor's scripts",
    isMissed: ({ name, metrics: { bytes = 0, plainBytes = 0 } }) =>
      name === "total" && bytes > plainBytes + LONE_BYTES,
  },
  {
    metric: "assetSaving",
    says: "the assets cost more than plain",
    isMissed: ({ name, metrics: { assetBytes = 0, plainAssetBytes = 0 } }) =>
      name !== "total" && assetBytes > plainAssetBytes + NEGLIGIBLE_BYTES,
  },
  {
    metric: "timeRatio",
    says: "breaks the time budget",
    isMissed: ({ metrics: { overBudgetMs = 0 } }) => overBudgetMs > 0,
  },
  {
    metric: "saving",
    says: "saves less than 60 %",
    isMissed: ({ site, scenario, name, metrics: { saving = 0 } }) =>
      scenario === "trade" && name === "first" && site.largestFileBytes > LARGE_FILE_BYTES && saving < 0.6,
  },
  {
    metric: "assetSaving",
    says: "saves less than 70 % of the assets",
    isMissed: (row) => isPrefetched(row) && (row.metrics.assetSaving ?? 0) < 0.7,
  },
  {
    metric: "timeRatio",
    says: "is slower than plain",
    isMissed: (row) => isPrefetched(row) && (row.metrics.timeRatio ?? 0) > 1,
  },
  {
    metric: "statsRatio",
    says: "stats.originBytes is more than 5 % off the origin's log",
    isMissed: ({ metrics: { statsOriginBytes = 0, listedBytes = 0 } }) =>
      Math.abs(statsOriginBytes - listedBytes) > Math.max(0.05 * listedBytes, NEGLIGIBLE_BYTES),
  },
  {
    metric: "uplinkRatio",
    says: "seeders upload more than 1.2 times the gzipped size",
    isMissed: ({ metrics: { uplinkRatio = 0 } }) => uplinkRatio > 1.2,
  },
  {
    metric: "uplinkRatio",
    says: "too little came from peers to measure their uplink",
    isMissed: ({ site, scenario, name, metrics: { uplinkRatio } }) =>
      scenario === "trade" &&
      name === "first" &&
      site.compressible !== undefined &&
      uplinkRatio === undefined,
  },
];

/** The targets that a row of results misses. */
export function missesOf(row: Row): Miss[] {
  return TARGETS.filter(({ isMissed }) => isMissed(row)).map(({ metric, says }) => ({ metric, says }));
}

function isPrefetched({ site, name }: Row): boolean {
  return site.prefetches === true && name === "second";
}
