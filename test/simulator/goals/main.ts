import { once } from "node:events";
import { availableParallelism } from "node:os";
import { parentPort, Worker, workerData } from "node:worker_threads";
import { RESOURCE_LIMITS } from "../audience/jobs.ts";
import type { Metric } from "../tool/scenario.ts";
import { GOAL_WORLDS } from "./all.ts";
import { checkGoals } from "./check.ts";

if (parentPort) {
  const world = GOAL_WORLDS.find(({ name }) => name === workerData);
  parentPort.postMessage(await world?.run());
} else {
  process.exitCode = await checkGoals(process.argv.slice(3), {
    worlds: GOAL_WORLDS.map((world) => ({ ...world, run: () => runInThread(world.name) })),
    lanes: availableParallelism(),
    print: console.log,
  });
}

/** The thread runs this bundle too. */
async function runInThread(name: string): Promise<Metric[]> {
  const worker = new Worker(process.argv[1] as string, { workerData: name, resourceLimits: RESOURCE_LIMITS });
  const [metrics] = await once(worker, "message");
  return metrics;
}
