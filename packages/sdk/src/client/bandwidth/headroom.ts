import { minute, second } from "../../base/time.ts";
import { isVideoSegment, type Playback } from "../playback.ts";
import { type PlayedRates, Players } from "./played-rates.ts";

/** A peer needs a multiple of the played bit rate. A live buffer is short, and has to outlast a link that drops during a wait for peers. */
const LIVE_RATIO = 2.2;
const VOD_RATIO = 1.35;
/** So little takes a buffer with this much beyond the next segment, for the waits until the first peer has connected. */
const TIGHT_RESERVE_MS = 2.5 * second;
/**
 * Scripts, uploads and a player that may switch up need this much beside the video, unless that takes only a small part of the link.
 * Half will do beside the ladder's highest rendition. 3.2 Mbit/s.
 */
const SPARE_BYTES_PER_SECOND = 400_000;
const AMPLE_RATIO = 4.5;
/** A peer stays one down to this share of all that. */
const STAY_SHARE = 0.9;
/** While the measured rate grows by this factor, or once it is this old, the player may not have the true one. */
const RISING = 1.15;
const STALE_MS = 1 * minute;
/** Beside a full origin, peers have to be this many times as fast as it is, or as playback. Otherwise the link limits both. */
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
 * Decides whether a viewer has bandwidth to spare beside what its players play. Otherwise waits, scripts and uploads would cost it
 * stalls. Such a viewer plays as it would without Rivulet, which also measures its link with each segment. So does one whose
 * player may still switch up, until it has the true rate.
 *
 * A slow link and a full origin look alike to one viewer. The signaling server tells them apart by the whole audience.
 */
export class Headroom {
  /** See `AnnounceMessage.slowOrigin`. Undefined before the first segment. */
  declare blamesOrigin: boolean | undefined;
  /** From the server's latest response. */
  declare isOriginFull: boolean | undefined;
  /** As of the latest segment. */
  declare rates: PlayedRates | undefined;
  readonly #players = new Players();
  #hasRoom: boolean | undefined;
  #origin = 0;
  /** How much was played since that rate was measured. */
  #ageMs = 0;
  /** The previous segment had room too, at a true rate. A player that stays in its rendition then has chosen it. */
  #wasSteady = true;
  /** The link has at some time carried more than the origin sends now. */
  #isLinkProven = false;
  /** After peers were too slow: the segments until they get another try. */
  #untilRetry = 0;
  #mayTry = false;
  /** The origin has been slower than the rendition that was played, so a player without peers stalls too. */
  #wasOriginBehind = false;
  /** Since the origin has become slow. */
  #slowSegments = 0;

  get isLow(): boolean {
    return this.#hasRoom === false && !(this.isOriginFull && this.#mayTry);
  }

  /** `origin`: bytes per second. True if an announce is due: after a change, and with exponential backoff while it blames the origin. */
  measured(segment: MeasuredSegment, now: number, origin: number, peers?: PeerRates): boolean {
    const { lengthBytes, durationMs, partMs, dueInMs, live } = segment;
    if (!durationMs || !isVideoSegment(segment)) return false;
    const { isLow, blamesOrigin } = this;
    this.rates = this.#players.loaded(segment, durationMs, now);
    const { played, top } = this.rates;
    const share = this.#hasRoom ? STAY_SHARE : 1;
    const needFor = (rate: number, spare: number) =>
      Math.max((live ? LIVE_RATIO : VOD_RATIO) * rate, rate + spare);
    const need = Math.min(needFor(played, SPARE_BYTES_PER_SECOND), needFor(top, SPARE_BYTES_PER_SECOND / 2));
    const isRising = this.#hasRoom === false && origin > RISING * this.#origin;
    this.#ageMs = origin === this.#origin ? this.#ageMs + durationMs : 0;
    this.#origin = origin;
    // A faster link would change no player's choice.
    const aboveLadder = share * LIVE_RATIO * top;
    const isOriginFast = origin >= Math.min(aboveLadder, share * need);
    const arePeersFast = (peers?.expected ?? 0) >= aboveLadder;
    const isFresh = this.#ageMs <= STALE_MS;
    const isSteady = (isOriginFast || origin >= share * AMPLE_RATIO * played) && isFresh && !isRising;
    const mayWait = origin >= share * LIVE_RATIO * played || dueInMs >= durationMs + TIGHT_RESERVE_MS;
    const hasChosen = isSteady && this.#wasSteady;
    this.#hasRoom = origin >= aboveLadder || (hasChosen && mayWait) || (arePeersFast && isFresh);
    this.#wasSteady = isSteady;

    const tried = isLow ? undefined : peers?.measured;
    this.#isLinkProven ||= this.#hasRoom || (tried ?? 0) > PEERS_RATIO * origin;
    const havePeersFailed = tried !== undefined && tried < PEERS_RATIO * played;
    this.#untilRetry = havePeersFailed ? RETRY_SEGMENTS : this.#untilRetry - 1;
    this.#wasOriginBehind ||= origin * durationMs < lengthBytes * second;
    const mayBeOrigin = this.#isLinkProven || this.#untilRetry <= 0;
    const hasBuffer = partMs === undefined || dueInMs >= MIN_TRY_BUFFER_MS;
    this.#mayTry = mayBeOrigin && (hasBuffer || this.#wasOriginBehind);
    // Also with room: a full origin may keep players in a rendition that takes only a small part of what it sends each.
    this.blamesOrigin = !isOriginFast && mayBeOrigin;
    this.#slowSegments = this.blamesOrigin ? this.#slowSegments + 1 : 0;
    return this.blamesOrigin !== blamesOrigin || Number.isInteger(Math.log2(this.#slowSegments));
  }
}
