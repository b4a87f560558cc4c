/** One visit's contribution to a mean: `value` counts `weight` times. */
export interface Sample {
  readonly value: number;
  readonly weight: number;
}

/** Sums over visits of 1, x, y, x², xy and y², with x = weight and y = weight × value. They add element by element. */
export type Moments = readonly number[];
const DEGREES = [0, 1, 1, 2, 2, 2];
export const MOMENTS_LENGTH = DEGREES.length;

export function momentsOf(sample: Sample | undefined): Moments {
  if (!sample || !(sample.weight > 0)) return new Array<number>(MOMENTS_LENGTH).fill(0);
  const [x, y] = [sample.weight, sample.weight * sample.value];
  return [1, x, y, x * x, x * y, y * y];
}

export interface Groups<Value> {
  readonly treatment: Value;
  readonly control: Value;
}

export interface Estimate {
  readonly mean: number;
  /** The variance of `mean`. */
  readonly variance: number;
  readonly visits: number;
  /** The number of equally weighted visits that would be as precise (Kish). */
  readonly effectiveVisits: number;
}

/**
 * Each group's mean, with the same mix of strata in both (Mantel-Haenszel weights). Otherwise a control share that was
 * raised for the evening would compare evenings with mornings. Undefined unless a stratum has both groups.
 */
export function estimates(strata: readonly Groups<Moments>[]): Groups<Estimate> | undefined {
  const { treatment, control } = weightedSums(strata);
  if (visitsIn(treatment) === 0) return undefined;
  return { treatment: weightedMean(treatment), control: weightedMean(control) };
}

/** One stratum that gives the same `estimates` as these, alone or beside others. Their plain sum would not. */
export function pooledMoments(strata: readonly Groups<Moments>[]): Groups<Moments> {
  const sums = weightedSums(strata);
  return visitsIn(sums.treatment) === 0 ? sums : weighted(sums, -1);
}

function visitsIn([visits = 0]: Moments): number {
  return Math.round(visits);
}

function weightedSums(strata: readonly Groups<Moments>[]): Groups<Moments> {
  const shared = strata
    .filter(({ treatment, control }) => visitsIn(treatment) > 0 && visitsIn(control) > 0)
    .map((stratum) => weighted(stratum, 1));
  const sum = (group: keyof Groups<Moments>) =>
    DEGREES.map((_, at) => shared.reduce((total, stratum) => total + (stratum[group][at] ?? 0), 0));
  return { treatment: sum("treatment"), control: sum("control") };
}

/** Weighs each group by the other's share of the visits. A `power` of −1 undoes that. */
function weighted({ treatment, control }: Groups<Moments>, power: number): Groups<Moments> {
  const share = visitsIn(control) / (visitsIn(treatment) + visitsIn(control));
  const scaled = (moments: Moments, weight: number) =>
    DEGREES.map((degree, at) => (moments[at] ?? 0) * weight ** (power * degree));
  return { treatment: scaled(treatment, share), control: scaled(control, 1 - share) };
}

/** A ratio estimator, with its variance by the delta method. */
function weightedMean([count = 0, x = 0, y = 0, xx = 0, xy = 0, yy = 0]: Moments): Estimate {
  const visits = Math.round(count);
  const mean = y / x;
  const residuals = Math.max(0, yy - 2 * mean * xy + mean * mean * xx);
  const effectiveVisits = Math.min(visits, Math.max(1, (x * x) / xx));
  // Bessel's correction: a few long visits that outweigh the rest agree with their own mean too well.
  const correction = effectiveVisits / Math.max(effectiveVisits - 1, 0.5);
  return { mean, variance: (correction * residuals) / (x * x), visits, effectiveVisits };
}

/**
 * The standard error of the difference of the means. Stalls are rare, so a small group may have seen none, and then seems
 * to be exact. Each group therefore varies at least as much as both together, and has one more visit that is `outlier` off.
 */
export function differenceError({ treatment, control }: Groups<Estimate>, outlier: number): number {
  const both = [treatment, control];
  const visits = treatment.effectiveVisits + control.effectiveVisits;
  const pooled = both.reduce((sum, one) => sum + (one.variance * one.effectiveVisits ** 2) / visits, 0);
  const varianceOf = ({ variance, effectiveVisits }: Estimate) =>
    Math.max(variance, pooled / effectiveVisits) + (outlier / effectiveVisits) ** 2;
  return Math.sqrt(varianceOf(treatment) + varianceOf(control));
}

/** The intervals are narrowest, for their size, with about this many visits in the smaller group. */
const TUNED_FOR_VISITS = 100;

/**
 * How many standard errors an interval reaches to each side, so that it misses the truth with probability `alpha` however
 * often it is looked at. A fixed 1.96 would sooner or later show a difference on a page that refreshes all day. This is the
 * normal mixture boundary (Robbins 1970; Waudby-Smith et al. 2024, "Time-uniform central limit theory").
 */
export function criticalValue({ treatment, control }: Groups<Estimate>, alpha: number): number {
  const visits = 1 / (1 / treatment.effectiveVisits + 1 / control.effectiveVisits);
  const level = -2 * Math.log(alpha);
  const spread = (visits * (level + Math.log(1 + level))) / TUNED_FOR_VISITS;
  return Math.sqrt(((1 + spread) / spread) * (level + Math.log(1 + spread)));
}
