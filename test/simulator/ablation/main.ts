import { parseArgs } from "node:util";
import { integer } from "../tool/arguments.ts";
import { type AblationOptions, ablation } from "./ablation.ts";
import { RULES, rulesNamed } from "./rules.ts";
import { TRIALS, type TrialName } from "./trials.ts";

const USAGE =
  "npm run sim -- ablation [--without RULES] [--together] [--trials NAMES] [--seeds N] [--scale N]";

for (const line of ablation(readOptions())) console.log(line);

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
