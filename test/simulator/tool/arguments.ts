import { parseArgs } from "node:util";
import { rulesNamed } from "../ablation/rules.ts";
import type { EventSettings } from "../audience/event-world.ts";
import { readTraces, TRACE_KINDS } from "../audience/traces.ts";
import { PAIRS_BY_NAT } from "../audience/worlds.ts";
import type { Scenario } from "./scenario.ts";

/** The parsed command line. */
export interface Arguments {
  readonly scenario: Scenario;
  readonly seed: number;
  readonly peers: number;
  readonly pairs: number | undefined;
  readonly settings: EventSettings;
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
        homes: { type: "string" },
        hashes: { type: "string" },
        scripts: { type: "string" },
        up: { type: "string" },
        origin: { type: "string" },
        seconds: { type: "string" },
        kbit: { type: "string" },
        segment: { type: "string" },
        minutes: { type: "string" },
        fades: { type: "string" },
        traces: { type: "string" },
        links: { type: "string" },
        video: { type: "string" },
        watched: { type: "string" },
        quota: { type: "string" },
        returning: { type: "string" },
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
    const amount = (option: "up" | "origin" | "seconds" | "segment" | "minutes" | "quota") =>
      values[option] === undefined ? undefined : integer(option, values[option], 1);
    const settings = {
      homes: oneOf("homes", values.homes, ["city", "continent", "far", "mixed"]),
      hashes: oneOf("hashes", values.hashes, ["service", "manifest"]),
      scripts: oneOf("scripts", values.scripts, ["cdn", "origin"]),
      fades: oneOf("fades", values.fades, ["on", "off"]),
      traces: values.traces === undefined ? undefined : readTraces(values.traces),
      links: oneOf("links", values.links, TRACE_KINDS),
      video: oneOf("video", values.video, ["live", "vod"]),
      watched: oneOf("watched", values.watched, ["on", "off"]),
      quotaMib: amount("quota"),
      returningPercent:
        values.returning === undefined ? undefined : integer("returning", values.returning, 0),
      upMbit: amount("up"),
      originMbit: amount("origin"),
      seconds: amount("seconds"),
      segmentSeconds: amount("segment"),
      titleMinutes: amount("minutes"),
      kbit: values.kbit === undefined ? undefined : ladder(values.kbit),
    };
    return { scenario, seed, peers, pairs, settings, without, folder: values.out ?? "sim-results" };
  } catch (error) {
    return { problem: error instanceof Error ? error.message : `${error}` };
  }
}

function ladder(text: string): number[] {
  const kbit = text.split(",").map(Number);
  if (kbit.every((one) => Number.isSafeInteger(one) && one > 0))
    return [...new Set(kbit)].sort((a, b) => a - b);
  throw new Error(`--kbit must be the renditions' bit rates, such as 800,2500,5000, not ${text}.`);
}

function oneOf<Word extends string>(
  option: string,
  text: string | undefined,
  words: readonly Word[],
): Word | undefined {
  const word = words.find((one) => one === text);
  if (word === text) return word;
  throw new Error(`--${option} must be one of ${words.join(", ")}, not ${text}.`);
}

export function integer(option: string, text: string, min: number): number {
  const value = Number(text);
  if (Number.isSafeInteger(value) && value >= min) return value;
  throw new Error(`--${option} must be an integer of at least ${min}, not ${text}.`);
}
