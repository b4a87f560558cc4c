import { dropOldest } from "../../base/drop-oldest.ts";
import type { ContentId } from "../../base/ids.ts";
import { RateMeter } from "../../base/rates.ts";
import type { Resource } from "../../content/manifest.ts";
import type { EngineOptions } from "../options.ts";
import { RequestWindow } from "./request-window.ts";

/** A chunk that was requested from the peer. */
export interface RequestedChunk {
  readonly content: ContentId;
  readonly piece: number;
  /** Bytes of the piece. */
  readonly offset: number;
  readonly length: number;
  readonly at: number;
}

/** A request in flight, and how many bytes the peer had delivered when it was sent. */
interface Flight {
  readonly chunk: RequestedChunk;
  readonly file: Resource | undefined;
  /** Its expected size on the wire. */
  readonly wireBytes: number;
  readonly deliveredBytes: number;
  /** When the last of those had been requested. */
  readonly deliveredSince: number;
}

/** A snub lasts this many times `snubAfterMs`, unless the peer delivers first. */
const SNUB_PAUSES = 10;
/** Without another source, a snub lasts only this share of `snubAfterMs`. */
const SHORT_PAUSE_SHARE = 1 / 6;
/** A slow peer is not dead: it may take this many times its usual gap between responses. */
const SNUB_GAPS = 3;
/** The upper limit of that, as a multiple of `snubAfterMs`. */
const SNUB_STRETCH = 4;
/** How many cancelled requests are remembered, because their responses may already be in flight. */
const WITHDRAWN_LIMIT = 512;
/** A chunk is expected to keep at least this share of its size, because the next part of a file may not compress. */
const MIN_RATIO = 1 / 8;
const RATIO_WEIGHT = 1 / 4;

/**
 * The requests in flight to one peer: which they are, how many more there may be, and whether the peer still responds.
 * The window counts bytes on the wire, and the planner's estimates count plain bytes.
 */
export class RequestPipeline {
  /** Bytes that the peer delivered, plain and as on the wire. */
  readonly meter = new RateMeter();
  readonly wireMeter = new RateMeter();
  readonly #options: EngineOptions;
  readonly #window: RequestWindow;
  readonly #requests = new Map<number, Flight>();
  readonly #withdrawn = new Map<number, Flight>();
  /** Size on the wire ÷ plain size of the peer's recent chunks: for each file, and for the last one. */
  readonly #ratios = new WeakMap<Resource, number>();
  #ratio = 1;
  /** The expected size of `#requests` on the wire. */
  #pendingBytes = 0;
  /** The most requests that the peer queues for us, as far as its `busy` rejections show. */
  #queueLimit: number;
  #respondedAt = 0;
  /** When the chunk that came last was requested, or the first one after a pause. */
  #deliveredSince = 0;
  /** Smoothed time between two responses. */
  #gapMs = 0;
  /** When the current snub ends; undefined: the peer is not snubbed. */
  #reviveAt: number | undefined;
  /** The peer has delivered since it was last forgiven. */
  #mayForgive = true;

  constructor(options: EngineOptions) {
    this.#options = options;
    this.#window = new RequestWindow(options);
    this.#queueLimit = options.maxPipeline;
  }

  get size(): number {
    return this.#requests.size;
  }

  /** The size of new requests on the wire. */
  get chunkBytes(): number {
    return this.#window.chunkBytes;
  }

  /** The size of new requests for a file: one that compresses fits more into a chunk, and then compresses better. */
  chunkBytesOf(file: Resource): number {
    const factor = 2 ** Math.round(-Math.log2(this.#ratios.get(file) ?? 1));
    return Math.min(this.#options.chunkBytes, this.chunkBytes * factor);
  }

  /** See `RequestWindow`. */
  set downlinkDelayMs(ms: number) {
    this.#window.downlinkDelayMs = ms;
  }

  set isForVideo(isForVideo: boolean) {
    this.#window.isForVideo = isForVideo;
  }

  /** How many more chunks may be requested now; none during a snub. */
  freeSlots(now: number): number {
    if (this.snubbed) return 0;
    return Math.min(this.#windowSlots, Math.ceil(this.#window.pacedBytes(now) / this.chunkBytes));
  }

  /** When pacing allows the next request; `Infinity` unless pacing is the only limit now. */
  pacedAt(now: number): number {
    const isPaced = !this.snubbed && this.#windowSlots > 0 && this.#window.pacedBytes(now) <= 0;
    return isPaced ? this.#window.pacedAt : Number.POSITIVE_INFINITY;
  }

  /** So much of the window is free that the peer will run out of requests unless it gets more now. */
  get isRunningDry(): boolean {
    return this.size <= 1 || this.#window.bytes - this.#pendingBytes >= this.#window.slackBytes / 2;
  }

  /** The expected time for the peer to send this many bytes after its pending requests. */
  deliveryMs(bytes: number, now: number): number {
    return this.#window.deliveryMs(this.#pendingBytes + bytes * this.#ratio, now);
  }

  setStripes(stripes: number): void {
    this.#window.stripes = stripes;
  }

  add(request: number, chunk: RequestedChunk, file?: Resource): void {
    const wireBytes = Math.ceil(chunk.length * ((file && this.#ratios.get(file)) ?? 1));
    if (this.#requests.size === 0) [this.#respondedAt, this.#deliveredSince] = [chunk.at, chunk.at];
    this.#requests.set(request, {
      chunk,
      file,
      wireBytes,
      deliveredBytes: this.wireMeter.total,
      deliveredSince: this.#deliveredSince,
    });
    this.#pendingBytes += wireBytes;
    this.#window.requested(wireBytes, chunk.at);
  }

  /** True while the request has no response and is not cancelled. */
  isPending(request: number): boolean {
    return this.#requests.has(request);
  }

  /** A chunk arrived. Returns what was requested, even if it was cancelled since; undefined for an unknown request. */
  delivered(request: number, bytes: number, now: number, wireBytes = bytes): RequestedChunk | undefined {
    const flight = this.#complete(request, now);
    if (!flight) return undefined;
    this.meter.add(bytes, now);
    this.wireMeter.add(wireBytes, now);
    this.#updateRatio(flight.file, wireBytes / bytes);
    const deliveredBytes = this.wireMeter.total - flight.deliveredBytes;
    const { at } = flight.chunk;
    this.#window.delivered(
      { bytes: wireBytes, deliveredBytes, roundTripMs: now - at, requestingMs: at - flight.deliveredSince },
      now,
    );
    this.#deliveredSince = at;
    this.#reviveAt = undefined;
    this.#mayForgive = true;
    this.#queueLimit = Math.min(this.#options.maxPipeline, this.#queueLimit + 1 / 2);
    return flight.chunk;
  }

  /** The peer rejected a request. Returns the same as `delivered`. */
  refused(request: number, now: number): RequestedChunk | undefined {
    return this.#complete(request, now)?.chunk;
  }

  /** The peer rejected a request because its queue is full with what is in flight now. */
  busy(): void {
    this.#queueLimit = Math.max(1, this.#requests.size);
  }

  /** Cancels the chosen requests, by default all of them, and returns their numbers. */
  withdraw(chosen: (chunk: RequestedChunk) => boolean = () => true): number[] {
    const requests: number[] = [];
    for (const [request, flight] of this.#requests) {
      if (!chosen(flight.chunk)) continue;
      requests.push(request);
      this.#requests.delete(request);
      this.#pendingBytes -= flight.wireBytes;
      this.#withdrawn.set(request, flight);
    }
    dropOldest(this.#withdrawn, WITHDRAWN_LIMIT);
    return requests;
  }

  get snubbed(): boolean {
    return this.#reviveAt !== undefined;
  }

  /** When the peer is snubbed unless it responds first, or when its snub ends. */
  get wakeAt(): number {
    if (this.#reviveAt !== undefined) return this.#reviveAt;
    if (this.#requests.size === 0) return Number.POSITIVE_INFINITY;
    const { snubAfterMs } = this.#options;
    return (
      this.#respondedAt + Math.min(SNUB_STRETCH * snubAfterMs, Math.max(snubAfterMs, SNUB_GAPS * this.#gapMs))
    );
  }

  /** Stops requesting from the peer until it delivers a chunk or the snub ends. */
  snub(now: number): void {
    this.#reviveAt = now + SNUB_PAUSES * this.#options.snubAfterMs;
  }

  /** For when no other source has the peer's pieces, so that a long snub gains nothing. */
  shortenSnub(now: number): void {
    if (this.#reviveAt === undefined) return;
    const { snubAfterMs } = this.#options;
    this.#reviveAt = Math.min(this.#reviveAt, now + SHORT_PAUSE_SHARE * snubAfterMs);
    // A chunk may take it longer than that, and would then be cancelled and sent again for ever.
    this.#gapMs = Math.max(this.#gapMs, snubAfterMs);
  }

  /** Ends an expired snub; true if it did. */
  revive(now: number): boolean {
    if (this.#reviveAt === undefined || now < this.#reviveAt) return false;
    this.#reviveAt = undefined;
    return true;
  }

  /**
   * A completely silent peer is sending again, so it was unable to respond rather than unwilling. True if that ends a
   * snub, which happens only once until the peer delivers.
   */
  forgive(): boolean {
    if (this.#reviveAt === undefined || !this.#mayForgive) return false;
    this.#reviveAt = undefined;
    this.#mayForgive = false;
    return true;
  }

  /** The machine has slept, so the time since the last response does not count. */
  woke(now: number): void {
    this.#respondedAt = now;
  }

  get #windowSlots(): number {
    const free = Math.ceil((this.#window.bytes - this.#pendingBytes) / this.chunkBytes);
    return Math.min(free, Math.floor(this.#queueLimit) - this.#requests.size);
  }

  #updateRatio(file: Resource | undefined, sample: number): void {
    const before = (file && this.#ratios.get(file)) ?? sample;
    this.#ratio = Math.max(MIN_RATIO, before + (sample - before) * RATIO_WEIGHT);
    if (file && (before < 1 || sample < 1)) this.#ratios.set(file, this.#ratio);
  }

  #complete(request: number, now: number): Flight | undefined {
    const flight = this.#requests.get(request) ?? this.#withdrawn.get(request);
    if (!flight) return undefined;
    if (this.#requests.delete(request)) this.#pendingBytes -= flight.wireBytes;
    this.#withdrawn.delete(request);
    this.#gapMs += (now - this.#respondedAt - this.#gapMs) / 2;
    this.#respondedAt = now;
    return flight;
  }
}
