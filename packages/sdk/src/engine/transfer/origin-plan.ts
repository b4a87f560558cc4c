import { KIB, MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import type { OriginFetchId, OriginReason } from "../io.ts";
import {
  isCheaperByRanges,
  isStream,
  isWantedCompressed,
  mayBeStream,
  needsStream,
} from "./compressed-origin.ts";
import type { DueWindow } from "./deadlines.ts";
import type { OriginFetch } from "./origin-fetches.ts";
import { type OriginNeeds, type OriginPlanInput, originNeeds } from "./origin-needs.ts";
import { originReason } from "./origin-reason.ts";
import { isKnownPeer, type TransferState } from "./piece-sources.ts";
import { MAX_LEAD_MS } from "./segment-deadline.ts";

/** A range to request from the origin, in pieces. */
export interface OriginRun {
  readonly resource: number;
  readonly first: number;
  /** The piece for which it is requested. A whole resource may begin before that. */
  readonly needed: number;
  /** How many pieces the plan commits to. */
  readonly count: number;
  /** The end of the request, exclusive. */
  readonly limit: number;
  /** It is the whole resource. */
  readonly whole: boolean;
  /** Its first piece is assigned to another peer. */
  readonly takenOver: boolean;
  /** See `OriginFetch`. */
  readonly isEarly: boolean;
  /** Connected peers have all its pieces. */
  readonly isOnPeers: boolean;
  readonly reason: OriginReason;
}

interface OriginPlan {
  readonly runs: readonly OriginRun[];
  /** Running requests to cancel, because nothing that they would send next is needed. */
  readonly cancel: readonly OriginFetchId[];
  /** When to plan again if nothing happens before. */
  readonly wakeAt: number;
}

/**
 * Requests from the origin what no peer can send, and what would otherwise miss its deadline. Cancels a running request
 * once peers will send the rest.
 */
export function planOrigin(input: OriginPlanInput): OriginPlan {
  for (const fetch of input.transfer.origin.active) extendCommitment(input, fetch);
  const needs = originNeeds(input);
  const cancel = uselessFetches(input.transfer, needs.cancellable);
  const ended = cancel.flatMap((fetch) => input.transfer.origin.end(fetch) ?? []);
  // A stream has covered all pieces, so its gaps were not considered yet.
  const open = ended.some((fetch) => isStream(input.transfer, fetch)) ? originNeeds(input) : needs;
  return { runs: originRuns(input, open), cancel, wakeAt: open.wakeAt };
}

/** True if each request for the resource brings all of it. */
function isWholeOnly({ origin, wants }: TransferState, resource: number): boolean {
  return origin.status(resource).wholeOnly || wants.isWholeOnly(resource);
}

/** A request is cancelled and restarted further on if that skips at least this many unneeded bytes. */
const MIN_SKIP_BYTES = 512 * KIB;

/** How many blocks of a request the plan commits to. A peer that connects later may take over the rest. */
const RUN_BLOCKS = 4;

function runPieces({ geometry, options }: TransferState, resource: number): number {
  return Math.ceil((RUN_BLOCKS * options.assignmentBlockBytes) / geometry.resource(resource).pieceBytes);
}

/** True for a request of more than the blocks that the plan commits to. */
export function isLongFetch(transfer: TransferState, { resource, first, limit }: OriginFetch): boolean {
  return limit - first > runPieces(transfer, resource);
}

/**
 * Cancelling a response loses what is in flight. Peers do not make up for that in a rest that is due this soon and is no
 * larger than this.
 */
const SHORT_REST_MS = 1 * second;
const SHORT_REST_BYTES = 8 * MIB;

function hasShortRest(
  { transfer, due, context }: OriginPlanInput,
  { first, count, limit, resource }: OriginFetch,
): boolean {
  const restBytes = (limit - first - count) * transfer.geometry.resource(resource).pieceBytes;
  const last = restBytes > 0 && restBytes <= SHORT_REST_BYTES && due.find(({ piece }) => piece === limit - 1);
  return !!last && last.window.isMeasured && last.dueAt < context.now + SHORT_REST_MS;
}

/** Commits to more of a long request while no peer can send those pieces. The request is cancelled where that ends. */
function extendCommitment(input: OriginPlanInput, fetch: OriginFetch): void {
  const { first, count, next, limit, resource } = fetch;
  const ahead = runPieces(input.transfer, resource);
  const span = { from: first + count, limit: Math.min(limit, next + ahead), isRunning: true };
  fetch.count = (hasShortRest(input, fetch) ? limit : endWithoutPeers(input, span)) - first;
}

/**
 * The end of the stretch from `from`, up to `limit`, that only the origin can send, apart from gaps too small to skip.
 * A new request ends before the first piece that a peer may send. A running one is not cancelled for a few.
 */
function endWithoutPeers(
  { transfer, sources }: OriginPlanInput,
  { from, limit, isRunning }: { from: number; limit: number; isRunning: boolean },
): number {
  const { geometry, pieces, origin } = transfer;
  let end = from;
  for (let piece = from, gapBytes = 0; piece < limit && gapBytes < MIN_SKIP_BYTES; piece++) {
    const isOpen = pieces.missing(piece) && !origin.covering(piece);
    if (isOpen && !isKnownPeer(sources.sourceOf(piece))) [end, gapBytes] = [piece + 1, 0];
    // The blocks of a live segment are all smaller than such a gap.
    else if (!isRunning && (isOpen || (geometry.isBroadcast && transfer.wants.playing))) break;
    else gapBytes += geometry.length(piece);
  }
  return end;
}

/** The running requests whose remaining pieces, or a long stretch of the next ones, are not needed. */
function uselessFetches(transfer: TransferState, cancellable: ReadonlySet<number>): OriginFetchId[] {
  const { geometry, pieces, wants, origin } = transfer;
  const useless = origin.active.filter((fetch) => {
    const { resource, first, count, next } = fetch;
    const status = origin.status(resource);
    const hasRanges = !isWholeOnly(transfer, resource);
    if (hasRanges && isStream(transfer, fetch) && isCheaperByRanges(transfer, fetch)) {
      status.hasLeftStream = true;
      return true;
    }
    // A response that no range can resume continues until the rest has arrived, whatever peers promise.
    const isResumable = hasRanges && !mayBeStream(transfer, fetch);
    const useful = (piece: number): boolean =>
      pieces.missing(piece) && wants.covers(piece) && !(isResumable && cancellable.has(piece));
    const end = first + count;
    let skippable = 0;
    let piece = next;
    for (; piece < end && !useful(piece); piece++) skippable += geometry.locate(piece).length;
    return piece >= end || (skippable >= MIN_SKIP_BYTES && isResumable);
  });
  return useless.map(({ fetch }) => fetch);
}

/**
 * While peers are delivering, a range holds this much of the downlink's spare capacity, and at least two round trips.
 */
const SHARED_RUN_MS = 40;
/** The next range is requested when this share of a range is still in flight. */
const OVERLAP = 2 / 3;
/** CDNs bill a request like about 12 kB. After `PEERS_START_MS`, peers must save this much for each range request. */
const REQUEST_COST_BYTES = 16 * KIB;
const PEERS_START_MS = 1 * second;
export const FAR_ORIGIN_MS = 60;
const MIN_RUN_BYTES = 128 * KIB;
const UNMEASURED_RUN_BYTES = 256 * KIB;

/**
 * The range size while peers share the downlink. A long response would send what peers could, and fill the downlink's
 * queue so that their packets are dropped.
 */
function sharedRunBytes(
  { context: { originSpeed, now }, sources }: OriginPlanInput,
  { since }: DueWindow,
): number {
  if (!originSpeed) return UNMEASURED_RUN_BYTES;
  const { bytesPerSecond, responseMs } = originSpeed;
  // Short ranges would keep a distant origin's congestion window small, and would overflow the queue anyway.
  if (responseMs > FAR_ORIGIN_MS) return Number.POSITIVE_INFINITY;
  const peerRate = sources.bytesPerSecond ?? 0;
  const breakEvenBytes = now > since + PEERS_START_MS ? (REQUEST_COST_BYTES * bytesPerSecond) / peerRate : 0;
  const leftPerSecond = bytesPerSecond - peerRate;
  return Math.max(
    MIN_RUN_BYTES,
    breakEvenBytes,
    Math.max(SHARED_RUN_MS * leftPerSecond, 2 * responseMs * bytesPerSecond) / second,
  );
}

/** An origin may have sent much of a file of this size before a cancellation reaches it. */
const SMALL_FILE_BYTES = 4 * MIB;

/**
 * An origin that ignores `Range` sends the whole file for each range, so further ranges wait for its first response.
 * Those of a large file do not wait for a distant origin: they would be late, and a cancellation wastes little of it.
 */
function awaitsFirstResponse({ transfer, context }: OriginPlanInput, resource: number): boolean {
  const isFar = (context.originSpeed?.responseMs ?? 0) > FAR_ORIGIN_MS;
  const isLarge = transfer.geometry.resource(resource).sizeBytes > SMALL_FILE_BYTES;
  return !transfer.origin.status(resource).hasSent && !(isFar && isLarge);
}

/** The ranges to request, earliest deadline first. Adjacent needed pieces of one resource form one range. */
function originRuns(
  input: OriginPlanInput,
  { needs, takenOver, early, withPeerSource }: OriginNeeds,
): OriginRun[] {
  const { transfer, context, due } = input;
  const { geometry, origin, options, wants } = transfer;
  const runs: OriginRun[] = [];
  const taken = new Set<number>();
  /** Bytes in flight, per resource and in total. */
  const inFlight = new Map<number, number>();
  for (const fetch of origin.active) add(inFlight, fetch.resource, origin.pendingBytesOf(fetch));
  let { pendingBytes } = origin;
  const streamed = new Map<number, boolean>();
  // Long downloads do not count against the limit, so that they cannot block the page's other files.
  const isShort = (fetch: OriginFetch) => !isLongFetch(transfer, fetch);
  let freeSlots =
    options.maxOriginFetches - origin.active.filter(isShort).length - context.otherContents.originFetches;
  for (const { piece, window } of due) {
    const need = needs.get(piece);
    if (need === undefined || need === "coalesced" || taken.has(piece)) continue;
    const { resource } = geometry.locate(piece);
    // A queued piece may still come from peers. Without peers, request it immediately, as the browser would.
    if (freeSlots <= 0 && !(wants.alone && need === "immediate")) continue;
    const isStreamed = streamed.get(resource) ?? needsStream(transfer, resource);
    streamed.set(resource, isStreamed);
    if (isStreamed && origin.active.some((fetch) => fetch.whole && fetch.resource === resource)) continue;
    // More requests would only slow down the earliest piece.
    if (need === "queued" && (inFlight.get(resource) ?? 0) >= options.assignmentBlockBytes) continue;
    const isNextRange = need === "queued" && window.kind === "file" && inFlight.has(resource);
    if (isNextRange && awaitsFirstResponse(input, resource)) continue;
    // A fixed deadline leaves no time for short ranges once a piece has fallen back.
    const maxSharedBytes = window.isMeasured ? sharedRunBytes(input, window) : Number.POSITIVE_INFINITY;
    const isStalled = origin.deliveryMs(0, context) >= MAX_LEAD_MS;
    if (withPeerSource.has(piece) && pendingBytes > OVERLAP * maxSharedBytes && !isStalled && !isStreamed)
      continue;
    const all = geometry.piecesOf(resource);
    const last = all.first + all.count - 1;
    let first = piece;
    let end = piece;
    let bytes = 0;
    while (
      end <= last &&
      needs.has(end) &&
      !taken.has(end) &&
      bytes < RUN_BLOCKS * options.assignmentBlockBytes
    ) {
      // The last piece of a resource is not worth a request of its own.
      if (withPeerSource.has(end) && bytes >= maxSharedBytes && end < last) break;
      bytes += geometry.length(end++);
    }
    // Without useful peers, one request fetches the remainder. Under a fixed deadline, peers may still connect in time.
    const mayGetHelp = !window.isMeasured && context.pendingPeers.length > 0;
    // A long range also repeats stored pieces, which could make it larger than the compressed file.
    const isLong = !withPeerSource.has(end - 1) && !mayGetHelp && !isWantedCompressed(transfer, resource);
    const span = { from: end, limit: wants.requestEnd(piece), isRunning: false };
    let limit = isLong && !taken.has(end) ? endWithoutPeers(input, span) : end;
    while (end < Math.min(limit, first + runPieces(transfer, resource))) bytes += geometry.length(end++);
    const wholeOnly = isWholeOnly(transfer, resource);
    if (wholeOnly || isStreamed) {
      // One response has the whole resource; a second request would only add egress.
      if (inFlight.has(resource) && wholeOnly) continue;
      first = all.first;
      end = last + 1;
      limit = end;
    }
    for (let one = first; one < end; one++) taken.add(one);
    add(inFlight, resource, bytes);
    pendingBytes += bytes;
    const whole = limit - first === all.count;
    const isOnPeers = areOnPeers(transfer, first, limit);
    runs.push({
      resource,
      first,
      needed: piece,
      count: end - first,
      limit,
      whole,
      takenOver: takenOver.has(piece),
      isEarly: early.has(piece),
      isOnPeers,
      reason: originReason(input, { piece, window }),
    });
    freeSlots--;
  }
  return runs;
}

function areOnPeers({ availability }: TransferState, first: number, end: number): boolean {
  for (let piece = first; piece < end; piece++) if (availability.of(piece) === 0) return false;
  return true;
}

function add(sums: Map<number, number>, key: number, value: number): void {
  sums.set(key, (sums.get(key) ?? 0) + value);
}
