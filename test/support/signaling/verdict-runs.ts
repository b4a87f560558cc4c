import { seededRandom } from "@rivulet/sdk/protocol";
import type { ComparedMetric } from "#signaling/monitoring/status.ts";
import { HOUR_MS } from "#signaling/services/reports/history.ts";
import { addTo } from "#signaling/services/reports/tally.ts";
import { sumsOf } from "#signaling/services/reports/verdict.ts";
import { AudienceStage } from "./audience-stage.ts";

const VISITS_AN_HOUR = 300;
const LOOKS_AN_HOUR = 2;

/** Yields the metrics of every view at every look. `harm`: factors for the visits with peers. */
function* looks(
  seed: number,
  { hours = 24, sites = 1, controlShare = 0.5, harm = {} },
): Generator<ComparedMetric> {
  const random = seededRandom(seed);
  const normal = () => Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next());
  const around = (median: number, sigma: number) => median * Math.exp(sigma * normal());
  const { audience } = new AudienceStage();
  const { strata } = audience.ledger;
  const views = [{}, ...Array.from({ length: sites }, (_, n) => ({ site: `https://${n}.example` }))];
  for (let now = 0; now < hours * HOUR_MS; now += HOUR_MS / LOOKS_AN_HOUR) {
    for (let n = 0; n < VISITS_AN_HOUR / LOOKS_AN_HOUR; n++) {
      const group = random.next() < controlShare ? "control" : "treatment";
      const factor = { start: 1, bitrate: 1, lcp: 1, ...(group === "treatment" && harm) };
      const stratum = strata.at(`https://${n % sites}.example`, now);
      const visit = {
        originDecodedBytes: 1e6,
        peerBytes: 0,
        storeBytes: 0,
        playedMs: around(120_000, 1),
        stalledMs: random.next() < 0.15 ? around(2000, 1) : 0,
        startMs: factor.start * around(900, 0.7),
        bitrate: factor.bitrate * around(2.5e6, 0.6),
        lcpMs: factor.lcp * around(1500, 0.6),
      };
      addTo(stratum[group], sumsOf(visit));
      stratum.reportedAt = now;
    }
    strata.expire(now, () => true);
    for (const view of views) yield* audience.status({ period: "hour", ...view }).verdict.metrics;
  }
}

/** In how many of these seeded runs a look has a metric that `shows`. */
export function runsWith(
  runs: number,
  world: Parameters<typeof looks>[1],
  shows: (metric: ComparedMetric) => boolean,
): number {
  const isShown = (seed: number) => {
    for (const metric of looks(seed, world)) if (shows(metric)) return true;
    return false;
  };
  return Array.from({ length: runs }, (_, seed) => isShown(1 + seed)).filter(Boolean).length;
}

export function isDifference({ outcome }: ComparedMetric): boolean {
  return /^(worse|better)/.test(outcome);
}
