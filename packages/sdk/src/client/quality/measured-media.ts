import { attempt } from "../../base/attempt.ts";
import { RivuletError } from "../../base/errors.ts";
import { PlaybackMeter } from "./playback-meter.ts";
import type { QualityStats } from "./quality-stats.ts";

/** What a player knows and its media element does not. The functions are called several times a second. */
export interface PlayerState {
  /** The bit rate of the rendition that plays, audio included, bits per second. */
  readonly bitrate?: () => number | undefined;
  /** Whether the player is loading a video that it will start by itself. Undefined: the element's `autoplay` decides. */
  readonly autoplay?: () => boolean | undefined;
  /** Whether the player has set `playbackRate` to 0 in order to buffer. Otherwise that is a pause. */
  readonly buffering?: () => boolean;
}

/** What is known of a media element from before it is measured. Times are by `performance.now()`. */
export interface EarlyStart {
  player?: PlayerState;
  /** The intent to play. */
  sinceMs?: number;
  /** The first frame. */
  playingMs?: number;
}

/** What a measured element needs of its page. */
export interface MediaPage {
  isHidden(): boolean;
  /** A listed file's size; 0 for an unlisted one, undefined while there is no manifest to tell. */
  sizeOf(url: string): number | undefined;
  count(period: Partial<QualityStats>): void;
  /** Whether `update` has to be called every second. */
  onUpdate(isRunning: boolean): void;
}

/** Each of these may change the element's state. */
const EVENTS =
  "loadstart emptied play playing pause waiting seeking seeked timeupdate ratechange canplaythrough ended error";

const NETWORK_IDLE = 1;
const NETWORK_LOADING = 2;
const HAVE_CURRENT_DATA = 2;
/** Decoders run ahead of playback, so their bytes give a bit rate only after this much of it, s. */
const MIN_DECODED_SECONDS = 2;

/** @throws RivuletError `bad-option`. A custom element's inner `<video>` may be measured already, so wrappers are refused. */
export function checkMeasured(media: HTMLMediaElement, player: PlayerState | undefined): void {
  if (media?.localName !== "video" && media?.localName !== "audio")
    throw new RivuletError("bad-option", "Pass measure() the <video> or <audio> element itself.");
  for (const name of ["bitrate", "autoplay", "buffering"] as const)
    if (player?.[name] !== undefined && typeof player[name] !== "function")
      throw new RivuletError("bad-option", `measure() takes a function for ${name}, such as () => value.`);
}

/** Feeds a `PlaybackMeter` from a media element. Its listeners are the element's only, so it is collected with it. */
export class MeasuredMedia {
  player: PlayerState = {};
  readonly #media: HTMLMediaElement;
  readonly #page: MediaPage;
  readonly #meter: PlaybackMeter;
  #source: { readonly url: string; sizeBytes?: number | undefined } = { url: "" };
  /** How many bytes were decoded when playback began, or continued after a seek. */
  #decodedFrom: { readonly bytes: number; readonly position: number } | undefined;

  constructor(media: HTMLMediaElement, page: MediaPage) {
    this.#media = media;
    this.#page = page;
    this.#meter = new PlaybackMeter(page.count, media.played.length > 0);
    for (const type of EVENTS.split(" ")) media.addEventListener(type, () => this.update(type));
  }

  /** Takes over a start that began before the element was measured. */
  continue({ player = {}, sinceMs, playingMs }: EarlyStart): void {
    this.player = player;
    this.#meter.began(sinceMs, playingMs);
  }

  update(event?: string): void {
    const media = this.#media;
    const { player } = this;
    const { networkState, readyState, currentSrc } = media;
    const nowMs = Math.round(performance.now());
    if (event === "emptied") {
      // The wait for a first source belongs to its start.
      if (this.#source.url) this.#meter.reset(nowMs);
      this.#source = { url: "" };
      this.#decodedFrom = undefined;
    } else if (currentSrc && currentSrc !== this.#source.url) this.#source = { url: currentSrc };
    const isHeld = media.playbackRate === 0 && Boolean(ask(player.buffering));
    // A short seek has ended before its event.
    const isSeeking = media.seeking || event === "seeking";
    const hasSource = networkState === NETWORK_LOADING || networkState === NETWORK_IDLE;
    // A call or a camera is not delivered by anybody.
    const isCapture = "getTracks" in (media.srcObject ?? {});
    this.#meter.update({
      nowMs,
      position: media.currentTime,
      readyState: isHeld ? Math.min(readyState, HAVE_CURRENT_DATA) : readyState,
      isPaused: isCapture || media.paused || media.ended || (media.playbackRate === 0 && !isHeld),
      isSeeking,
      hasFailed: media.error !== null,
      isSuspended: networkState === NETWORK_IDLE,
      autoplays: !isCapture && (ask(player.autoplay) ?? (media.autoplay && hasSource)),
      mayAutoplay: media.muted || Boolean(navigator.userActivation?.hasBeenActive),
      isHidden: this.#page.isHidden(),
      bitrate: readyState > 0 ? this.#bitrate(isSeeking) : undefined,
    });
    this.#page.onUpdate(this.#meter.isRunning);
  }

  #bitrate(isSeeking: boolean): number | undefined {
    const rates = [ask(this.player.bitrate), this.#listedBitrate(), this.#decodedBitrate(isSeeking)];
    return rates.find((rate) => Number.isFinite(rate) && Number(rate) > 0);
  }

  #listedBitrate(): number {
    const source = this.#source;
    // A playlist may be listed too.
    if (/^https?:(?!.*\.m3u8?\b)/i.test(source.url)) source.sizeBytes ??= this.#page.sizeOf(source.url);
    return (8 * (source.sizeBytes ?? 0)) / this.#media.duration;
  }

  /** Only Chromium counts these bytes. A seek decodes frames that are never played, so the count starts again. */
  #decodedBitrate(isSeeking: boolean): number | undefined {
    const media: HTMLMediaElement & Partial<Record<`webkit${"Audio" | "Video"}DecodedByteCount`, number>> =
      this.#media;
    const bytes = (media.webkitVideoDecodedByteCount ?? 0) + (media.webkitAudioDecodedByteCount ?? 0);
    const position = media.currentTime;
    const from = this.#decodedFrom;
    if (!from || position <= from.position || isSeeking) this.#decodedFrom = { bytes, position };
    else if (position - from.position >= MIN_DECODED_SECONDS)
      return (8 * (bytes - from.bytes)) / (position - from.position);
    return undefined;
  }
}

/** Players throw while they have no source, and after they were destroyed. */
function ask<Value>(get: (() => Value) | undefined): Value | undefined {
  return get && attempt(get);
}
