import type { Engine } from "../../test/support/video/engines.ts";
import { hasFrame } from "../../test/support/video/viewer.ts";
import type { BenchOptions } from "./bench-options.ts";
import { openMedia } from "./media-library.ts";
import { video } from "./media-recipes.ts";
import { printRound } from "./print-round.ts";
import { fieldName, mean, medianAndRange, metric, printTable, sum } from "./results.ts";
import { copies, type Round, swarmRound } from "./swarm-round.ts";
import { type VideoSite, videoSite } from "./video-site.ts";
import { HOME_LINK, openVideoStage, type VideoStage } from "./video-stage.ts";

/** Between two arrivals, ms. */
const ARRIVALS = { simultaneous: 0, staggered: 5000 } as const;

type Arrival = keyof typeof ARRIVALS;

interface Measured {
  readonly engine: Engine;
  readonly viewers: number;
  readonly arrival: Arrival;
  readonly copies: number;
  readonly round: Round;
}

/** How many copies of each segment leave the origin when several viewers watch the same video. */
export async function copiesCase(options: BenchOptions): Promise<Record<string, unknown>> {
  const { container, segments, playlist } = options;
  const site = await videoSite({ media: await openMedia(video(container)), segments, playlist });
  const stage = await openVideoStage({ engines: options.engines, files: site.files });
  try {
    const measured = await measure(stage, site, options);
    report(measured);
    const summary = options.viewers.flatMap((viewers) =>
      options.engines.map((engine) => worse(measured, engine, viewers)),
    );
    return Object.assign({ line: HOME_LINK, segments: site.segments.length }, ...summary);
  } finally {
    await stage.close();
  }
}

async function measure(stage: VideoStage, site: VideoSite, options: BenchOptions): Promise<Measured[]> {
  const measured: Measured[] = [];
  // A browser's first video takes seconds longer, whoever plays it.
  for (const engine of options.engines)
    await swarmRound({ stage, video: site, engine, viewers: 2, staggerMs: 0, done: hasFrame });
  for (let run = 0; run < options.runs; run++)
    for (const viewers of options.viewers)
      for (const arrival of options.arrivals)
        for (const engine of options.engines) {
          // Without peers every viewer gets everything from the origin; one run shows that.
          if (engine === "plain" && run > 0) continue;
          const staggerMs = ARRIVALS[arrival];
          const round = await swarmRound({ stage, video: site, engine, viewers, staggerMs });
          const one = { engine, viewers, arrival, copies: copies(round.originBytes, site.segments), round };
          measured.push(one);
          const label = `${engine} ${viewers} ${arrival}`;
          printRound({ label, round, segments: site.segments, verbose: options.verbose });
        }
  return measured;
}

function report(measured: readonly Measured[]): void {
  const groups = new Map<string, Measured[]>();
  for (const one of measured) {
    const key = `${one.viewers} viewers, ${one.arrival}, ${one.engine}`;
    groups.set(key, [...(groups.get(key) ?? []), one]);
  }
  const rows = [...groups].map(([key, list]) => [
    key,
    medianAndRange(list.map((one) => one.copies)),
    sum(list.map(stallsOf)),
    Math.round(mean(list.flatMap(({ round }) => round.reports.map((one) => one.firstFrameMs ?? 0)))),
    sum(list.map(({ round }) => round.hung)),
  ]);
  printTable(["VOD", "copies per segment", "stalls", "first frame, ms", "hung"], rows);
}

function stallsOf({ round }: Measured): number {
  return sum(round.reports.map(({ stalls }) => stalls));
}

/** The arrival pattern with the higher median of copies. */
function worse(measured: readonly Measured[], engine: Engine, viewers: number): Record<string, unknown> {
  const of = (arrival: Arrival) =>
    measured
      .filter((one) => one.engine === engine && one.viewers === viewers && one.arrival === arrival)
      .map((one) => one.copies);
  const name = fieldName(engine, `copiesPerSegment${viewers}`);
  const both = [metric(name, of("simultaneous")), metric(name, of("staggered"))];
  const [worst = {}] = both.sort((a, b) => Number(b[name]) - Number(a[name]));
  return {
    ...worst,
    ...metric(`${name}Simultaneous`, of("simultaneous")),
    ...metric(`${name}Staggered`, of("staggered")),
  };
}
