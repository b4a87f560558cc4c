// Tests use fixed seeds, so that a run fails only after a change. `npm run soak` finds every test that imports this file,
// and repeats it with a new `RIVULET_SEED`.
import { isFull } from "./full.ts";

const given = process.env.RIVULET_SEED;
if (given && !/^\d+$/.test(given)) throw new Error(`RIVULET_SEED is "${given}". Set it to one integer.`);

/** For a generator that makes all its cases from one seed. */
export const SEED = given ? Number(given) : 1;

export interface SeedOptions {
  /** Seeds that have found a fault. They run with `--full`. */
  readonly pinned?: readonly number[];
  /** The number of other seeds, without and with `--full`. */
  readonly quick?: number;
  readonly full?: number;
}

/** For a generator that makes one case from each seed. They count up from `SEED`. */
export function seedsOf({ pinned = [], quick = 1, full = 5 }: SeedOptions = {}): number[] {
  const others = Array.from({ length: isFull ? full : quick }, (_, index) => SEED + index);
  return isFull && !given ? [...new Set([...pinned, ...others])] : others;
}
