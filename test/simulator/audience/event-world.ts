import { seededRandom } from "#sdk/base/random.ts";
import { minute, second } from "#sdk/base/time.ts";
import { CONDITIONS, home, type ProfileName } from "../internet.ts";
import { MBIT } from "../scenarios.ts";
import type { Ladder } from "../video/playlist.ts";
import type { Span } from "./measure.ts";
import type { ShowPlan } from "./show.ts";
import { internetViewer, stayingVisits, type Viewer } from "./viewers.ts";

/** What may differ from the usual event; see README.md. */
export interface EventSettings {
  readonly homes?: ProfileName | "mixed" | undefined;
  readonly hashes?: "service" | "manifest" | undefined;
  readonly scripts?: "cdn" | "origin" | undefined;
  readonly upMbit?: number | undefined;
  readonly originMbit?: number | undefined;
  readonly seconds?: number | undefined;
}

const TOP_MBIT = 1.5;
/** MPEG-TS adds this to the video's bit rate. */
export const CONTAINER = 1.04;
const LADDER: Ladder = {
  bytesPerSecond: [0.2, 0.6, TOP_MBIT].map((mbit) => mbit * CONTAINER * MBIT),
  segmentMs: 4 * second,
};

/** A live stream from its first viewer's first request, on an origin that can send one copy for twenty viewers. */
export function eventWorld(
  { seed, viewers, hasPeers }: Pick<ShowPlan, "seed" | "hasPeers"> & { readonly viewers: number },
  settings: EventSettings = {},
): ShowPlan & { readonly span: Span } {
  const { homes = "city", hashes = "service", scripts = "cdn", upMbit } = settings;
  const { originMbit = TOP_MBIT * Math.max(2, viewers / 20) } = settings;
  const joinMs = Math.min(minute, (viewers * second) / 2);
  const { seconds = joinMs < minute ? 80 : 100 } = settings;
  const { originRoundTripMs, peerRoundTripMs } = CONDITIONS[homes === "mixed" ? "city" : homes];
  const random = seededRandom(seed);
  const viewer = (): Viewer =>
    homes === "mixed"
      ? internetViewer(random)
      : { host: { link: home(homes, upMbit ? { upMbit } : {}) }, maxRendition: 2, shares: true };
  return {
    seed,
    hasPeers,
    hashes,
    scripts,
    programme: { type: "live", ladder: LADDER, behindMs: 12 * second },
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
