import type { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import type { Geometry } from "../../content/geometry.ts";
import type { CompressedSize, OriginFailure, OriginFetchId, OriginSpeed } from "../io.ts";

/** An origin request in flight, for a run of pieces of one resource. */
export interface OriginFetch {
  readonly fetch: OriginFetchId;
  readonly resource: number;
  /** The whole resource was requested, not a range. */
  readonly whole: boolean;
  /** When it was requested. */
  readonly at: number;
  /** It was assigned to another peer. */
  readonly takenOver: boolean;
  /**
   * The pieces that the plan commits to. For a long request only the next few, so that peers can take over the rest.
   */
  first: number;
  count: number;
  /** The piece after the last one that was requested. */
  limit: number;
  /** The first piece that has not arrived yet. */
  next: number;
}

/** What is known about the origin's handling of one resource. */
interface ResourceStatus {
  /** It ignores `Range`, and always sends the whole resource. */
  wholeOnly: boolean;
  /** It has sent a piece, so `wholeOnly` is known. */
  hasSent: boolean;
  /** Undefined unless it is known to compress the whole resource. */
  compressed: CompressedSize | undefined;
  /** Its compressed stream was cancelled in favour of ranges. Another one would cost more than was saved. */
  hasLeftStream: boolean;
  /** The plain and the compressed size of the gzip chunks that peers sent. */
  readonly gzipSamples: { bytes: number; wireBytes: number };
  /** When a peer first and last sent a chunk of it. */
  firstChunkAt?: number;
  chunkAt: number;
  /** Its bytes differ from the manifest. */
  stale: boolean;
  /** Consecutive failures. */
  failures: number;
  /** The end of the retry backoff. */
  retryAt: number;
  lastError: RivuletError | undefined;
}

/** An origin counts as fast until it is measured: 100 Mbit/s. */
export const UNMEASURED_BYTES_PER_SECOND = 12_500_000;

const BETWEEN_RANGES_MS = second / 4;

const RETRY_FIRST_MS = 2 * second;
const RETRY_MAX_MS = 60 * second;

/** The origin requests in flight for one content, and the origin's status for each resource. */
export class OriginFetches {
  /** It has answered a range request with a whole resource. */
  ignoresRanges = false;
  readonly #geometry: Geometry;
  readonly #active = new Map<OriginFetchId, OriginFetch>();
  readonly #statuses = new Map<number, ResourceStatus>();
  #firstPieceMs: number | undefined;
  /** When a piece last arrived, or a request started while none was in flight. */
  #progressAt = Number.NEGATIVE_INFINITY;
  /** The last request that started while none was in flight. Only its first piece measures the response time. */
  #unqueued: OriginFetchId | undefined;

  constructor(geometry: Geometry) {
    this.#geometry = geometry;
  }

  get active(): readonly OriginFetch[] {
    return [...this.#active.values()];
  }

  get count(): number {
    return this.#active.size;
  }

  get(fetch: OriginFetchId): OriginFetch | undefined {
    return this.#active.get(fetch);
  }

  /** The request that is committed to this piece, if any. */
  covering(piece: number): OriginFetch | undefined {
    for (const fetch of this.#active.values()) {
      if (piece >= fetch.next && piece < fetch.first + fetch.count) return fetch;
    }
    return undefined;
  }

  /** Approximately how many committed bytes have yet to arrive. */
  get pendingBytes(): number {
    let bytes = 0;
    for (const fetch of this.#active.values()) bytes += this.pendingBytesOf(fetch);
    return bytes;
  }

  pendingBytesOf({ first, count, next }: OriginFetch): number {
    return (first + count - next) * this.#geometry.length(first);
  }

  /** The lowest piece of all requests; `Infinity` without any. */
  get firstPiece(): number {
    return Math.min(...Array.from(this.#active.values(), ({ first }) => first));
  }

  start(fetch: OriginFetch): void {
    if (this.#active.size === 0) [this.#progressAt, this.#unqueued] = [fetch.at, fetch.fetch];
    this.#active.set(fetch.fetch, fetch);
  }

  end(fetch: OriginFetchId): OriginFetch | undefined {
    const ended = this.#active.get(fetch);
    this.#active.delete(fetch);
    return ended;
  }

  /** A piece has arrived, which also clears the resource's errors. */
  arrived(fetch: OriginFetch, piece: number, now: number): void {
    if (fetch.next === fetch.first && fetch.fetch === this.#unqueued) {
      const ms = now - fetch.at;
      this.#firstPieceMs = this.#firstPieceMs === undefined ? ms : (this.#firstPieceMs + ms) / 2;
    }
    fetch.next = Math.max(fetch.next, piece + 1);
    fetch.count = Math.max(fetch.count, fetch.next - fetch.first);
    this.#progressAt = now;
    const status = this.status(fetch.resource);
    status.hasSent = true;
    status.failures = 0;
    status.lastError = undefined;
  }

  /** Smoothed time from a request to its first piece; undefined until one has arrived. */
  get firstPieceMs(): number | undefined {
    return this.#firstPieceMs;
  }

  /** True during a request, and in the short gap between two. */
  isInUse(now: number): boolean {
    return this.#active.size > 0 || now < this.#progressAt + BETWEEN_RANGES_MS;
  }

  /**
   * The expected time for the origin to send this many bytes. A stalled origin needs at least as long as it has
   * stalled.
   */
  deliveryMs(
    bytes: number,
    { now, originSpeed }: { readonly now: number; readonly originSpeed: OriginSpeed | undefined },
  ): number {
    const bytesPerSecond = originSpeed?.bytesPerSecond ?? UNMEASURED_BYTES_PER_SECOND;
    return Math.max((bytes * second) / bytesPerSecond, this.#active.size > 0 ? now - this.#progressAt : 0);
  }

  /** The origin ignored `Range`, and is sending the whole resource. */
  becameWhole(fetch: OriginFetch): void {
    this.status(fetch.resource).wholeOnly = true;
    this.ignoresRanges = true;
    this.commitToAll(fetch);
    fetch.next = fetch.first;
  }

  /** The request brings the whole resource, and cannot be replaced by a shorter one. */
  commitToAll(fetch: OriginFetch): void {
    const { first, count } = this.#geometry.piecesOf(fetch.resource);
    fetch.first = first;
    fetch.count = count;
    fetch.limit = first + count;
  }

  failed(resource: number, failure: OriginFailure, now: number): void {
    const status = this.status(resource);
    status.failures++;
    status.lastError = failure.error;
    const backoffMs = Math.min(RETRY_MAX_MS, RETRY_FIRST_MS * 2 ** (status.failures - 1));
    status.retryAt = now + (failure.kind === "unreachable" ? backoffMs : RETRY_MAX_MS);
    if (failure.kind === "changed") status.stale = true;
  }

  /** The page requested the resource again. It has its own retry policy, so ours does not delay it. */
  resetBackoff(resource: number): void {
    const status = this.#statuses.get(resource);
    if (!status) return;
    status.retryAt = 0;
    status.hasLeftStream = false;
  }

  /** True while any resource's last request has failed. */
  get hasErrors(): boolean {
    for (const { lastError } of this.#statuses.values()) if (lastError) return true;
    return false;
  }

  status(resource: number): ResourceStatus {
    let status = this.#statuses.get(resource);
    if (!status) {
      status = {
        wholeOnly: false,
        hasSent: false,
        compressed: undefined,
        hasLeftStream: false,
        gzipSamples: { bytes: 0, wireBytes: 0 },
        chunkAt: 0,
        stale: false,
        failures: 0,
        retryAt: 0,
        lastError: undefined,
      };
      this.#statuses.set(resource, status);
    }
    return status;
  }

  /** Drops the status of resources that a live content has evicted. */
  forget(): void {
    for (const resource of this.#statuses.keys())
      if (!this.#geometry.hasResource(resource)) this.#statuses.delete(resource);
  }
}
