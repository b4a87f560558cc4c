// Origin egress when viewers leave early, ÷ that without peers: the cost of unused prefetching.
import { setTimeout as pause } from "node:timers/promises";
import { median } from "../test/support/median.ts";
import type { Engine } from "../test/support/video/engines.ts";
import { benchOptions } from "./support/bench-options.ts";
import { openMedia } from "./support/media-library.ts";
import { video } from "./support/media-recipes.ts";
import { fieldName, medianAndRange, metric, printTable, sum } from "./support/results.ts";
import { type VideoSite, videoSite } from "./support/video-site.ts";
import { HOME_LINK, openVideoStage, type VideoStage } from "./support/video-stage.ts";

/** When viewers leave, seconds after they arrived. */
const STAYS = ["10", "30", "60"];
/** Between two arrivals, ms. */
const STAGGER_MS = 1000;

interface Measured {
  readonly engine: Engine;
  readonly seconds: string;
  readonly bytes: number;
}

async function main(): Promise<void> {
  const options = benchOptions({ viewers: [3], cases: STAYS });
  const {
    runs,
    container,
    playlist,
    segments,
    engines,
    viewers: [viewers = 3],
  } = options;
  const site = await videoSite({ media: await openMedia(video(container)), segments, playlist });
  const stays = STAYS.filter((seconds) => options.cases.includes(seconds));
  const stage = await openVideoStage({ engines, files: site.files });
  const measured: Measured[] = [];
  try {
    for (let run = 0; run < runs; run++)
      for (const seconds of stays)
        for (const engine of engines) {
          const bytes = await leavingRound({ stage, site, engine, viewers, stayMs: Number(seconds) * 1000 });
          measured.push({ engine, seconds, bytes });
          console.log(`${engine}, ${viewers} viewers for ${seconds} s: ${(bytes / 1e6).toFixed(2)} MB`);
        }
  } finally {
    await stage.close();
  }
  const bytesOf = (engine: Engine, seconds: string) =>
    measured.filter((one) => one.engine === engine && one.seconds === seconds).map(({ bytes }) => bytes);
  /** Compared with the same run of plain hls.js. */
  const ratiosOf = (engine: Engine, seconds: string) => {
    const plain = bytesOf("plain", seconds);
    return bytesOf(engine, seconds).flatMap((bytes, run) => (plain[run] ? [bytes / plain[run]] : []));
  };
  printTable(
    ["Leaving early", "MB from the origin", "÷ plain"],
    stays.flatMap((seconds) =>
      engines.map((engine) => [
        `after ${seconds} s, ${engine}`,
        medianAndRange(bytesOf(engine, seconds).map((bytes) => bytes / 1e6)),
        medianAndRange(ratiosOf(engine, seconds)),
      ]),
    ),
  );
  const summary = engines
    .filter((engine) => engine !== "plain")
    .map((engine) => {
      const each = stays.map((seconds) => ({ seconds, ratios: ratiosOf(engine, seconds) }));
      const worst = each.map(({ ratios }) => ratios).sort((a, b) => median(b) - median(a))[0] ?? [];
      return {
        ...metric(fieldName(engine, "originRatio"), worst),
        ...Object.assign(
          {},
          ...each.map(({ seconds, ratios }) => metric(fieldName(engine, `originRatio${seconds}`), ratios)),
        ),
      };
    });
  const plainBytes = stays.map((seconds) => [`plainBytes${seconds}`, median(bytesOf("plain", seconds))]);
  console.log(
    JSON.stringify(
      Object.assign(
        { bench: "abandon", runs, viewers, container, playlist, line: HOME_LINK },
        ...summary,
        Object.fromEntries(plainBytes),
      ),
    ),
  );
}

/** Origin egress for the video, including playlist and manifest. */
async function leavingRound(given: {
  readonly stage: VideoStage;
  readonly site: VideoSite;
  readonly engine: Engine;
  readonly viewers: number;
  readonly stayMs: number;
}): Promise<number> {
  const { stage, site, engine, viewers, stayMs } = given;
  stage.origin.log.reset();
  const swarm = `leaving-${performance.now()}`;
  const { playlist, manifest } = site;
  await Promise.all(
    Array.from({ length: viewers }, async (_, index) => {
      await pause(index * STAGGER_MS);
      const leaveAt = performance.now() + stayMs;
      const viewer = await stage.open({ engine, playlist, manifest, swarm });
      await pause(leaveAt - performance.now());
      await viewer.close();
    }),
  );
  // Requests that were cancelled with the pages have ended by then.
  await pause(500);
  return sum([...site.files.keys()].map((path) => stage.origin.log.bytes(path)));
}

await main();
