import { second } from "../../base/time.ts";
import { isVideoSegment, type Playback } from "../playback.ts";
import { MIN_SAMPLE_MS } from "./sending-rate.ts";

/**
 * Multiples of the best rendition's bit rate: to become a peer, and to stay one. Players switch up at about 1.4. The rest is for a
 * link that drops while a segment waits for peers.
 */
const JOIN_RATIO = 2.2;
const STAY_RATIO = 2;
/** A shorter segment, as at a high playback rate, counts as this long: no measurement could show those ratios for it. */
const MIN_DURATION_MS = 3 * MIN_SAMPLE_MS;
/** Beside a full origin, peers have to be this many times as fast as it is. Otherwise the link limits both. */
const PEERS_RATIO = 1.5;
/** After so many segments they get another try. */
const RETRY_SEGMENTS = 64;
/** With less buffer, an LL-HLS player that tries peers stalls if its own link is the limit. */
const MIN_TRY_BUFFER_MS = 2 * second;

/** A segment that a player has got. */
export type MeasuredSegment = Playback & { readonly lengthBytes: number };

/** What peers have lately delivered, and what a player can expect of them, bytes per second. */
type PeerRates = Readonly<Record<"measured" | "expected", number>>;

/**
 * Decides whether a viewer has bandwidth to spare. Below its best rendition, ABR uses all that there is, so waits, scripts and
 * uploads would cost it stalls. Such a viewer plays as it would without Rivulet, which also measures its link with each segment.
 *
 * A slow link and a full origin look alike to one viewer. The signaling server tells them apart by the whole audience.
 */
export class Headroom {
  /** See `AnnounceMessage.slowOrigin`. Undefined before the first segment. */
  declare blamesOrigin: boolean | undefined;
  /** From the server's latest response. */
  declare isOriginFull: boolean | undefined;
  #isOriginFast: boolean | undefined;
  #arePeersFast = false;
  /** The link has at some time carried more than the origin sends now. */
  #isLinkProven = false;
  /** While peers were no faster than the origin: the segments until they get another try. */
  #untilRetry = 0;
  #hasBufferToTry = false;
  /** The origin has been slower than the rendition that was played, so a player without peers stalls too. */
  #wasOriginBehind = false;
  /** Since the origin has become slow. */
  #slowSegments = 0;

  get isLow(): boolean {
    const triesPeers =
      this.isOriginFull && this.blamesOrigin && (this.#hasBufferToTry || this.#wasOriginBehind);
    return this.#isOriginFast === false && !this.#arePeersFast && !triesPeers;
  }

  /** `origin`: bytes per second. True if an announce is due: after a change, and with exponential backoff while it blames the origin. */
  measured(segment: MeasuredSegment, origin: number, peers?: PeerRates): boolean {
    const { lengthBytes, durationMs, topBitrate, partMs, dueInMs } = segment;
    if (!durationMs || !isVideoSegment(segment)) return false;
    const { isLow, blamesOrigin } = this;
    const current = (lengthBytes * second) / durationMs;
    const played = (topBitrate ? topBitrate / 8 : current) * Math.min(1, durationMs / MIN_DURATION_MS);
    this.#hasBufferToTry = partMs === undefined || dueInMs >= MIN_TRY_BUFFER_MS;
    this.#wasOriginBehind ||= origin < current;
    this.#isOriginFast = origin >= played * (this.#isOriginFast ? STAY_RATIO : JOIN_RATIO);
    this.#arePeersFast = (peers?.expected ?? 0) >= played * (isLow ? JOIN_RATIO : STAY_RATIO);
    const isTried = peers !== undefined && !isLow;
    this.#isLinkProven ||=
      this.#isOriginFast || this.#arePeersFast || (isTried && peers.measured > PEERS_RATIO * origin);
    this.#untilRetry = isTried ? RETRY_SEGMENTS : this.#untilRetry - 1;
    this.blamesOrigin = !this.#isOriginFast && (this.#isLinkProven || this.#untilRetry <= 0);
    this.#slowSegments = this.blamesOrigin ? this.#slowSegments + 1 : 0;
    return this.blamesOrigin !== blamesOrigin || Number.isInteger(Math.log2(this.#slowSegments));
  }
}
