import { second } from "../../base/time.ts";
import { sleep } from "../../platform/timers.ts";

/** A desktop parses so many numbers in about 5 ms. A TV that needs longer than this cannot receive a segment from peers in time. */
const NUMBERS = 40_000;
const MAX_PARSE_MS = 28;
/** Runs vary by half, so the verdict is that of two out of three. */
const AGREEING = 2;
/** A player keeps the main thread busy while it starts. */
const APART_MS = 2 * second;

/** Whether a TV is fast enough to gain from an engine, which would run on its main thread beside the player. */
export async function isFastEnough(): Promise<boolean> {
  const runs = { fast: 0, slow: 0 };
  while (Math.max(runs.fast, runs.slow) < AGREEING) {
    await sleep(APART_MS);
    const startedAt = performance.now();
    // Native code: a loop would time the JIT compiler.
    JSON.parse(`[${"0.5,".repeat(NUMBERS)}0]`);
    runs[performance.now() - startedAt > MAX_PARSE_MS ? "slow" : "fast"]++;
  }
  return runs.fast === AGREEING;
}
