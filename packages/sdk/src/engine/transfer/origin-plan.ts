import { KIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import type { OriginFetchId, OriginReason } from "../io.ts";
import type { DueWindow } from "./deadlines.ts";
import type { OriginFetch } from "./origin-fetches.ts";
import { MAX_LEAD_MS, type OriginNeeds, type OriginPlanInput, originNeeds } from "./origin-needs.ts";
import { originReason } from "./origin-reason.ts";
import { isKnownPeer, type TransferState } from "./piece-sources.ts";

/** A range to request from the origin, in pieces. */
export interface OriginRun {
  readonly resource: number;
  readonly first: number;
  /** The pieces that are needed now. */
  readonly count: number;
  /** The request goes on until before this piece. */
  readonly limit: number;
  /** It is the whole resource. */
  readonly whole: boolean;
  /** Another peer is on duty for its first piece. */
  readonly takenOver: boolean;
  /** Connected peers have all its pieces. */
  readonly isOnPeers: boolean;
  readonly reason: OriginReason;
}

interface OriginPlan {
  readonly runs: readonly OriginRun[];
  /** Running fetches that were ended, because they bring nothing more of use. */
  readonly stop: readonly OriginFetchId[];
  /** When to plan again if nothing happens before. */
  readonly wakeAt: number;
}

/**
 * The origin is asked for what no peer may send, and for what would be late if it were requested any later. A running
 * fetch ends when peers will send the rest.
 */
export function planOrigin(input: OriginPlanInput): OriginPlan {
  for (const fetch of input.transfer.origin.active) countOn(input, fetch);
  const needs = originNeeds(input);
  const stop = uselessFetches(input.transfer, needs.spared);
  for (const fetch of stop) input.transfer.origin.end(fetch);
  return { runs: originRuns(input, needs), stop, wakeAt: needs.wakeAt };
}

/** A fetch is stopped, and its rest requested anew, when at least this much of what comes next is not needed. */
const SKIP_WORTH_BYTES = 512 * KIB;

/** The most duty blocks of a request that are counted on: a peer that connects later may send what lies beyond. */
const RUN_BLOCKS = 4;

function runPieces({ geometry, options }: TransferState, resource: number): number {
  return Math.ceil((RUN_BLOCKS * options.assignmentBlockBytes) / geometry.resource(resource).pieceBytes);
}

/** A long request is counted on for further pieces while no peer helps with them. Where that ends, it is cancelled. */
function countOn(input: OriginPlanInput, fetch: OriginFetch): void {
  const { first, count, next, limit, resource } = fetch;
  const ahead = runPieces(input.transfer, resource);
  const span = { from: first + count, limit: Math.min(limit, next + ahead), isRunning: true };
  fetch.count = endWithoutPeers(input, span) - first;
}

/**
 * How far from piece `from` on, and at most to `limit`, the origin has to send everything but gaps not worth skipping.
 * A new request ends before any piece that a peer may send. A running one is not given up for a few.
 */
function endWithoutPeers(
  { transfer, outlook }: OriginPlanInput,
  { from, limit, isRunning }: { from: number; limit: number; isRunning: boolean },
): number {
  const { geometry, pieces, origin } = transfer;
  let end = from;
  for (let piece = from, gapBytes = 0; piece < limit && gapBytes < SKIP_WORTH_BYTES; piece++) {
    const isOpen = pieces.missing(piece) && !origin.covering(piece);
    if (isOpen && !isKnownPeer(outlook.prospect(piece))) [end, gapBytes] = [piece + 1, 0];
    else if (isOpen && !isRunning) break;
    else gapBytes += geometry.length(piece);
  }
  return end;
}

/** The running fetches that will bring nothing more of use, or not for a while. */
function uselessFetches(
  { geometry, pieces, wants, origin }: TransferState,
  spared: ReadonlySet<number>,
): OriginFetchId[] {
  const useful = (piece: number): boolean =>
    pieces.missing(piece) && wants.covers(piece) && !spared.has(piece);
  const useless = origin.active.filter(({ resource, first, count, next }) => {
    const end = first + count;
    let skippable = 0;
    let piece = next;
    for (; piece < end && !useful(piece); piece++) skippable += geometry.locate(piece).length;
    return piece >= end || (skippable >= SKIP_WORTH_BYTES && !origin.view(resource).wholeOnly);
  });
  return useless.map(({ fetch }) => fetch);
}

/** Of what peers could send, a range has what they leave of the downlink in this time, or two round trips of data. */
const SHARED_RUN_MS = 40;
/** The next range is requested when this share of that is still under way. */
const OVERLAP = 2 / 3;
/** CDNs bill a request like about 12 kB. After their start, peers have to bring this much for each range. */
const REQUEST_WORTH_BYTES = 16 * KIB;
const PEERS_START_MS = 1 * second;
const FAR_ORIGIN_MS = 60;
const LEAST_RUN_BYTES = 128 * KIB;
const UNMEASURED_RUN_BYTES = 256 * KIB;

/**
 * The size of ranges beside peers. A long response would take what
 * peers can bring, and fill the downlink's queue, where their packets would be dropped.
 */
function sharedRunBytes(
  { context: { originSpeed, now }, outlook }: OriginPlanInput,
  { since }: DueWindow,
): number {
  if (!originSpeed) return UNMEASURED_RUN_BYTES;
  const { bytesPerSecond, responseMs } = originSpeed;
  // Ranges would keep a far origin's congestion window from growing, and have more than a queue holds anyway.
  if (responseMs > FAR_ORIGIN_MS) return Number.POSITIVE_INFINITY;
  const peerRate = outlook.bytesPerSecond ?? 0;
  const worthBytes = now > since + PEERS_START_MS ? (REQUEST_WORTH_BYTES * bytesPerSecond) / peerRate : 0;
  const leftPerSecond = bytesPerSecond - peerRate;
  return Math.max(
    LEAST_RUN_BYTES,
    worthBytes,
    Math.max(SHARED_RUN_MS * leftPerSecond, 2 * responseMs * bytesPerSecond) / second,
  );
}

/** The ranges to request: neighbouring needed pieces of one resource together, the range that is due first in front. */
function originRuns(input: OriginPlanInput, { needs, takenOver, shared }: OriginNeeds): OriginRun[] {
  const { transfer, context, due } = input;
  const { geometry, origin, options, wants } = transfer;
  const runs: OriginRun[] = [];
  const taken = new Set<number>();
  /** Bytes that are being fetched of each resource, and of all. */
  const underWay = new Map<number, number>();
  for (const fetch of origin.active) add(underWay, fetch.resource, origin.owedBytesOf(fetch));
  let { owedBytes } = origin;
  // Long downloads must not keep the page's other files waiting.
  const isShort = ({ resource, first, limit }: OriginFetch) => limit - first <= runPieces(transfer, resource);
  let room =
    options.maxOriginFetches - origin.active.filter(isShort).length - context.otherContents.originFetches;
  for (const { piece, dueAt, window } of due) {
    const need = needs.get(piece);
    if (need === undefined || need === "along" || taken.has(piece)) continue;
    const { resource } = geometry.locate(piece);
    // What waits for its turn may still come from peers. Without any, it is requested at once, as the browser would.
    if (room <= 0 && !(wants.alone && need === "now")) continue;
    // Further fetches would only slow down what is due first.
    if (need === "next" && (underWay.get(resource) ?? 0) >= options.assignmentBlockBytes) continue;
    // An origin that ignores ranges would send the whole file for each. A far one takes too long to wait for that.
    const mayIgnoreRanges =
      !origin.view(resource).hasSent && (context.originSpeed?.responseMs ?? 0) <= FAR_ORIGIN_MS;
    if (need === "next" && window.kind === "file" && underWay.has(resource) && mayIgnoreRanges) continue;
    // A fixed deadline has no time to spare once the origin is asked.
    const mostShared = window.isMeasured ? sharedRunBytes(input, window) : Number.POSITIVE_INFINITY;
    const isStalled = origin.deliveryMs(0, context) >= MAX_LEAD_MS;
    if (shared.has(piece) && owedBytes > OVERLAP * mostShared && !isStalled) continue;
    const all = geometry.piecesOf(resource);
    const last = all.first + all.count - 1;
    let first = piece;
    let end = piece;
    let bytes = 0;
    // Other live viewers are about to fetch the next blocks, and we get those from them, unless playback is waiting.
    const blocks = geometry.live && wants.playing && !wants.alone && dueAt > context.now ? 1 : RUN_BLOCKS;
    while (
      end <= last &&
      needs.has(end) &&
      !taken.has(end) &&
      bytes < blocks * options.assignmentBlockBytes
    ) {
      // The last piece of a resource is not worth a request of its own.
      if (shared.has(end) && bytes >= mostShared && end < last) break;
      bytes += geometry.length(end++);
    }
    // Where no peer helps, one request brings all the rest. A fixed deadline leaves time for peers to connect.
    const mayGetHelp = !window.isMeasured && context.expected.length > 0;
    const isLong = blocks > 1 && !shared.has(end - 1) && !mayGetHelp;
    const span = { from: end, limit: wants.requestEnd(piece), isRunning: false };
    let limit = isLong && !taken.has(end) ? endWithoutPeers(input, span) : end;
    while (end < Math.min(limit, first + runPieces(transfer, resource))) bytes += geometry.length(end++);
    if (origin.view(resource).wholeOnly) {
      // One answer brings the whole resource; a second one would only cost the origin.
      if (underWay.has(resource)) continue;
      first = all.first;
      end = last + 1;
      limit = end;
    }
    for (let one = first; one < end; one++) taken.add(one);
    add(underWay, resource, bytes);
    owedBytes += bytes;
    const whole = limit - first === all.count;
    const isOnPeers = isHeldByPeers(transfer, first, limit);
    runs.push({
      resource,
      first,
      count: end - first,
      limit,
      whole,
      takenOver: takenOver.has(piece),
      isOnPeers,
      reason: originReason(input, { piece, window }),
    });
    room--;
  }
  return runs;
}

function isHeldByPeers({ availability }: TransferState, first: number, end: number): boolean {
  for (let piece = first; piece < end; piece++) if (availability.of(piece) === 0) return false;
  return true;
}

function add(sums: Map<number, number>, key: number, value: number): void {
  sums.set(key, (sums.get(key) ?? 0) + value);
}
