// Origin egress of a live stream's segments and manifests, and the viewers' live latency.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Engine } from "../test/support/video/engines.ts";
import { type BenchOptions, benchOptions } from "./support/bench-options.ts";
import { type Arrival, type LiveRound, liveRound } from "./support/live-round.ts";
import { type Media, openMedia } from "./support/media-library.ts";
import { brisk, broadcast, video } from "./support/media-recipes.ts";
import { fieldName, mean, medianAndRange, metric, printTable, sum } from "./support/results.ts";
import { HOME_LINK, openVideoStage, type VideoStage } from "./support/video-stage.ts";

/** The window of the playlist: segments × seconds. */
const WINDOWS = {
  "6x4": { recipe: video, windowSegments: 6, countedSegments: 12 },
  "10x1": { recipe: brisk, windowSegments: 10, countedSegments: 30 },
  "64x4": { recipe: broadcast, windowSegments: 64, countedSegments: 12 },
} as const;

type Window = keyof typeof WINDOWS;
const NAMES: readonly Window[] = ["6x4", "10x1", "64x4"];
const ARRIVALS: readonly Arrival[] = ["together", "spread"];

/** `unchained`: Rivulet without the chain. */
type Variant = Engine | "unchained";

function variantsOf(engines: readonly Engine[]): Variant[] {
  return engines.flatMap((engine): Variant[] => (engine === "rivulet" ? [engine, "unchained"] : [engine]));
}

interface Measured {
  readonly engine: Variant;
  readonly window: Window;
  readonly arrival: Arrival;
  readonly round: LiveRound;
}

async function main(): Promise<void> {
  const options = benchOptions({ viewers: [3], cases: NAMES });
  const {
    runs,
    container,
    engines,
    viewers: [viewers = 3],
  } = options;
  const windows = NAMES.filter((name) => options.cases.includes(name));
  const root = await mkdtemp(join(tmpdir(), "rivulet-live-"));
  const measured: Measured[] = [];
  try {
    const stage = await openVideoStage({ engines, root });
    try {
      for (const window of windows) await measure({ stage, root, options, window, measured });
    } finally {
      await stage.close();
    }
  } finally {
    await rm(root, { recursive: true, force: true });
  }
  const groups = windows.flatMap((window) =>
    variantsOf(engines).flatMap((engine) =>
      ARRIVALS.map((arrival) => groupOf(measured, { window, engine, arrival })),
    ),
  );
  printTable(
    [
      "Live",
      "copies per segment",
      "manifests, kB",
      "joining, kB",
      "latency, s",
      "target, s",
      "stalls",
      "hung",
    ],
    groups.map(({ window, engine, arrival, rounds }) => [
      `${window}, ${viewers} viewers, ${arrival}, ${engine}`,
      medianAndRange(rounds.map(({ copies }) => copies)),
      medianAndRange(rounds.map(({ listingBytes }) => listingBytes / 1000)),
      medianAndRange(rounds.map(({ joiningBytes }) => joiningBytes / 1000)),
      medianAndRange(rounds.map((round) => latencyOf(round) / 1000)),
      medianAndRange(
        rounds.map((round) => mean(round.reports.map((one) => (one.targetLatencyMs ?? 0) / 1000))),
      ),
      medianAndRange(rounds.map(stallsOf)),
      sum(rounds.map(({ hung }) => hung)),
    ]),
  );
  const summary = windows.flatMap((window) =>
    variantsOf(engines).map((engine) =>
      summaryOf(groups.filter((group) => group.window === window && group.engine === engine)),
    ),
  );
  console.log(
    JSON.stringify(Object.assign({ bench: "live", runs, viewers, container, line: HOME_LINK }, ...summary)),
  );
}

interface Group extends Omit<Measured, "round"> {
  readonly rounds: readonly LiveRound[];
}

function groupOf(measured: readonly Measured[], { window, engine, arrival }: Omit<Group, "rounds">): Group {
  const rounds = measured
    .filter((one) => one.window === window && one.engine === engine && one.arrival === arrival)
    .map(({ round }) => round);
  return { window, engine, arrival, rounds };
}

/** For one engine and window: copies of the arrival pattern with the higher median; the other results cover both. */
function summaryOf(groups: readonly Group[]): Record<string, unknown> {
  const [first] = groups;
  if (!first) return {};
  const { engine, window } = first;
  const worst = (field: string, of: (round: LiveRound) => number) => {
    const name = fieldName(engine, field + window);
    const each = groups.map(({ rounds }) => metric(name, rounds.map(of)));
    return each.sort((a, b) => Number(b[name]) - Number(a[name]))[0];
  };
  const all = groups.flatMap(({ rounds }) => rounds);
  return {
    ...worst("copiesPerSegment", ({ copies }) => copies),
    ...worst("listingBytes", ({ listingBytes }) => listingBytes),
    ...worst("joiningBytes", ({ joiningBytes }) => joiningBytes),
    ...metric(fieldName(engine, `latencyMs${window}`), all.map(latencyOf)),
    ...metric(fieldName(engine, `stalls${window}`), all.map(stallsOf)),
  };
}

async function measure(given: {
  readonly stage: VideoStage;
  readonly root: string;
  readonly options: BenchOptions;
  readonly window: Window;
  readonly measured: Measured[];
}): Promise<void> {
  const { stage, root, options, window, measured } = given;
  const { recipe, windowSegments, countedSegments } = WINDOWS[window];
  const media: Media = await openMedia(recipe(options.container));
  const [viewers = 3] = options.viewers;
  for (let run = 0; run < options.runs; run++)
    for (const arrival of ARRIVALS)
      for (const engine of variantsOf(options.engines)) {
        // Without peers every viewer gets everything from the origin; one run shows that.
        if (engine === "plain" && run > 0) continue;
        const round = await liveRound({
          stage,
          root,
          media,
          engine: engine === "unchained" ? "rivulet" : engine,
          chain: engine !== "unchained",
          viewers,
          arrival,
          windowSegments,
          countedSegments: options.segments ?? countedSegments,
        });
        measured.push({ engine, window, arrival, round });
        printRound(`${engine} ${window} ${arrival}`, round, options.verbose);
      }
}

function printRound(label: string, round: LiveRound, verbose: boolean): void {
  const behind = round.reports.map(({ latencyMs }) => ((latencyMs ?? 0) / 1000).toFixed(1)).join(" ");
  const listing = `${round.listingBytes.toFixed(0)} B of manifests in ${round.listingRequests.toFixed(1)} requests`;
  const hung = round.hung > 0 ? `, ${round.hung} hung` : "";
  console.log(
    `${label}: ${round.copies.toFixed(2)} copies, ${listing}, ${stallsOf(round)} stalls, behind ${behind} s${hung}`,
  );
  if (!verbose) return;
  console.log(`  by segment: ${round.bySegment.map((copies) => copies.toFixed(1)).join(" ")}`);
  for (const { segments: _, ...report } of round.reports) console.log(`  ${JSON.stringify(report)}`);
  for (const line of new Set(round.console)) console.log(`  console: ${line}`);
}

function latencyOf({ reports }: LiveRound): number {
  return mean(reports.map(({ latencyMs }) => latencyMs ?? 0));
}

function stallsOf({ reports }: LiveRound): number {
  return sum(reports.map(({ stalls }) => stalls));
}

await main();
