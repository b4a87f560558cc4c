import { minute } from "@rivulet/sdk/protocol";
import type { ComparedMetric, Interval, Verdict } from "../../monitoring/status.ts";
import {
  criticalValue,
  differenceError,
  type Estimate,
  estimates,
  type Groups,
  MOMENTS_LENGTH,
  type Moments,
  momentsOf,
  pooledMoments,
  type Sample,
} from "./comparison.ts";
import { sentenceOf } from "./verdict-sentence.ts";

/** One visit so far. */
export interface VisitFigures {
  readonly originDecodedBytes: number;
  readonly peerBytes: number;
  readonly storeBytes: number;
  readonly playedMs: number;
  readonly stalledMs: number;
  /** The mean over `playedMs`, bits per second. */
  readonly bitrate?: number | undefined;
  /** Of the visit's first video. */
  readonly startMs?: number | undefined;
  /** Of the visit's first page. */
  readonly lcpMs?: number | undefined;
}

interface Metric {
  readonly name: ComparedMetric["name"];
  sample(visit: VisitFigures): Sample | undefined;
  /** The samples are logarithms: a mean is geometric, and a difference is a ratio. */
  readonly isLogarithmic: boolean;
  /** The smallest change for the worse that matters; negative where higher is better. */
  readonly margin: number;
  /** See `differenceError`. */
  readonly outlier: number;
}

const MIN_VISITS = 20;
/** No visit weighs more than these, so that neither a screen in a lobby nor a forged report decides. */
const MAX_WATCHED_MS = 10 * minute;
const MAX_BYTES = 1e9;

const logarithm = (value: number | undefined, min: number, max: number): Sample | undefined =>
  value === undefined ? undefined : { value: Math.log(Math.min(Math.max(value, min), max)), weight: 1 };
const share = (part: number, whole: number, maxWeight: number): Sample => ({
  value: part / whole,
  weight: Math.min(1, whole / maxWeight),
});

const RELATIVE = { isLogarithmic: true, outlier: 0.5 };
const METRICS: readonly Metric[] = [
  {
    name: "stalls",
    sample: ({ stalledMs, playedMs }) => share(stalledMs, stalledMs + playedMs, MAX_WATCHED_MS),
    isLogarithmic: false,
    margin: 0.005,
    outlier: 0.1,
  },
  { name: "start", sample: ({ startMs }) => logarithm(startMs, 10, minute), margin: 0.1, ...RELATIVE },
  { name: "bitrate", sample: ({ bitrate }) => logarithm(bitrate, 1e4, 1e9), margin: -0.1, ...RELATIVE },
  { name: "lcp", sample: ({ lcpMs }) => logarithm(lcpMs, 10, minute), margin: 0.1, ...RELATIVE },
];

/** The chance that any metric ever shows a difference between equal groups is 5 %. */
const ALPHA = 0.05 / METRICS.length;

/** A visit as a list of numbers. A group is the sum of its visits' lists, element by element. */
export function sumsOf(visit: VisitFigures): number[] {
  const { originDecodedBytes, peerBytes, storeBytes } = visit;
  const fromOrigin = share(originDecodedBytes, originDecodedBytes + peerBytes + storeBytes, MAX_BYTES);
  // It runs for every report, and `flatMap` is slow.
  return [1].concat(momentsOf(fromOrigin), ...METRICS.map((metric) => momentsOf(metric.sample(visit))));
}

/** The length of the lists of `sumsOf`. */
export const SUMS_LENGTH = 1 + (1 + METRICS.length) * MOMENTS_LENGTH;

type Sums = Groups<readonly number[]>;

/** `index`: 0 for the origin's share of the bytes, then the metrics. */
function momentsAt(strata: readonly Sums[], index: number): Groups<Moments>[] {
  const start = 1 + index * MOMENTS_LENGTH;
  const read = (sums: readonly number[]) => sums.slice(start, start + MOMENTS_LENGTH);
  return strata.map((one) => ({ treatment: read(one.treatment), control: read(one.control) }));
}

function visitsOf(strata: readonly Sums[], group: keyof Sums): number {
  return Math.round(strata.reduce((sum, stratum) => sum + (stratum[group][0] ?? 0), 0));
}

/** One stratum with the same verdict as these. */
export function pooled(strata: readonly Sums[]): Groups<number[]> {
  const moments = Array.from({ length: 1 + METRICS.length }, (_, at) => pooledMoments(momentsAt(strata, at)));
  const sums = (group: keyof Sums) => [visitsOf(strata, group), ...moments.flatMap((one) => one[group])];
  return { treatment: sums("treatment"), control: sums("control") };
}

/**
 * Compares the groups. Within a stratum, such as one site in one hour, every visit had the same chance of each group.
 * `errorShare`: this verdict's part of the 5 %, where there are several.
 */
export function verdictOf(strata: readonly Sums[], errorShare = 1): Verdict {
  const alpha = ALPHA * errorShare;
  const visits = { treatment: visitsOf(strata, "treatment"), control: visitsOf(strata, "control") };
  const saved = savingOf(estimates(momentsAt(strata, 0)), alpha);
  const metrics = METRICS.flatMap((metric, index) => {
    const groups = estimates(momentsAt(strata, 1 + index));
    return groups ? [compare(metric, groups, alpha)] : [];
  });
  const outcome = visits.treatment + visits.control === 0 ? "no-control-group" : outcomeOf(metrics, saved);
  const verdict = { outcome, visits, minVisits: MIN_VISITS, ...(saved && { saved }), metrics } as const;
  return { ...verdict, sentence: sentenceOf(verdict) };
}

function outcomeOf(metrics: readonly ComparedMetric[], saved: Interval | undefined): Verdict["outcome"] {
  const outcomes = metrics.map(({ outcome }) => outcome).filter((outcome) => outcome !== "too-few");
  if (outcomes.length === 0) return saved ? "unclear" : "too-few";
  if (outcomes.includes("worse")) return "worse";
  return outcomes.includes("unclear") ? "unclear" : "no-worse";
}

function isEnough({ treatment, control }: Groups<Estimate>): boolean {
  return Math.min(treatment.visits, control.visits) >= MIN_VISITS;
}

function savingOf(groups: Groups<Estimate> | undefined, alpha: number): Interval | undefined {
  if (!groups || !isEnough(groups) || !(groups.control.mean > 0)) return undefined;
  const { treatment, control } = groups;
  const ratio = treatment.mean / control.mean;
  // A few visits that all agree are no proof: the next one may get nothing from peers.
  const unseen = ((control.mean - treatment.mean) / treatment.effectiveVisits) ** 2;
  const error = Math.sqrt(treatment.variance + unseen + ratio ** 2 * control.variance) / control.mean;
  const reach = criticalValue(groups, alpha) * error;
  return { value: 1 - ratio, low: 1 - ratio - reach, high: Math.min(1, 1 - ratio + reach) };
}

function compare(
  { name, isLogarithmic, margin, outlier }: Metric,
  groups: Groups<Estimate>,
  alpha: number,
): ComparedMetric {
  const typical = ({ mean }: Estimate) => (isLogarithmic ? Math.exp(mean) : Math.max(0, mean));
  const values = { name, treatment: typical(groups.treatment), control: typical(groups.control) };
  if (!isEnough(groups)) return { ...values, outcome: "too-few" };
  const difference = groups.treatment.mean - groups.control.mean;
  const reach = criticalValue(groups, alpha) * differenceError(groups, outlier);
  const scaled = (change: number) => (isLogarithmic ? Math.expm1(change) : change);
  const change = {
    value: scaled(difference),
    low: scaled(difference - reach),
    high: scaled(difference + reach),
  };
  return { ...values, change, outcome: outcomeOfChange(change, margin) };
}

function outcomeOfChange({ low, high }: Interval, margin: number): ComparedMetric["outcome"] {
  const [leastHarm, mostHarm] = margin > 0 ? [low, high] : [-high, -low];
  if (leastHarm > 0) return "worse";
  if (mostHarm < 0) return "better";
  return mostHarm < Math.abs(margin) ? "no-worse" : "unclear";
}
