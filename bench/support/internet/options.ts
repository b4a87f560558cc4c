import { parseArgs } from "node:util";
import { readTraces, type Trace } from "../../../test/simulator/audience/traces.ts";
import { oneOf, positiveInteger, positiveIntegers, someOf } from "../arguments.ts";
import { BROWSERS } from "../browsers.ts";
import { type NetworkProfile, PROFILE_NAMES, PROFILES, type ProfileName } from "./profiles.ts";
import { RETURN_SIZES, type ReturnCell } from "./return-cells.ts";

const SCENARIOS = [
  "page",
  "first-visit",
  "vod",
  "live",
  "low-latency",
  "office",
  "channel",
  "weak",
  "evening",
  "full-origin",
  "traces",
  "abandon",
  "visitor",
] as const;
export type Scenario = (typeof SCENARIOS)[number];
const CDNS = ["other", "same"] as const;
/** Whether video and the files of `first-visit` are on another host than the page. */
export type Cdn = (typeof CDNS)[number];

export interface Frame {
  readonly width: number;
  readonly height: number;
}

export interface InternetOptions {
  readonly scenarios: readonly Scenario[];
  readonly profileName: ProfileName;
  readonly world: NetworkProfile;
  readonly cdn: Cdn;
  readonly runs: number;
  /** What `returning` measures. */
  readonly returnCells: readonly ReturnCell[];
  /** The size of the video in `weak`. */
  readonly frame: Frame;
  /** The CPU throttling rate of the TV in `weak`. */
  readonly throttle: number;
  /** The rounds to run, by their names in the results; undefined: all. */
  readonly only: readonly string[] | undefined;
  /** Whether video is also played without Rivulet. */
  readonly withPlain: boolean;
  /** Whether it is also played without a manifest, by the manifest service. */
  readonly withService: boolean;
  /** Whether it is also played with P2P Media Loader. */
  readonly withP2pml: boolean;
  /** How long `evening`, `full-origin`, `traces`, `abandon` and the TV of `weak` last; undefined: each as long as by default. */
  readonly durationMs: number | undefined;
  readonly segmentSeconds: number;
  /** A factor for the bit rates and uplinks of `evening`. */
  readonly scale: number;
  /** The downlinks of `traces`. */
  readonly traces: readonly Trace[];
}

export const USAGE = `npm run bench -- internet [SCENARIO,…] [OPTIONS]: ${SCENARIOS.join(", ")} (page,vod). Linux, as root.
Options:
  --world NAME    network profile: ${PROFILE_NAMES.join(", ")} (city)
  --runs N        rounds of each scenario (3)
  --only NAME,…   run only the rounds of these names, such as officeSeeder
  --cdn NAME      the host of video and of first-visit's files: other, or the same as the page's (other)
  --sizes SIZE,…  returning: the sizes of the file (${RETURN_SIZES.join()})
  --browser NAME,…
                  returning: the visitors' browsers (${BROWSERS.join()})
  --frame WxH     weak: the size of the video on one core (1920x1080)
  --throttle N    weak: the CPU throttling rate of the TV's main thread (6)
  --plain         vod and live: also play without Rivulet
  --service       vod, live and office: also play with the manifest service, and no manifest
  --p2pml         vod and live: also play with P2P Media Loader
  --seconds S     the duration of evening and traces (120), full-origin (80) and weak's tv (300); a viewer's stay in abandon (30)
  --segment S     evening, full-origin and traces: the duration of a segment (4)
  --scale FACTOR  evening: multiplies all bit rates and uplinks, by at most 1 (1)
  --traces FILE   traces: a JSON list of downlinks, each a list of kbit/s for each second
  --pick N,…      traces: those of the file to use, counted from 1 (1,2,3)
These override the profile:
  --rtt MS        round-trip time between two homes
  --down MBIT     a home's downlink
  --up MBIT       its uplink
  --loss PERCENT  packet loss in each direction between homes; half as much to the origin
  --queue MS      length of a link's queue`;

export function internetOptions(args: readonly string[]): InternetOptions {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      world: { type: "string", default: "city" },
      runs: { type: "string", default: "3" },
      only: { type: "string" },
      cdn: { type: "string", default: "other" },
      sizes: { type: "string" },
      browser: { type: "string" },
      frame: { type: "string", default: "1920x1080" },
      throttle: { type: "string", default: "6" },
      plain: { type: "boolean", default: false },
      service: { type: "boolean", default: false },
      p2pml: { type: "boolean", default: false },
      seconds: { type: "string" },
      segment: { type: "string", default: "4" },
      scale: { type: "string", default: "1" },
      traces: { type: "string" },
      pick: { type: "string", default: "1,2,3" },
      rtt: { type: "string" },
      down: { type: "string" },
      up: { type: "string" },
      loss: { type: "string" },
      queue: { type: "string" },
    },
  });
  const profileName = oneOf(values.world, PROFILE_NAMES);
  const { rtt, down, up, loss, queue } = values;
  const scenarios = someOf(positionals.join(",") || "page,vod", SCENARIOS);
  return {
    scenarios,
    profileName,
    world: {
      ...PROFILES[profileName],
      ...(rtt !== undefined && { peerRttMs: positiveInteger(rtt) }),
      ...(down !== undefined && { downMbit: positiveInteger(down) }),
      ...(up !== undefined && { upMbit: positiveInteger(up) }),
      ...(loss !== undefined && { lossPercent: percentage(loss) }),
      ...(queue !== undefined && { queueMs: positiveInteger(queue) }),
    },
    cdn: oneOf(values.cdn, CDNS),
    runs: positiveInteger(values.runs),
    returnCells: someOf(values.browser, BROWSERS).flatMap((browser) =>
      someOf(values.sizes, RETURN_SIZES).map((size) => ({ browser, size })),
    ),
    frame: frameOf(values.frame),
    throttle: positiveInteger(values.throttle),
    only: values.only?.split(","),
    withPlain: values.plain,
    withService: values.service,
    withP2pml: values.p2pml,
    durationMs: values.seconds === undefined ? undefined : positiveInteger(values.seconds) * 1000,
    segmentSeconds: positiveInteger(values.segment),
    scale: factor(values.scale),
    traces: scenarios.includes("traces") ? pickedTraces(values.traces, values.pick) : [],
  };
}

function pickedTraces(file: string | undefined, pick: string): Trace[] {
  if (file === undefined) throw new Error("The scenario traces needs --traces FILE.");
  const all = readTraces(file);
  return positiveIntegers(pick).map((number) => {
    const trace = all[number - 1];
    if (!trace) throw new Error(`--pick names trace ${number}, but ${file} has only ${all.length}.`);
    return trace;
  });
}

function frameOf(text: string): Frame {
  const [, width, height] = /^([1-9]\d*[02468])x([1-9]\d*[02468])$/.exec(text) ?? [];
  if (width && height) return { width: Number(width), height: Number(height) };
  throw new Error(`"${text}" is no even width and height, such as 1920x1080.`);
}

function factor(text: string): number {
  if (Number(text) >= 0.1 && Number(text) <= 1) return Number(text);
  throw new Error(`"${text}" is no factor from 0.1 to 1, such as 0.375.`);
}

function percentage(text: string): number {
  if (/^\d{1,2}(\.\d+)?$/.test(text)) return Number(text);
  throw new Error(`"${text}" is no percentage below 100, such as 0.5.`);
}
