import { scramble } from "../../../base/rendezvous.ts";
import { minute, second } from "../../../base/time.ts";

/** After this time the manifest is loaded, whatever neighbours and caches say. */
export const GIVE_UP_MS = second;
/** Neighbours get half of the time that the player can wait, up to this. */
export const MOST_PATIENCE_MS = 0.6 * second;
const LEAST_REST_MS = 10 * second;
const MOST_REST_MS = 5 * minute;
/** A failure is made up for by four segments that links listed. */
const FORGIVEN = 1 / 4;
const MOST_FAILURES = 8;
const MOST_NEEDS = 64;
const MOST_HOLD_MS = 200;

export interface Need {
  readonly until: number;
  readonly giveUpAt: number;
  readonly patienceMs: number;
  readonly impatientAt: number;
  readonly isDoubt: boolean;
}

/** The segments that the player waits for, and whether the chain has been worth that wait. */
export class Needs {
  readonly #needs = new Map<number, Need>();
  #failures = 0;
  #restUntil = 0;
  #hasGivenUp = false;

  get size(): number {
    return this.#needs.size;
  }

  /** Of all needs; `Infinity` without any. */
  least(field: "giveUpAt" | "patienceMs" | "impatientAt"): number {
    return Math.min(...Array.from(this.#needs.values(), (need) => need[field]));
  }

  /** False when the need is left to the manifest. */
  add(
    id: number,
    { until, isDoubt }: { readonly until: number; readonly isDoubt: boolean },
    now: number,
  ): boolean {
    if (now < this.#restUntil || this.size === MOST_NEEDS) return false;
    // A player that cannot wait has gone to the origin already; the link is for its next segment.
    const patienceMs = until > now ? Math.min(MOST_PATIENCE_MS, (until - now) / 2) : MOST_PATIENCE_MS;
    this.#needs.set(id, {
      until,
      giveUpAt: now + GIVE_UP_MS,
      patienceMs,
      impatientAt: now + patienceMs,
      isDoubt,
    });
    return true;
  }

  /**
   * A link reaches all who wait at once, and each would fetch the segment before hearing that another does. So they go
   * on at different times, drawn from `seed`, within a quarter of what they can still wait.
   */
  holdMs(id: number, seed: number, now: number): number {
    const leftMs = Math.max(0, (this.#needs.get(id)?.until ?? now) - now);
    return (Math.min(MOST_HOLD_MS, leftMs / 4) * scramble(seed)) / 2 ** 32;
  }

  listed(id: number): void {
    if (this.#needs.delete(id)) this.#failures = Math.max(0, this.#failures - FORGIVEN);
  }

  /** Removes the chosen needs, and returns them. */
  giveUp(isChosen: (need: Need) => boolean): number[] {
    const ids = [...this.#needs].filter(([, need]) => isChosen(need)).map(([id]) => id);
    for (const id of ids) this.#needs.delete(id);
    this.#hasGivenUp ||= ids.length > 0;
    return ids;
  }

  /** When manifests keep having what links did not bring, nobody waits for links, for longer each time. */
  manifestCame(isAhead: boolean, now: number): void {
    if (this.#hasGivenUp && isAhead) {
      // Once is what a sleep costs.
      if (this.#failures > 0)
        this.#restUntil = now + Math.min(MOST_REST_MS, LEAST_REST_MS * 2 ** (this.#failures - 1));
      this.#failures = Math.min(MOST_FAILURES, this.#failures + 1);
    }
    this.#hasGivenUp = false;
  }
}
