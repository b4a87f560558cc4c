import { median } from "../../../test/support/median.ts";
import { mean, sum } from "../results.ts";

export interface AudienceViewer {
  /** Null if it saw none. */
  readonly firstFrameMs: number | null;
  readonly stalls: number;
  readonly stallMs: number;
  readonly loadedPaths: readonly string[];
  readonly playedPaths: readonly string[];
}

export interface PublishedSegment {
  readonly bytes: number;
  /** Of its rendition. */
  readonly kbit: number;
}

type AudienceField =
  | "offload"
  | "requestRatio"
  | "kbit"
  | "lastKbit"
  | "stalls"
  | "stallMs"
  | "firstFrameMs"
  | "viewers"
  | "neverStarted";

/** How many of a viewer's last segments make the bit rate at the end. */
const LAST_SEGMENTS = 5;

/** `segments`: by path. `sent`: what the origin's log has for them. */
export function audienceResults(
  viewers: readonly AudienceViewer[],
  segments: ReadonlyMap<string, PublishedSegment>,
  sent: { readonly bytes: number; readonly requests: number },
): Record<AudienceField, number> {
  const find = (paths: Iterable<string>) => [...paths].flatMap((path) => segments.get(path) ?? []);
  const kbitOf = (paths: readonly string[]) => Math.round(mean(find(paths).map(({ kbit }) => kbit)));
  // A segment that a player loads twice was needed once.
  const needed = viewers.flatMap(({ loadedPaths }) => find(new Set(loadedPaths)));
  const firstFrames = viewers.flatMap(({ firstFrameMs }) => firstFrameMs ?? []);
  if (firstFrames.length === 0) throw new Error(`No viewer played: ${JSON.stringify(viewers)}`);
  return {
    offload: 1 - sent.bytes / sum(needed.map(({ bytes }) => bytes)),
    requestRatio: sent.requests / needed.length,
    kbit: kbitOf(viewers.flatMap(({ playedPaths }) => playedPaths)),
    lastKbit: kbitOf(viewers.flatMap(({ playedPaths }) => playedPaths.slice(-LAST_SEGMENTS))),
    stalls: sum(viewers.map(({ stalls }) => stalls)),
    stallMs: Math.round(sum(viewers.map(({ stallMs }) => stallMs))),
    firstFrameMs: Math.round(median(firstFrames)),
    viewers: viewers.length,
    neverStarted: viewers.length - firstFrames.length,
  };
}

/** The playback of the viewers on recorded downlinks, if there are any. */
export function tracedResults(
  viewers: readonly AudienceViewer[],
  segments: ReadonlyMap<string, PublishedSegment>,
): Record<string, number> {
  if (viewers.length === 0) return {};
  const { kbit, stalls, stallMs, firstFrameMs } = audienceResults(viewers, segments, {
    bytes: 0,
    requests: 0,
  });
  return { tracedKbit: kbit, tracedStalls: stalls, tracedStallMs: stallMs, tracedFirstFrameMs: firstFrameMs };
}
