/** One visit's contribution to a mean: `value` counts `weight` times. */
export interface Sample {
  readonly value: number;
  readonly weight: number;
}

/** Sums over visits of 1, x, y, x², xy and y², with x = weight and y = weight × value. They add element by element. */
export type Moments = readonly number[];
export const MOMENTS_LENGTH = 6;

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
  const visitsIn = ([visits = 0]: Moments) => Math.round(visits);
  const shared = strata.filter(({ treatment, control }) => visitsIn(treatment) > 0 && visitsIn(control) > 0);
  if (shared.length === 0) return undefined;
  const estimate = (own: keyof Groups<Moments>, other: keyof Groups<Moments>) =>
    weightedMean(
      shared.map((stratum) => ({
        moments: stratum[own],
        weight: visitsIn(stratum[other]) / (visitsIn(stratum[own]) + visitsIn(stratum[other])),
      })),
    );
  return { treatment: estimate("treatment", "control"), control: estimate("control", "treatment") };
}

/** A ratio estimator, with its variance by the delta method. */
function weightedMean(strata: readonly { readonly moments: Moments; readonly weight: number }[]): Estimate {
  const sum = (index: number, power: number) =>
    strata.reduce((total, { moments, weight }) => total + (moments[index] ?? 0) * weight ** power, 0);
  const [x, y, xx, xy, yy] = [sum(1, 1), sum(2, 1), sum(3, 2), sum(4, 2), sum(5, 2)];
  const visits = Math.round(sum(0, 0));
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
