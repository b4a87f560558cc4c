import { KIB, MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import type { OriginReason } from "../io.ts";
import { areRangesLate, isWantedCompressed, needsStream } from "./compressed-origin.ts";
import type { DuePiece, DueWindow } from "./deadlines.ts";
import type { OriginFetch } from "./origin-fetches.ts";
import type { OriginNeeds, OriginPlanInput } from "./origin-needs.ts";
import { originReason } from "./origin-reason.ts";
import { isKnownPeer, type TransferState } from "./piece-sources.ts";
import { MAX_LEAD_MS } from "./segment-deadline.ts";

/* Turns the pieces that the origin has to send into range requests. */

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
  /** Connected peers have all its pieces. */
  readonly isOnPeers: boolean;
  readonly reason: OriginReason;
}

/** The needs, and the origin's load with the running requests and the runs that are planned so far. */
interface Draft extends OriginNeeds {
  /** The pieces of the planned runs. */
  readonly taken: Set<number>;
  /** Bytes in flight, by resource. */
  readonly inFlight: Map<number, number>;
  /** Bytes in flight, in total. */
  pendingBytes: number;
  freeSlots: number;
}

/** A due piece at which a run may begin. */
interface Start extends DuePiece {
  readonly resource: number;
  /** Its resource is to be requested as one compressed stream. */
  readonly isStreamed: boolean;
}

/** The ranges to request, earliest deadline first. Adjacent needed pieces of one resource form one range. */
export function originRuns(input: OriginPlanInput, needs: OriginNeeds): OriginRun[] {
  const { transfer } = input;
  const draft = newDraft(input, needs);
  const runs: OriginRun[] = [];
  const streamed = new Map<number, boolean>();
  for (const one of input.due) {
    if (!mayBeginRun(input, draft, one)) continue;
    const { resource } = transfer.geometry.locate(one.piece);
    const isStreamed =
      streamed.get(resource) ??
      (needsStream(transfer, resource) || areRangesLate(transfer, resource, one.window, input.context.now));
    streamed.set(resource, isStreamed);
    const start = { ...one, resource, isStreamed };
    if (waitsForResource(input, draft, start) || waitsForDownlink(input, draft, start)) continue;
    runs.push(addRun(input, draft, start));
  }
  return runs;
}

function newDraft({ transfer, context }: OriginPlanInput, needs: OriginNeeds): Draft {
  const { origin, options } = transfer;
  const inFlight = new Map<number, number>();
  for (const fetch of origin.active) add(inFlight, fetch.resource, origin.pendingBytesOf(fetch));
  // Long downloads do not count against the limit, so that they cannot block the page's other files.
  const short = origin.active.filter((fetch) => !isLongFetch(transfer, fetch));
  const freeSlots = options.maxOriginFetches - short.length - context.otherContents.originFetches;
  return { ...needs, taken: new Set(), inFlight, pendingBytes: origin.pendingBytes, freeSlots };
}

/** True if the piece needs a request of its own, and there is a slot for it. */
function mayBeginRun(
  { transfer }: OriginPlanInput,
  { needs, taken, freeSlots }: Draft,
  { piece }: DuePiece,
): boolean {
  const need = needs.get(piece);
  if (need === undefined || need === "coalesced" || taken.has(piece)) return false;
  // A queued piece may still come from peers. Without peers, request it immediately, as the browser would.
  return freeSlots > 0 || (transfer.wants.alone && need === "immediate");
}

/** True if an earlier request for the same resource has to make progress first. */
function waitsForResource(
  input: OriginPlanInput,
  { needs, inFlight }: Draft,
  { piece, window, resource, isStreamed }: Start,
): boolean {
  const { transfer } = input;
  if (isStreamed && transfer.origin.active.some((fetch) => fetch.whole && fetch.resource === resource))
    return true;
  // One response has the whole resource; a second request would only add egress.
  if (inFlight.has(resource) && isWholeOnly(transfer, resource)) return true;
  if (needs.get(piece) !== "queued") return false;
  // More requests would only slow down the earliest piece.
  if ((inFlight.get(resource) ?? 0) >= transfer.options.assignmentBlockBytes) return true;
  return window.kind === "file" && inFlight.has(resource) && awaitsFirstResponse(input, resource);
}

/** True if a peer could send the piece, and an origin that is not stalled has its share of the downlink in flight. */
function waitsForDownlink(
  input: OriginPlanInput,
  { withPeerSource, pendingBytes }: Draft,
  { piece, window, isStreamed }: Start,
): boolean {
  const isStalled = input.transfer.origin.deliveryMs(0, input.context) >= MAX_LEAD_MS;
  return (
    withPeerSource.has(piece) &&
    pendingBytes > OVERLAP * maxSharedBytes(input, window) &&
    !isStalled &&
    !isStreamed
  );
}

/** The end of the adjacent needed pieces that fit into one range. */
function endOfNeeds(
  input: OriginPlanInput,
  { needs, taken, withPeerSource }: Draft,
  { piece, window, resource }: Start,
): number {
  const { geometry, options } = input.transfer;
  const all = geometry.piecesOf(resource);
  const last = all.first + all.count - 1;
  const maxBytes = RUN_BLOCKS * options.assignmentBlockBytes;
  let end = piece;
  for (let bytes = 0; end <= last && needs.has(end) && !taken.has(end) && bytes < maxBytes;) {
    // The last piece of a resource is not worth a request of its own.
    if (withPeerSource.has(end) && bytes >= maxSharedBytes(input, window) && end < last) break;
    bytes += geometry.length(end++);
  }
  return end;
}

/** The end of the request for needed pieces up to `end`. Without useful peers, one request fetches the remainder. */
function endOfRequest(
  input: OriginPlanInput,
  { taken, withPeerSource }: Draft,
  { piece, window, resource }: Start,
  end: number,
): number {
  const { transfer, context } = input;
  // Under a fixed deadline, peers may still connect in time.
  const mayGetHelp = !window.isMeasured && context.pendingPeers.length > 0;
  // A long range also repeats stored pieces, which could make it larger than the compressed file.
  if (withPeerSource.has(end - 1) || mayGetHelp || isWantedCompressed(transfer, resource) || taken.has(end))
    return end;
  return endWithoutPeers(input, { from: end, limit: transfer.wants.requestEnd(piece), isRunning: false });
}

/** Sizes the run that begins at `start`, and counts it in the draft. */
function addRun(input: OriginPlanInput, draft: Draft, start: Start): OriginRun {
  const { transfer } = input;
  const { piece, resource } = start;
  const all = transfer.geometry.piecesOf(resource);
  let first = piece;
  let end = endOfNeeds(input, draft, start);
  let limit = endOfRequest(input, draft, start, end);
  end = Math.max(end, Math.min(limit, first + runPieces(transfer, resource)));
  let bytes = 0;
  for (let one = first; one < end; one++) bytes += transfer.geometry.length(one);
  if (start.isStreamed || isWholeOnly(transfer, resource)) {
    first = all.first;
    end = limit = first + all.count;
  }
  for (let one = first; one < end; one++) draft.taken.add(one);
  add(draft.inFlight, resource, bytes);
  draft.pendingBytes += bytes;
  draft.freeSlots--;
  return {
    resource,
    first,
    needed: piece,
    count: end - first,
    limit,
    whole: limit - first === all.count,
    takenOver: draft.takenOver.has(piece),
    isOnPeers: areOnPeers(transfer, first, limit),
    reason: originReason(input, start),
  };
}

/** True if each request for the resource brings all of it. */
export function isWholeOnly({ origin, wants }: TransferState, resource: number): boolean {
  return origin.status(resource).wholeOnly || wants.isWholeOnly(resource);
}

/** A request is cancelled and restarted further on if that skips at least this many unneeded bytes. */
export const MIN_SKIP_BYTES = 512 * KIB;

/** How many blocks of a request the plan commits to. A peer that connects later may take over the rest. */
const RUN_BLOCKS = 4;

export function runPieces({ geometry, options }: TransferState, resource: number): number {
  return Math.ceil((RUN_BLOCKS * options.assignmentBlockBytes) / geometry.resource(resource).pieceBytes);
}

/** True for a request of more than the blocks that the plan commits to. */
export function isLongFetch(transfer: TransferState, { resource, first, limit }: OriginFetch): boolean {
  return limit - first > runPieces(transfer, resource);
}

/**
 * The end of the stretch from `from`, up to `limit`, that only the origin can send, apart from gaps too small to skip.
 * A new request ends before the first piece that a peer may send. A running one is not cancelled for a few.
 */
export function endWithoutPeers(
  { transfer, sources }: OriginPlanInput,
  { from, limit, isRunning }: { from: number; limit: number; isRunning: boolean },
): number {
  const { geometry, pieces, origin } = transfer;
  let end = from;
  for (let piece = from, gapBytes = 0; piece < limit && gapBytes < MIN_SKIP_BYTES; piece++) {
    const isOpen = pieces.missing(piece) && !origin.covering(piece);
    if (isOpen && !isKnownPeer(sources.sourceOf(piece))) [end, gapBytes] = [piece + 1, 0];
    else if (!isRunning && isOpen) break;
    else gapBytes += geometry.length(piece);
  }
  return end;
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
function maxSharedBytes(
  { context: { originSpeed, now }, sources }: OriginPlanInput,
  { since, isMeasured }: DueWindow,
): number {
  // A fixed deadline leaves no time for short ranges once a piece has fallen back.
  if (!isMeasured) return Number.POSITIVE_INFINITY;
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

export function areOnPeers({ availability }: TransferState, first: number, end: number): boolean {
  for (let piece = first; piece < end; piece++) if (availability.of(piece) === 0) return false;
  return true;
}

function add(sums: Map<number, number>, key: number, value: number): void {
  sums.set(key, (sums.get(key) ?? 0) + value);
}
