import { once } from "node:events";
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { parentPort, Worker } from "node:worker_threads";
import { RESOURCE_LIMITS } from "../audience/jobs.ts";
import { integer } from "../tool/arguments.ts";
import { type AblationOptions, ablation, type Job, type Outcome } from "./ablation.ts";
import { RULES, rulesNamed } from "./rules.ts";
import { fired, switchOff } from "./switches.ts";
import { TRIALS, type TrialName } from "./trials.ts";

const USAGE =
  "npm run sim -- ablation [--without RULES] [--together] [--trials NAMES] [--seeds N] [--scale N]";

if (parentPort) {
  parentPort.on("message", (job: Job) => parentPort?.postMessage(run(job)));
} else {
  const options = readOptions();
  // Each thread runs this bundle too.
  const threads = Array.from(
    { length: Math.min(availableParallelism(), options.together ? 1 : options.rules.length) },
    () => new Worker(process.argv[1] as string, { resourceLimits: RESOURCE_LIMITS }),
  );
  const lanes = threads.map((thread) => (job: Job) => runInThread(thread, job));
  process.exitCode = await ablation(options, lanes, console.log);
  await Promise.all(threads.map((thread) => thread.terminate()));
}

function run({ trial, seed, scale, off }: Job): Outcome {
  switchOff(off);
  return { costs: TRIALS[trial](seed, scale), fired };
}

async function runInThread(thread: Worker, job: Job): Promise<Outcome> {
  thread.postMessage(job);
  const [outcome] = await once(thread, "message");
  return outcome;
}

function readOptions(): AblationOptions {
  try {
    const { values } = parseArgs({
      args: process.argv.slice(3),
      options: {
        without: { type: "string" },
        together: { type: "boolean" },
        trials: { type: "string" },
        seeds: { type: "string" },
        scale: { type: "string" },
      },
    });
    return {
      rules: values.without === undefined ? RULES : rulesNamed(values.without),
      together: values.together ?? false,
      trials: values.trials?.split(",").map(trialNamed),
      seeds: integer("seeds", values.seeds ?? "5", 2),
      scale: integer("scale", values.scale ?? "1", 1),
    };
  } catch (error) {
    console.error(`${(error as Error).message}\n${USAGE}`);
    process.exit(2);
  }
}

function trialNamed(name: string): TrialName {
  if (Object.hasOwn(TRIALS, name)) return name as TrialName;
  throw new Error(`Unknown trial ${name}. There are: ${Object.keys(TRIALS).join(", ")}.`);
}
