import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Page } from "puppeteer-core";
import type { Engine } from "../../test/support/video/engines.ts";
import type { PlayerReport } from "../../test/support/video/page/player-watch.ts";
import { isUnderWay, type VideoViewer } from "../../test/support/video/viewer.ts";
import { liveChannel } from "./live-channel.ts";
import { startManifestWatcher } from "./manifest-watcher.ts";
import type { Media } from "./media-library.ts";
import { sum } from "./results.ts";
import type { VideoStage } from "./video-stage.ts";

/** A viewer without a first frame after this time counts as hung, ms. */
const JOIN_WITHIN_MS = 30_000;

/**
 * Viewers that start together reload the playlist in lockstep; otherwise their requests spread over a segment's
 * duration, as those of real viewers do.
 */
export type Arrival = "together" | "spread";

export interface LiveRoundOptions {
  readonly stage: VideoStage;
  /** The folder that the stage serves at `/`. */
  readonly root: string;
  readonly media: Media;
  readonly engine: Engine;
  /** False: the viewers' browsers lack Ed25519, so that Rivulet uses only the manifest. */
  readonly chain: boolean;
  readonly viewers: number;
  readonly arrival: Arrival;
  readonly windowSegments: number;
  /** How many segments, published after everybody has joined, are counted. */
  readonly countedSegments: number;
}

export interface LiveRound {
  /** Bytes that left the origin ÷ bytes, over the counted segments, and of each. */
  readonly copies: number;
  readonly bySegment: readonly number[];
  /** Bytes of manifests and chain entries that left the origin for all viewers, for each segment after everybody had joined. */
  readonly listingBytes: number;
  readonly listingRequests: number;
  /** The same until then, for each viewer: the first manifests. */
  readonly joiningBytes: number;
  readonly reports: readonly PlayerReport[];
  /** Viewers that showed no frame in time, or do not respond. */
  readonly hung: number;
  readonly console: readonly string[];
}

/** No viewer is further behind the live edge, in segments. */
const MOST_BEHIND = 10;

async function withoutEd25519(page: Page): Promise<void> {
  await page.evaluateOnNewDocument("SubtleCrypto.prototype.importKey = () => Promise.reject(new Error())");
}

let rounds = 0;

/** Several viewers watch a channel that begins with them. */
export async function liveRound(options: LiveRoundOptions): Promise<LiveRound> {
  const { stage, root, media, engine, viewers: count, arrival, windowSegments, countedSegments } = options;
  const at = `live-${++rounds}`;
  const folder = join(root, at);
  const channel = await liveChannel({ media, folder, windowSegments });
  const viewers: VideoViewer[] = [];
  let watcher: { stop(): Promise<void> } | undefined;
  try {
    await channel.start();
    if (engine === "rivulet") watcher = await startManifestWatcher(folder);
    stage.origin.log.reset();
    const playlist = `/${at}/index.m3u8`;
    const manifest = `/${at}/rivulet.json`;
    const visit = {
      engine,
      playlist,
      manifest,
      swarm: at,
      ...(!options.chain && { prepare: withoutEd25519 }),
    };
    const listings = () =>
      stage.origin.log.requests().flatMap(({ path, bytes }) => (path.startsWith(manifest) ? bytes : []));
    const joined: Promise<boolean>[] = [];
    for (let index = 0; index < count; index++) {
      if (index > 0 && arrival === "spread") await pause(channel.segmentMs / count);
      joined.push(
        stage.open(visit).then(async (viewer) => {
          viewers.push(viewer);
          const { inTime } = await viewer.until(isUnderWay, JOIN_WITHIN_MS);
          return inTime;
        }),
      );
    }
    const seen = await Promise.all(joined);
    const first = channel.published.length;
    const joining = listings().length;
    const last = first + countedSegments;
    // Viewers may fetch a segment as long as the playlist names it.
    if (!(await channel.until(last + Math.min(windowSegments, MOST_BEHIND))))
      throw new Error(`${media.recipe.name} is too short for ${countedSegments} segments.`);
    await pause(channel.segmentMs / 2);
    const later = listings().slice(joining);
    const since = channel.published.length - first;
    const counted = channel.published.slice(first, last);
    const sent = counted.map(({ name }) => stage.origin.log.bytes(`/${at}/${name}`));
    const answers = await Promise.all(viewers.map((viewer) => viewer.report().catch(() => undefined)));
    const reports = answers.filter((report) => report !== undefined);
    return {
      copies: sum(sent) / sum(counted.map(({ bytes }) => bytes.byteLength)),
      bySegment: sent.map((bytes, index) => bytes / (counted[index]?.bytes.byteLength ?? 1)),
      listingBytes: sum(later) / since,
      listingRequests: later.length / since,
      joiningBytes: sum(listings().slice(0, joining)) / count,
      reports,
      hung: seen.filter((inTime) => !inTime).length + count - reports.length,
      console: viewers.flatMap((viewer) => viewer.console),
    };
  } finally {
    await channel.stop();
    for (const viewer of viewers) await viewer.close().catch(() => undefined);
    await watcher?.stop();
    await rm(folder, { recursive: true, force: true });
  }
}
