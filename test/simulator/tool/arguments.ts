import { parseArgs } from "node:util";
import { rulesNamed } from "../ablation/rules.ts";
import { PAIRS_BY_NAT } from "../audience/worlds.ts";
import type { Scenario } from "./scenario.ts";

/** The parsed command line. */
export interface Arguments {
  readonly scenario: Scenario;
  readonly seed: number;
  readonly peers: number;
  readonly pairs: number | undefined;
  /** The rules to switch off. */
  readonly without: readonly string[];
  /** Where the chart goes. */
  readonly folder: string;
}

/** Parses the command line. `problem` says what is wrong with it, and is empty if no scenario was given. */
export function readArguments(
  args: readonly string[],
  scenarios: readonly Scenario[],
): Arguments | { readonly problem: string } {
  try {
    const { values, positionals } = parseArgs({
      args: [...args],
      allowPositionals: true,
      options: {
        seed: { type: "string" },
        peers: { type: "string" },
        pairs: { type: "string" },
        without: { type: "string" },
        out: { type: "string" },
      },
    });
    const [name, ...rest] = positionals;
    if (name === undefined) return { problem: "" };
    const scenario = scenarios.find((one) => one.name === name);
    if (!scenario) return { problem: `Unknown scenario ${name}.` };
    if (rest.length > 0)
      return { problem: `Unexpected arguments: ${rest.join(" ")}. Run one scenario at a time.` };
    const seed = integer("seed", values.seed ?? "1", 0);
    const peers = integer("peers", values.peers ?? `${scenario.peers}`, 2);
    const pairs = values.pairs === undefined ? undefined : integer("pairs", values.pairs, 0) / 100;
    if (pairs !== undefined && pairs > PAIRS_BY_NAT)
      return { problem: `--pairs must be at most ${100 * PAIRS_BY_NAT}: the NATs let no more connect.` };
    const without = values.without === undefined ? [] : rulesNamed(values.without).map((rule) => rule.name);
    return { scenario, seed, peers, pairs, without, folder: values.out ?? "sim-results" };
  } catch (error) {
    return { problem: error instanceof Error ? error.message : `${error}` };
  }
}

export function integer(option: string, text: string, min: number): number {
  const value = Number(text);
  if (Number.isSafeInteger(value) && value >= min) return value;
  throw new Error(`--${option} must be an integer of at least ${min}, not ${text}.`);
}
