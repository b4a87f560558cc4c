import { minute } from "@rivulet/sdk/protocol";
import type { Selection } from "../../monitoring/status.ts";
import { addTo, emptyTally, type Tally } from "./tally.ts";

export type Period = Selection["period"];

export const HOUR_MS = 60 * minute;
export const DAY_MS = 24 * HOUR_MS;
export const PERIODS: Readonly<Record<Period, { readonly lengthMs: number; readonly stepMs: number }>> = {
  hour: { lengthMs: HOUR_MS, stepMs: minute },
  day: { lengthMs: DAY_MS, stepMs: 30 * minute },
};
export const PERIOD_NAMES: readonly Period[] = ["hour", "day"];

/** The start of the step that has this time. Steps are aligned to 1970, so those of all processes match. */
export function stepAt(period: Period, time: number): number {
  return time - (time % PERIODS[period].stepMs);
}

/** The start of a period's oldest step. Its newest is the one in progress. */
export function firstStep(period: Period, now: number): number {
  return stepAt(period, now) - PERIODS[period].lengthMs + PERIODS[period].stepMs;
}

export type Steps = readonly (readonly [at: number, tally: Tally])[];

/** The tallies of the last hour and the last day. Only steps in which something happened take memory. */
export class History {
  readonly #steps: Record<Period, Map<number, Tally>> = { hour: new Map(), day: new Map() };

  add(tally: Tally, time: number): void {
    for (const period of PERIOD_NAMES) addStep(this.#steps[period], stepAt(period, time), tally);
  }

  merge(other: Readonly<Record<Period, Steps>>): void {
    for (const period of PERIOD_NAMES)
      for (const [at, tally] of other[period]) addStep(this.#steps[period], at, tally);
  }

  read(now: number): Record<Period, Steps> {
    this.expire(now);
    return { hour: [...this.#steps.hour], day: [...this.#steps.day] };
  }

  /** Also drops what lies far ahead, after the clock was set back. */
  expire(now: number): void {
    for (const period of PERIOD_NAMES) {
      const [first, last] = [firstStep(period, now), now + PERIODS[period].stepMs];
      const steps = this.#steps[period];
      for (const at of steps.keys()) if (at < first || at > last) steps.delete(at);
    }
  }

  get isEmpty(): boolean {
    return this.#steps.day.size === 0;
  }
}

export function addStep(steps: Map<number, Tally>, at: number, tally: Tally): void {
  addTo(steps.getOrInsertComputed(at, emptyTally), tally);
}
