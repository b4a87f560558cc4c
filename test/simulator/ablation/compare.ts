import { mean } from "../audience/measure.ts";

/** The results of one run. Less is better in each. */
export type Costs = Readonly<Record<string, number>>;

/** By name. `scale` multiplies the peers of those with a crowd. */
export type Trials = Readonly<Record<string, (seed: number, scale: number) => Costs>>;

/** How one result changes without a rule. */
export interface Change {
  readonly metric: string;
  readonly withRule: number;
  readonly without: number;
  /**
   * The standard deviation of the seeds' differences, or with many seeds three standard errors of their mean.
   * At least `MIN_SPREAD` of the result.
   */
  readonly spread: number;
  /** The mean difference ÷ `spread`. Above 1, the rule helps. */
  readonly score: number;
}

/** In a world without chance, any difference would otherwise count. */
const MIN_SPREAD = 0.01;
const STANDARD_ERRORS = 3;

/** Compares runs of the same seeds. The result that suffers most comes first. */
export function compare(withRule: readonly Costs[], without: readonly Costs[]): Change[] {
  const changes = Object.keys(withRule[0] ?? {}).map((metric): Change => {
    const before = withRule.map((costs) => Number(costs[metric]));
    const differences = without.map((costs, at) => Number(costs[metric]) - Number(before[at]));
    const [base, shift] = [mean(before), mean(differences)];
    const squares = differences.reduce((sum, one) => sum + (one - shift) ** 2, 0);
    const deviation = Math.sqrt(squares / Math.max(1, differences.length - 1));
    const chance = deviation * Math.min(1, STANDARD_ERRORS / Math.sqrt(differences.length));
    const spread = Math.max(chance, MIN_SPREAD * base);
    return { metric, withRule: base, without: base + shift, spread, score: shift && shift / spread };
  });
  return changes.sort((a, b) => b.score - a.score);
}
