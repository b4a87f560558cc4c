import type { EventSettings } from "../audience/event-world.ts";
import type { Goal } from "./goal.ts";

/** Receives the progress of a run: the share of its work that is done, and what it does now. */
export type Progress = (share: number, doing: string) => void;

/** Parameters of a run; the same ones always give the same result. */
export interface ScenarioRun {
  readonly seed: number;
  readonly peers: number;
  /** For a real audience: the share of all pairs that can connect. */
  readonly pairs?: number | undefined;
  readonly settings?: EventSettings;
  readonly progress: Progress;
}

/** One result, for the table and the JSON line. */
export interface Metric {
  readonly name: string;
  readonly value: number;
  readonly meaning: string;
  readonly goal?: Goal;
}

/** Some numbers under a name, for the chart. */
export interface Series {
  readonly name: string;
  readonly values: readonly number[];
}

/** The results of a run. */
export interface ScenarioResult {
  /** The fluid bound, ms; a video has none. */
  readonly boundMs?: number;
  /** What `completions` are the times of, if not of finishing a download. */
  readonly completed?: string;
  /** An SVG that replaces the usual chart. */
  readonly chart?: string;
  readonly metrics: readonly Metric[];
  /** How long each who finished took, ms, one series a world that was run. */
  readonly completions: readonly Series[];
  /** What the origin or the seeder sent over time, bytes per second, one value each `loadEveryMs`. */
  readonly load: readonly Series[];
  readonly loadEveryMs: number;
  readonly steps: number;
  /** Wall time within the engines, ms. */
  readonly stepMs: number;
}

/** One file of test/simulator/scenarios. */
export interface Scenario {
  readonly name: string;
  /** One line for the list. */
  readonly about: string;
  /** How many peers it is meant for. */
  readonly peers: number;
  run(run: ScenarioRun): ScenarioResult | Promise<ScenarioResult>;
}
