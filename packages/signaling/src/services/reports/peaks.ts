import { CountMap } from "../../maps.ts";
import type { Selection } from "../../monitoring/status.ts";
import { firstStep, PERIOD_NAMES, type Period, stepAt } from "./history.ts";
import { keyOf, type Place } from "./names.ts";

/** The most pages that were open together in each step. Peaks do not add up, so every selection has its own. */
export class Peaks {
  readonly #open = new CountMap();
  readonly #peaks = new Map<string, Record<Period, CountMap<number>>>();

  /** A page opens, changes its row, or closes. */
  move(from: Place | undefined, to: Place | undefined, time: number): void {
    if (from === to) return;
    for (const scope of scopesOf(from)) this.#open.add(scope, -1);
    for (const scope of scopesOf(to)) {
      this.#open.add(scope);
      this.#record(scope, time);
    }
  }

  /** Carries the open pages into the present step, and forgets old steps and all places but these. */
  sweep(places: Iterable<Place>, now: number): void {
    const kept = new Set([...places].flatMap(scopesOf));
    for (const scope of this.#open.keys()) this.#record(scope, now);
    for (const [scope, peaks] of this.#peaks) {
      if (!kept.has(scope)) this.#peaks.delete(scope);
      for (const period of PERIOD_NAMES)
        for (const at of peaks[period].keys()) if (at < firstStep(period, now)) peaks[period].delete(at);
    }
  }

  read({ period, site, title }: Selection): [at: number, viewers: number][] {
    return [...(this.#peaks.get(scopeOf(site, title))?.[period] ?? [])];
  }

  #record(scope: string, time: number): void {
    const create = () => ({ hour: new CountMap<number>(), day: new CountMap<number>() });
    const peaks = this.#peaks.getOrInsertComputed(scope, create);
    for (const period of PERIOD_NAMES) {
      const at = stepAt(period, time);
      peaks[period].set(at, Math.max(peaks[period].of(at), this.#open.of(scope)));
    }
  }
}

function scopeOf(site?: string, title?: string): string {
  if (site === undefined) return "all sites";
  return title === undefined ? site : keyOf({ site, title });
}

function scopesOf(place: Place | undefined): string[] {
  return place ? [scopeOf(), scopeOf(place.site), scopeOf(place.site, place.title)] : [];
}
