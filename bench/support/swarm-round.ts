import { setTimeout as pause } from "node:timers/promises";
import type { TestOrigin } from "../../test/support/test-origin.ts";
import type { Engine } from "../../test/support/video/engines.ts";
import type { PlayerReport } from "../../test/support/video/page/player-watch.ts";
import type { VideoViewer, VisitOptions } from "../../test/support/video/viewer.ts";
import { sum } from "./results.ts";
import type { VideoSegment, VideoSite } from "./video-site.ts";
import type { LinkOptions, VideoStage } from "./video-stage.ts";

/** A viewer that takes this much longer than the video counts as hung, ms. */
const GRACE_MS = 60_000;

export interface RoundOptions {
  readonly stage: VideoStage;
  readonly video: VideoSite;
  readonly engine: Engine;
  readonly viewers: number;
  /** Between the arrivals of two viewers, ms; 0: simultaneous. */
  readonly staggerMs: number;
  /** Each viewer's link, round-robin; by default the common one. */
  readonly links?: readonly LinkOptions[];
  readonly prepare?: VisitOptions["prepare"];
  /** For the video alone, where the rest of the site is quick. */
  readonly videoLink?: LinkOptions;
  readonly hash?: boolean;
  /** When a viewer is done; when its buffer reaches the end of the video by default. */
  readonly done?: (report: PlayerReport) => boolean;
  /** After this time a viewer counts as hung, ms; by default a minute more than the video takes. */
  readonly timeoutMs?: number;
}

/** The results of one swarm that watched one video. */
export interface Round {
  /** Bytes of segments that left the origin, by path. */
  readonly originBytes: ReadonlyMap<string, number>;
  readonly reports: readonly PlayerReport[];
  /** Viewers that did not reach the end. */
  readonly hung: number;
  readonly console: readonly string[];
}

let rounds = 0;

/** Several viewers watch a video; the round is over as soon as each has it all. */
export async function swarmRound(options: RoundOptions): Promise<Round> {
  const { stage, video, engine, staggerMs, done = ({ bufferedToEnd }) => bufferedToEnd } = options;
  const swarm = `round-${++rounds}`;
  stage.origin.log.reset();
  const watched: { readonly viewer: VideoViewer; readonly outcome: Promise<PlayerReport | undefined> }[] = [];
  const { timeoutMs = video.seconds * 1000 + GRACE_MS, videoLink, prepare, hash = false } = options;
  const arrive = async (index: number) => {
    await pause(index * staggerMs);
    const line = options.links?.[index % options.links.length];
    const viewer = await stage.open({
      engine,
      swarm,
      playlist: video.playlist,
      manifest: video.manifest,
      hash,
      ...(line === undefined ? {} : { line }),
      ...(videoLink === undefined ? {} : { videoLink }),
      ...(prepare === undefined ? {} : { prepare }),
    });
    const outcome = viewer.until(done, timeoutMs).then(
      ({ report, inTime }) => (inTime ? report : undefined),
      (error: unknown) => {
        console.error("A viewer's page failed:", error);
        return undefined;
      },
    );
    watched.push({ viewer, outcome });
    await outcome;
  };
  try {
    await Promise.all(Array.from({ length: options.viewers }, (_, index) => arrive(index)));
    const reports = await Promise.all(watched.map(({ viewer }) => viewer.report().catch(() => undefined)));
    const outcomes = await Promise.all(watched.map(({ outcome }) => outcome));
    return {
      originBytes: bytesByPath(stage.origin, video.segments),
      reports: reports.filter((report) => report !== undefined),
      hung: outcomes.filter((outcome) => outcome === undefined).length,
      console: watched.flatMap(({ viewer }) => viewer.console),
    };
  } finally {
    for (const { viewer } of watched) await viewer.close().catch(() => undefined);
    // Requests that were cancelled with the pages must have ended before the next round counts.
    await pause(500);
  }
}

/** Origin egress ÷ size, over all of these segments. */
export function copies(originBytes: ReadonlyMap<string, number>, segments: readonly VideoSegment[]): number {
  return sentBytes(originBytes, segments) / sum(segments.map(({ bytes }) => bytes));
}

/** The same with ABR: a segment counts only as far as it was fetched. */
export function copiesOfChosen(
  originBytes: ReadonlyMap<string, number>,
  segments: readonly VideoSegment[],
): number {
  const once = segments.map(({ path, bytes }) => Math.min(bytes, originBytes.get(path) ?? 0));
  return sentBytes(originBytes, segments) / Math.max(1, sum(once));
}

export function sentBytes(
  originBytes: ReadonlyMap<string, number>,
  segments: readonly VideoSegment[],
): number {
  return sum(segments.map(({ path }) => originBytes.get(path) ?? 0));
}

function bytesByPath(origin: TestOrigin, segments: readonly VideoSegment[]): Map<string, number> {
  return new Map(segments.map(({ path }) => [path, origin.log.bytes(path)]));
}
