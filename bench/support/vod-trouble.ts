import { median } from "../../test/support/median.ts";
import { limitUplink } from "../../test/support/pages/uplink.ts";
import { hasFrame } from "../../test/support/video/viewer.ts";
import type { BenchOptions } from "./bench-options.ts";
import { heavy, video } from "./media-recipes.ts";
import { fieldName, mean, medianAndRange, metric, printTable, rounded, sum } from "./results.ts";
import { copies, type Round } from "./swarm-round.ts";
import { HOME_LINK, type LinkOptions } from "./video-stage.ts";
import { vodRounds } from "./vod-rounds.ts";

const VIEWERS = 3;
/** 1 Mbit/s. */
const UPLINK_BYTES_PER_SECOND = 125_000;
/** Time to first byte of every video request; the rest of the site is fast. */
const SLOW_ORIGIN: LinkOptions = { ...HOME_LINK, latencyMs: 3500 };
/** Startup timeout, ms. */
const START_WITHIN_MS = 45_000;

/** Stalls that the engine adds when segments of 4 MB meet uplinks of 1 Mbit/s. */
export async function uplinkCase(options: BenchOptions): Promise<Record<string, unknown>> {
  const { site, rounds } = await vodRounds(options, {
    label: "slow uplinks",
    recipe: heavy(options.container),
    playlist: options.playlist,
    watched: {
      viewers: VIEWERS,
      staggerMs: 2000,
      prepare: (page) => limitUplink(page, UPLINK_BYTES_PER_SECOND),
    },
  });
  printTable(
    ["Uplinks of 1 Mbit/s, 4 MB segments", "stalls", "stalled, s", "copies", "did not finish"],
    [...rounds].map(([engine, list]) => [
      engine,
      medianAndRange(list.map(stallsOf)),
      medianAndRange(list.map(({ reports }) => sum(reports.map(({ stallMs }) => stallMs)) / 1000)),
      medianAndRange(list.map(({ originBytes }) => copies(originBytes, site.segments))),
      sum(list.map(({ hung }) => hung)),
    ]),
  );
  const plain = rounds.get("plain");
  const summary = [...rounds].map(([engine, list]) => ({
    ...metric(fieldName(engine, "uplinkStalls"), list.map(stallsOf)),
    ...(engine === "plain" || !plain
      ? {}
      : { [fieldName(engine, "stallsAdded")]: median(list.map(stallsOf)) - median(plain.map(stallsOf)) }),
  }));
  return Object.assign({}, ...summary);
}

/** When the first frame comes from an origin that takes 3.5 s for the first byte of everything. */
export async function slowOriginCase(options: BenchOptions): Promise<Record<string, unknown>> {
  const { rounds } = await vodRounds(options, {
    label: "slow origin",
    recipe: video(options.container),
    playlist: options.playlist,
    watched: {
      viewers: VIEWERS,
      staggerMs: 0,
      videoLink: SLOW_ORIGIN,
      done: hasFrame,
      timeoutMs: START_WITHIN_MS,
    },
  });
  const starts = new Map([...rounds].map(([engine, list]) => [engine, list.map(firstFrameOf)]));
  printTable(
    ["Origin with 3.5 s to the first byte", "first frame, s", "never started"],
    [...rounds].map(([engine, list]) => [
      engine,
      medianAndRange(list.map((round) => firstFrameOf(round) / 1000)),
      sum(list.map(({ hung }) => hung)),
    ]),
  );
  const plain = starts.get("plain") ?? [];
  const summary = [...rounds].map(([engine, list]) => ({
    ...metric(fieldName(engine, "slowOriginFirstFrameMs"), starts.get(engine) ?? []),
    [fieldName(engine, "slowOriginNeverStarted")]: sum(list.map(({ hung }) => hung)),
    ...(engine === "plain" || plain.length === 0
      ? {}
      : { [fieldName(engine, "slowOriginRatio")]: rounded(ratio(starts.get(engine) ?? [], plain)) }),
  }));
  return Object.assign({}, ...summary);
}

function stallsOf({ reports }: Round): number {
  return sum(reports.map(({ stalls }) => stalls));
}

/** The viewers' mean; a viewer that never started counts with the whole time limit. */
function firstFrameOf({ reports }: Round): number {
  return mean(reports.map(({ firstFrameMs }) => firstFrameMs ?? START_WITHIN_MS));
}

/** The median of the runs' own ratios. */
function ratio(values: readonly number[], plain: readonly number[]): number {
  return median(values.map((value, run) => value / (plain[run] ?? Number.NaN)));
}
