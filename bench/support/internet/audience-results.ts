import { median } from "../../../test/support/median.ts";
import { mean, sum } from "../results.ts";

export interface Playhead {
  /** Ms since 1970. */
  readonly at: number;
  /** The media sequence number. */
  readonly segment: number;
  /** From that segment's start. */
  readonly offsetSeconds: number;
}

export interface AudienceViewer {
  /** Null if it saw none. */
  readonly firstFrameMs: number | null;
  readonly stalls: number;
  readonly stallMs: number;
  readonly loadedPaths: readonly string[];
  readonly playedPaths: readonly string[];
  /** Only hls.js has them. */
  readonly playheads?: readonly Playhead[] | undefined;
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

/** The viewers' mean distance from the live edge. `startedAt`: when segment 0 began by the packager's clock, ms since 1970. */
export function latencyResults(
  viewers: readonly Pick<AudienceViewer, "playheads">[],
  { startedAt, segmentSeconds }: { readonly startedAt: number; readonly segmentSeconds: number },
): Record<string, number> {
  const behindMs = ({ at, segment, offsetSeconds }: Playhead): number =>
    at - startedAt - 1000 * (segment * segmentSeconds + offsetSeconds);
  const means = viewers.flatMap(({ playheads }) => (playheads?.length ? mean(playheads.map(behindMs)) : []));
  return means.length === 0 ? {} : { latencyS: mean(means) / 1000 };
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
