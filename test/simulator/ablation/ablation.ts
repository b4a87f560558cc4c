import { type Change, type Costs, compare } from "./compare.ts";
import type { Rule } from "./rules.ts";
import type { TrialName } from "./trials.ts";

export interface AblationOptions {
  readonly rules: readonly Rule[];
  /** Switch the rules off all together, not one by one. */
  readonly together: boolean;
  readonly seeds: number;
  /** Multiplies the number of peers in the trials with a crowd. */
  readonly scale: number;
  /** Replaces the rules' own trials. */
  readonly trials: readonly TrialName[] | undefined;
}

/** One run of a trial. */
export interface Job {
  readonly trial: TrialName;
  readonly seed: number;
  readonly scale: number;
  /** The rules to switch off. */
  readonly off: readonly string[];
}

export interface Outcome {
  readonly costs: Costs;
  /** See `fired` in switches.ts. */
  readonly fired: ReadonlySet<string>;
}

/** Runs one job at a time. */
export type Lane = (job: Job) => Promise<Outcome>;

/** A trial ends early with this score after this many seeds. */
const CLEAR_SCORE = 3;
const MIN_SEEDS = 3;
/** Chance can hide a small gain, so a trial that only hints at one gets up to this many times the seeds. */
const MAX_SEEDS_FACTOR = 12;

/** Prints a table. Returns the exit code: 1 if a rule that is tried singly helps in none of its trials. */
export async function ablation(
  options: AblationOptions,
  lanes: readonly Lane[],
  print: (line: string) => void,
): Promise<number> {
  const { rules, together } = options;
  const runner = new TrialRunner(options);
  const waiting = (together ? [rules] : rules.map((rule) => [rule])).values();
  const useless: string[] = [];
  print(row("Rule", "Trial", "Verdict", "With → without ± spread"));
  const work = async (lane: Lane): Promise<void> => {
    for (const group of waiting) {
      const { rows, isUseless } = await runner.judge(group, lane);
      for (const line of rows) print(line);
      if (isUseless && !together) useless.push(...group.map(({ name }) => name));
    }
  };
  await Promise.all(lanes.map(work));
  if (useless.length === 0) return 0;
  print(`\nThese helped in no trial: ${useless.sort().join(", ")}`);
  return 1;
}

class TrialRunner {
  readonly #options: AblationOptions;
  readonly #baselines = new Map<string, Promise<Outcome>>();

  constructor(options: AblationOptions) {
    this.#options = options;
  }

  /** A single rule's trials end with the first in which it helps. */
  async judge(group: readonly Rule[], lane: Lane): Promise<{ rows: string[]; isUseless: boolean }> {
    const { together } = this.#options;
    const names = group.map(({ name }) => name);
    const title = together ? `${names.length} together` : `${names}`;
    const trials = new Set(this.#options.trials ?? group.flatMap((rule) => rule.trials));
    if (trials.size === 0) {
      const files = group.map(({ test }) => test?.file).join(", ");
      return { rows: [row(title, "", "unit test", files)], isUseless: false };
    }
    const rows: string[] = [];
    let isUseless = true;
    for (const trial of trials) {
      const changes = (await this.#changes(trial, names, lane)).filter(({ score }) => score !== 0);
      const helps = changes.some(({ score }) => score > 1);
      const verdict = helps ? "helps" : changes.length > 0 ? "no gain" : "same runs";
      rows.push(row(title, trial, verdict, changes.map(describe).join(", ")));
      isUseless &&= !helps;
      if (helps && !together) break;
    }
    return { rows, isUseless };
  }

  async #changes(trial: TrialName, off: readonly string[], lane: Lane): Promise<Change[]> {
    const { seeds, scale } = this.#options;
    const withRule: Costs[] = [];
    const without: Costs[] = [];
    for (let seed = 1; seed <= MAX_SEEDS_FACTOR * seeds; seed++) {
      const key = `${trial} ${seed}`;
      const running = this.#baselines.get(key) ?? lane({ trial, seed, scale, off: [] });
      this.#baselines.set(key, running);
      const baseline = await running;
      const mayDiffer = off.some((name) => baseline.fired.has(name));
      withRule.push(baseline.costs);
      without.push((mayDiffer ? await lane({ trial, seed, scale, off }) : baseline).costs);
      const best = compare(withRule, without)[0]?.score ?? 0;
      const isJudged = seed === seeds || seed >= 2 * seeds;
      if ((seed >= MIN_SEEDS && best > CLEAR_SCORE) || (isJudged && (best > 1 || best <= 0))) break;
    }
    return compare(withRule, without);
  }
}

function describe({ metric, withRule, without, spread }: Change): string {
  const short = (value: number, digits = 3): number => Number(value.toPrecision(digits));
  return `${metric} ${short(withRule)} → ${short(without)} ± ${short(spread, 2)}`;
}

function row(...cells: readonly string[]): string {
  return cells
    .map((cell, at) => cell.padEnd([41, 19, 10][at] ?? 0))
    .join("")
    .trimEnd();
}
