import { seededRandom } from "#sdk/base/random.ts";
import { minute, second } from "#sdk/base/time.ts";
import { CONDITIONS, home, type ProfileName } from "../internet.ts";
import { MBIT } from "../scenarios.ts";
import { HD_KBIT, ladderOf } from "../video/playlist.ts";
import type { Span } from "./measure.ts";
import type { Programme, ShowPlan } from "./show.ts";
import type { Trace, TraceKind } from "./traces.ts";
import { internetViewer, stayingVisits, type Viewer } from "./viewers.ts";

/** What may differ from the usual event; see README.md. The other video scenarios take `kbit` too. */
export interface EventSettings {
  readonly homes?: ProfileName | "mixed" | undefined;
  readonly hashes?: "service" | "manifest" | undefined;
  readonly scripts?: "cdn" | "origin" | undefined;
  readonly upMbit?: number | undefined;
  readonly originMbit?: number | undefined;
  readonly seconds?: number | undefined;
  /** The renditions' video bit rates, the lowest first. */
  readonly kbit?: readonly number[] | undefined;
  readonly segmentSeconds?: number | undefined;
  /** The length of the titles of `catalogue`. */
  readonly titleMinutes?: number | undefined;
  /** Its options `seedWatched` and `quotaBytes`, and the share of its viewers who have been there before. */
  readonly watched?: "on" | "off" | undefined;
  readonly quotaMib?: number | undefined;
  readonly returningPercent?: number | undefined;
  /** Whether the Wi-Fi of `evening` fades. */
  readonly fades?: "on" | "off" | undefined;
  /** Between its homes. */
  readonly roundTripMs?: number | undefined;
  readonly lossPercent?: number | undefined;
  /** The downlinks of `traces`: recorded ones, or the kind that it generates. By default, all kinds in turn. */
  readonly traces?: readonly Trace[] | undefined;
  readonly links?: TraceKind | undefined;
  readonly video?: "live" | "vod" | undefined;
}

/** The ladder of the browser runs with a full origin. */
export const FULL_ORIGIN_KBIT = [200, 600, 1500];
/** MPEG-TS adds this to the video's bit rate. */
export const CONTAINER = 1.04;
/** hls.js's `liveSyncDurationCount`. */
const SEGMENTS_BEHIND = 3;

export function liveProgramme(kbit: readonly number[], segmentSeconds = 4): Programme {
  const segmentMs = segmentSeconds * second;
  const ladder = ladderOf(
    kbit.map((one) => one * CONTAINER),
    segmentMs,
  );
  return { type: "live", ladder, behindMs: SEGMENTS_BEHIND * segmentMs };
}

/** A live stream from its first viewer's first request, on an origin that can send one copy for twenty viewers. */
export function eventWorld(
  { seed, viewers, hasPeers }: Pick<ShowPlan, "seed" | "hasPeers"> & { readonly viewers: number },
  settings: EventSettings = {},
): ShowPlan & { readonly span: Span } {
  const { homes = "city", hashes = "service", scripts = "cdn", upMbit } = settings;
  const { kbit = HD_KBIT, segmentSeconds } = settings;
  const { originMbit = (Math.max(...kbit) / 1000) * Math.max(2, viewers / 20) } = settings;
  const top = kbit.length - 1;
  const joinMs = Math.min(minute, (viewers * second) / 2);
  const { seconds = joinMs < minute ? 80 : 100 } = settings;
  const { originRoundTripMs, peerRoundTripMs } = CONDITIONS[homes === "mixed" ? "city" : homes];
  const random = seededRandom(seed);
  const viewer = (): Viewer =>
    homes === "mixed"
      ? internetViewer(random, top)
      : { host: { link: home(homes, upMbit ? { upMbit } : {}) }, maxRendition: top, shares: true };
  return {
    seed,
    hasPeers,
    hashes,
    scripts,
    programme: liveProgramme(kbit, segmentSeconds),
    visits: stayingVisits(random, Array.from({ length: viewers }, viewer), joinMs),
    origin: {
      upBytesPerSecond: originMbit * MBIT,
      roundTripMs: originRoundTripMs,
      packets: { queueMs: 100, loss: 0 },
    },
    world: { iceMs: 100 + 5 * peerRoundTripMs },
    span: { fromMs: 0, untilMs: seconds * second },
  };
}
