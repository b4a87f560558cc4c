import { availableParallelism } from "node:os";
import { parentPort, Worker } from "node:worker_threads";
import type { Progress } from "../tool/scenario.ts";
import { measure, type ShowResult } from "./measure.ts";
import { Show } from "./show.ts";
import { type WorldName, worldOf } from "./worlds.ts";

/** Runs one world in this thread. */
export function runWorld(name: WorldName, onShare: (share: number) => void = () => {}): ShowResult {
  const world = worldOf(name);
  return measure(new Show(world), world.span, (now) => onShare(now / world.span.untilMs));
}

/** As `scripts/sim.ts` gives the main thread. */
export const RESOURCE_LIMITS = { maxOldGenerationSizeMb: 8192, maxYoungGenerationSizeMb: 384 };

/** Runs worlds on all cores, in their order. Each thread runs the simulator's own bundle, which calls `serveWorlds`. */
export async function runWorlds<const Names extends readonly WorldName[]>(
  names: Names,
  progress: Progress,
): Promise<{ [At in keyof Names]: ShowResult }> {
  const results: ShowResult[] = [];
  const shares = names.map(() => 0);
  const viewers = names.reduce((sum, name) => sum + name.viewers, 0);
  const run = (name: WorldName, at: number) =>
    new Promise<void>((resolve, reject) => {
      const worker = new Worker(process.argv[1] as string, { resourceLimits: RESOURCE_LIMITS });
      worker.once("error", reject).on("message", (message: number | ShowResult) => {
        if (typeof message !== "number") {
          results[at] = message;
          return resolve();
        }
        shares[at] = (message * name.viewers) / viewers;
        progress(
          shares.reduce((sum, share) => sum + share),
          `${names.length} worlds`,
        );
      });
      worker.postMessage(name);
    });
  const waiting = names.entries();
  const lane = async () => {
    for (const [at, name] of waiting) await run(name, at);
  };
  await Promise.all(Array.from({ length: availableParallelism() }, lane));
  return results as { [At in keyof Names]: ShowResult };
}

export function serveWorlds(): void {
  const port = parentPort;
  port?.once("message", (name: WorldName) =>
    port.postMessage(runWorld(name, (share) => port.postMessage(share))),
  );
}
