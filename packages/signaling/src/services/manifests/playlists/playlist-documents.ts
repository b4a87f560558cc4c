import { deflateRawSync, inflateRawSync } from "node:zlib";
import { lenientText, second } from "@rivulet/sdk/protocol";
import { type ByteCache, keyFor, shared } from "../common/cache.ts";
import type { Caller } from "../common/caller.ts";
import { type Failure, isOfOrigin, isOriginOutage, isOutage, RETRY_MS } from "../common/failure.ts";
import { folderOf } from "../common/naming.ts";
import type { ByteRange, Section } from "../common/section.ts";
import { RECHECK_MS } from "../digests/access.ts";
import type { CachingParts } from "../origin/common-parts.ts";
import { CODINGS, decompress } from "../origin/content-coding.ts";
import {
  hasValidator,
  type ResponseDate,
  strongValidators,
  type Validators,
} from "../origin/response-head.ts";
import {
  type Abridged,
  abridge,
  abridgeEnds,
  LONG_PLAYLIST_BYTES,
  type Middle,
  memoryOfMiddle,
} from "./abridging.ts";
import type { DocumentRequest, FetchDocument } from "./presentation.ts";

/** Whose requests these are, and how old a document may be. */
export interface Reading {
  readonly caller: Caller;
  /** Who has read a complete playlist keeps it when its signature expires, as a player does. */
  readonly reader: string;
  readonly maxAgeMs: number;
  /** In its place, for a live playlist and for one that the next broadcast's may replace. Default: `RECHECK_MS`. */
  readonly recheckMs?: number;
  /** It has to show a live playlist as it is now: from an origin map if possible, and never by an earlier response or failure. */
  readonly isWitness?: boolean;
  /** It needs only the newest segments, so it may get an `Abridged` playlist. */
  readonly isAtEdge?: boolean;
  /** Called when it gets the response to another reading's request, which the origin may have sent before this one began. */
  readonly onJoined?: (() => void) | undefined;
  /** See `Turn`. */
  readonly isReserved?: boolean;
  readonly onBytes?: ((bytes: number) => void) | undefined;
}

interface Stored {
  readonly type: "fetched";
  readonly foundAt: URL;
  /** How far the origin's wall clock is ahead of the service's clock. */
  readonly offsetMs: number;
  readonly compressed: Uint8Array;
  /** Set if it is abridged. */
  readonly middle: Middle | undefined;
  /** Set for a long live playlist. */
  readonly validators: Validators | undefined;
  readonly kind: "fixed" | "ended" | "live";
  readonly atMs: number;
}

/** Memory of an entry beside its text and URL, about. */
const ENTRY_BYTES = 512;

/** Playlists, MPDs and segment indexes by their whole URLs: who cannot read one learns nothing from it. */
export class PlaylistDocuments {
  readonly #parts: CachingParts;
  readonly #stored: ByteCache<Stored>;
  readonly #failures: ByteCache<{ readonly failure: Failure; readonly untilMs: number }>;
  readonly #readers: ByteCache<true>;
  readonly #fetching = new Map<string, Promise<Stored | Failure>>();

  constructor(parts: CachingParts) {
    const { create } = parts.caches;
    const eighth = parts.cacheBytes / 8;
    this.#parts = parts;
    this.#stored = create(
      6 * eighth,
      (one) => one.compressed.length + memoryOfMiddle(one.middle) + one.foundAt.href.length + ENTRY_BYTES,
    );
    this.#failures = create(eighth, () => ENTRY_BYTES);
    this.#readers = create(eighth, () => 0);
  }

  has(url: URL, caller: Caller): boolean {
    const key = keyOf({ url }, caller);
    return this.#stored.has(key) || this.#failures.has(key) || this.#fetching.has(key);
  }

  for(reading: Reading): FetchDocument {
    return async (request) => {
      const found = await this.#get(request, reading);
      if (found.type === "failed") return found;
      const { type, foundAt, compressed, offsetMs } = found;
      const originTimeMs = this.#parts.clock.now() + offsetMs;
      return { type, foundAt, bytes: inflateRawSync(compressed), originTimeMs };
    };
  }

  async #get(request: DocumentRequest, reading: Reading): Promise<Stored | Failure> {
    const { caller, reader, maxAgeMs, isWitness, recheckMs = isWitness ? 0 : RECHECK_MS } = reading;
    const key = keyOf(request, caller);
    const any = this.#stored.get(key);
    const stored = any?.middle && !reading.isAtEdge ? undefined : any;
    const now = this.#parts.clock.now();
    const last = this.#failures.get(key);
    const failed = isWitness && last?.failure.retryAfterMs === undefined ? undefined : last;
    const isFresh = stored && now - stored.atMs < (stored.kind === "fixed" ? maxAgeMs : recheckMs);
    // Another fetch of this URL may be stuck in the queue.
    const running = `${Boolean(reading.isReserved)} ${Boolean(reading.isAtEdge)} ${key}`;
    const known =
      (isFresh ? stored : undefined) ?? (failed && now < failed.untilMs ? failed.failure : undefined);
    if (!known && this.#fetching.has(running)) reading.onJoined?.();
    const found =
      known ?? (await shared(this.#fetching, running, () => this.#fetch(request, reading, stored)));
    const admission = keyFor(key, reader);
    if (found.type !== "failed") this.#readers.set(admission, true);
    if (found.type !== "failed" || !stored || (isWitness && stored.kind !== "fixed")) return found;
    const isKept = isOutage(found) || (found.code === "origin-failed" && stored.kind !== "live");
    if (isOriginOutage(found) || (isKept && this.#readers.has(admission))) return stored;
    return found;
  }

  async #fetch(
    request: DocumentRequest,
    { caller, isReserved, isAtEdge, onBytes }: Reading,
    last: Stored | undefined,
  ): Promise<Stored | Failure> {
    const { url, range, maxBytes } = request;
    const key = keyOf(request, caller);
    const chunks: Uint8Array[] = [];
    const receive = () => (chunk: Uint8Array) => void chunks.push(chunk);
    const response = await this.#parts.fetcher.get(
      {
        ...request,
        ...(!range && { codings: CODINGS }),
        validators: last?.validators,
        receive,
        isPlaylist: true,
      },
      { caller, lane: folderOf(url.href), isUrgent: true, isReserved, onBytes },
    );
    const fail = (failure: Failure): Failure => {
      const untilMs =
        this.#parts.clock.now() + (failure.retryAfterMs ?? (last?.kind === "live" ? second : RETRY_MS));
      if (isOfOrigin(failure)) this.#failures.set(key, { failure, untilMs });
      return failure;
    };
    if (response.type === "failed") return fail(response);
    const { coding, date } = response.head;
    const keep = (content: Omit<Stored, "type" | "foundAt" | "offsetMs" | "atMs">): Stored => {
      const atMs = this.#parts.clock.now();
      const offsetMs = originTime(date, Date.now()) - atMs;
      const stored = { ...content, type: "fetched", foundAt: response.url, offsetMs, atMs } as const;
      this.#stored.set(key, stored);
      return stored;
    };
    if (last && response.type === "unchanged") return keep(last);
    const whole = await decompress(Buffer.concat(chunks), { url, coding, maxBytes });
    if (!Buffer.isBuffer(whole)) return fail(whole);
    const abridged = isAtEdge && !range ? await this.#abridge(whole, last?.middle) : undefined;
    const bytes = abridged?.bytes ?? whole;
    const kind = range ? "fixed" : kindOf(bytes);
    const validators = strongValidators(response.head);
    const isLong = kind === "live" && whole.length >= LONG_PLAYLIST_BYTES;
    return keep({
      // A copy, as the result is a view of a larger buffer.
      compressed: new Uint8Array(deflateRawSync(bytes, { level: 1 })),
      middle: abridged?.middle,
      validators: isLong && hasValidator(validators) ? validators : undefined,
      kind,
    });
  }

  async #abridge(whole: Buffer, middle: Middle | undefined): Promise<Abridged | undefined> {
    const { options } = this.#parts;
    const read = async ({ offset, sizeBytes }: ByteRange) => whole.subarray(offset, offset + sizeBytes);
    return (middle && (await abridgeEnds(middle, { head: whole, read }, options))) ?? abridge(whole, options);
  }
}

function keyOf({ url, range }: Section, { site }: Caller): string {
  return keyFor(url.href, range?.offset, range?.sizeBytes, site);
}

function kindOf(bytes: Buffer): Stored["kind"] {
  const text = lenientText(bytes);
  if (!text.includes("#EXTM3U")) return /type\s*=\s*["']dynamic/.test(text) ? "live" : "ended";
  if (text.includes("#EXT-X-STREAM-INF")) return "fixed";
  return !text.includes("#EXT-X-ENDLIST") ? "live" : /PLAYLIST-TYPE:\s*VOD/.test(text) ? "fixed" : "ended";
}

/** Our own clock is more precise than `Date`, so it counts unless the response shows that it differs from the origin's. */
export function originTime(date: ResponseDate | undefined, nowMs: number): number {
  if (!date) return nowMs;
  // Some caches keep `Date` and others renew it, so `Age` only widens what is plausible.
  return nowMs >= date.timeMs && nowMs <= date.timeMs + date.ageMs + second ? nowMs : date.timeMs;
}
