// Pages and video between homes behind NAT, with latency, asymmetric bandwidth, queues and packet loss (Linux, as root).
import { readArguments, someOf } from "./support/arguments.ts";
import { watchCpu } from "./support/cpu-watch.ts";
import { audienceRound } from "./support/internet/audience-round.ts";
import { evening, fullOrigin, traced } from "./support/internet/audiences.ts";
import { bundleRound } from "./support/internet/bundle-rounds.ts";
import { channelRound } from "./support/internet/channel-round.ts";
import { filmRound, filmStartRound } from "./support/internet/film-rounds.ts";
import { lowLatencyRound } from "./support/internet/low-latency-round.ts";
import { PRIVATE_FILES } from "./support/internet/network.ts";
import { officeRound } from "./support/internet/office-round.ts";
import { internetOptions, type Scenario, USAGE } from "./support/internet/options.ts";
import { pageRound } from "./support/internet/page-round.ts";
import { unmetRequirement } from "./support/internet/requirements.ts";
import { returnRound } from "./support/internet/return-round.ts";
import { InternetStage, type Measurements } from "./support/internet/stage.ts";
import { tvRound } from "./support/internet/tv-round.ts";
import { abandonRound, liveRound, vodRound } from "./support/internet/video-rounds.ts";
import {
  DESKTOP,
  longVideoRound,
  PHONE,
  playbackRound,
  startRound,
} from "./support/internet/visitor-cost-rounds.ts";
import { weakRound } from "./support/internet/weak-round.ts";
import { enterNamespaces } from "./support/namespaces.ts";
import { medianAndRange, metric, printTable, rounded } from "./support/results.ts";

type Round = (stage: InternetStage) => Promise<Measurements>;

const options = readArguments(() => internetOptions(process.argv.slice(2)), USAGE);
const { scenarios, profileName, world, cdn, runs, frame, throttle, only, durationMs } = options;
const { withPlain, withService, withP2pml } = options;

/** What a scenario runs, by its name in the results. */
const ROUNDS: Readonly<Record<Scenario, Readonly<Record<string, Round>>>> = {
  page: { page: pageRound },
  "first-visit": {
    bundle: (stage) => bundleRound(stage),
    patientBundle: (stage) => bundleRound(stage, { settings: ["patience-ms=20000"] }),
    slowBundle: (stage) => bundleRound(stage, { settings: ["min-bytes-per-second=2000000"] }),
    busyBundle: (stage) => bundleRound(stage, { isBusy: true }),
    brotliBundle: (stage) => bundleRound(stage, { isCompressed: true }),
    returning: (stage) => returnRound(stage, options.returnCells),
    filmStart: filmStartRound,
    film: filmRound,
  },
  vod: {
    vod: (stage) => vodRound(stage, "rivulet"),
    ...(withService && {
      serviceVod: (stage) => vodRound(stage, "service"),
      mappedVod: (stage) => vodRound(stage, "mapped"),
    }),
    ...(withP2pml && { p2pmlVod: (stage) => vodRound(stage, "p2pml") }),
    ...(withPlain && { plainVod: (stage) => vodRound(stage, "plain") }),
  },
  live: {
    live: (stage) => liveRound(stage, "rivulet"),
    ...(withService && {
      serviceLive: (stage) => liveRound(stage, "service"),
      mappedLive: (stage) => liveRound(stage, "mapped"),
    }),
    ...(withP2pml && { p2pmlLive: (stage) => liveRound(stage, "p2pml") }),
    ...(withPlain && { plainLive: (stage) => liveRound(stage, "plain") }),
  },
  "low-latency": {
    lowLatency: (stage) => lowLatencyRound(stage, "rivulet"),
    eagerLowLatency: (stage) => lowLatencyRound(stage, "rivulet", { isEager: true }),
    mappedLowLatency: (stage) => lowLatencyRound(stage, "mapped"),
    plainLowLatency: (stage) => lowLatencyRound(stage, "plain"),
  },
  office: {
    office: (stage) => officeRound(stage, { multicast: true, seeder: false }),
    officeNoMulticast: (stage) => officeRound(stage, { multicast: false, seeder: false }),
    officeSeeder: (stage) => officeRound(stage, { multicast: false, seeder: true }),
    ...(withService && {
      serviceOfficeSeeder: (stage) =>
        officeRound(stage, { multicast: false, seeder: true, player: "service" }),
    }),
  },
  channel: { channel: channelRound },
  weak: {
    tv: (stage) => tvRound(stage, "mapped", throttle, durationMs),
    plainTv: (stage) => tvRound(stage, "plain", throttle, durationMs),
    weak: (stage) => weakRound(stage, "mapped", frame),
    plainWeak: (stage) => weakRound(stage, "plain", frame),
  },
  evening: {
    evening: (stage) => audienceRound(stage, "mapped", evening(options)),
    p2pmlEvening: (stage) => audienceRound(stage, "p2pml", evening(options)),
    plainEvening: (stage) => audienceRound(stage, "plain", evening(options)),
  },
  "full-origin": {
    fullOrigin: (stage) => audienceRound(stage, "mapped", fullOrigin(options)),
    p2pmlFullOrigin: (stage) => audienceRound(stage, "p2pml", fullOrigin(options)),
    plainFullOrigin: (stage) => audienceRound(stage, "plain", fullOrigin(options)),
  },
  traces: {
    traces: (stage) => audienceRound(stage, "mapped", traced(options)),
    p2pmlTraces: (stage) => audienceRound(stage, "p2pml", traced(options)),
    plainTraces: (stage) => audienceRound(stage, "plain", traced(options)),
    videojsTraces: (stage) => audienceRound(stage, "mapped", traced(options), "videojs"),
    plainVideojsTraces: (stage) => audienceRound(stage, "plain", traced(options), "videojs"),
  },
  abandon: {
    abandon: (stage) => abandonRound(stage, "mapped", durationMs),
    plainAbandon: (stage) => abandonRound(stage, "plain", durationMs),
  },
  visitor: {
    desktopStart: (stage) => startRound(stage, DESKTOP),
    phoneStart: (stage) => startRound(stage, PHONE),
    playback: playbackRound,
    longVideo: longVideoRound,
  },
};

const names = scenarios.flatMap((scenario) => Object.keys(ROUNDS[scenario]));
readArguments(() => only && someOf(only.join(), names), USAGE);

const unmet = unmetRequirement();
if (unmet !== undefined) {
  console.error(unmet);
  process.exit(1);
}
await enterNamespaces(PRIVATE_FILES);

const stage = await InternetStage.open(world, cdn);
const rounds = new Map<string, readonly Measurements[]>();
for (const scenario of scenarios)
  for (let run = 1; run <= runs; run++)
    for (const [name, round] of Object.entries(ROUNDS[scenario])) {
      if (only && !only.includes(name)) continue;
      const cpuUse = watchCpu();
      const own = await round(stage);
      // A round may report the load of its measured part instead.
      const measured = { ...cpuUse(), ...own };
      rounds.set(name, [...(rounds.get(name) ?? []), measured]);
      const shown = Object.entries(measured).map(([field, value]) => `${field} ${rounded(value)}`);
      console.log(`${name}, round ${run}: ${shown.join(", ")}`);
    }

const results = Object.fromEntries([...rounds].map(([name, measured]) => [name, summarize(name, measured)]));
const lastLine = JSON.stringify({
  world: { name: profileName, ...world },
  cdn,
  runs,
  ...results,
  worstLatenessMs: stage.network.worstLatenessMs,
});
// Browsers and servers exit with this process.
process.stdout.write(`${lastLine}\n`, () => process.exit(0));

/** Prints a table, and returns the same results for the JSON line. */
function summarize(name: string, measured: readonly Measurements[]): Record<string, unknown> {
  const fields = [...new Set(measured.flatMap(Object.keys))];
  const valuesOf = (field: string): number[] => measured.flatMap((round) => round[field] ?? []);
  printTable(
    [name, "median (range)"],
    fields.map((field) => [
      field,
      medianAndRange(valuesOf(field), /Ms\d?$|[kK]bit$|^stalls$|^viewers$/.test(field) ? 0 : 2),
    ]),
  );
  return Object.assign({}, ...fields.map((field) => metric(field, valuesOf(field))));
}
