import { MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import { type DuePiece, type DueWindow, fallbackTimes } from "./deadlines.ts";
import {
  type ExpectedSource,
  isKnownPeer,
  type PieceSources,
  type PlanContext,
  type TransferState,
} from "./piece-sources.ts";
import { MAX_LEAD_MS } from "./segment-deadline.ts";

/* Origin fallback: finds the pieces that no peer can send, or that would otherwise miss their deadline. */

export interface OriginPlanInput {
  readonly transfer: TransferState;
  readonly context: PlanContext;
  readonly sources: PieceSources;
  /** Earliest deadline first. */
  readonly due: readonly DuePiece[];
  /** Since when nothing is in flight and nothing is left to request from peers; undefined while busy. */
  readonly idleSince: number | undefined;
}

export interface OriginNeeds {
  /** The missing pieces to request from the origin. */
  readonly needs: ReadonlyMap<number, Need>;
  /** Those of them that are assigned to another peer. */
  readonly takenOver: ReadonlySet<number>;
  /** Due pieces that a known peer could send, given more time. */
  readonly withPeerSource: ReadonlySet<number>;
  /** Pieces of running origin requests that peers will send instead. */
  readonly cancellable: ReadonlySet<number>;
  readonly wakeAt: number;
}

/**
 * How to request a piece. `immediate`: it holds the next byte of a want. `queued`: after the pieces before it.
 * `coalesced`: not late yet, so only as part of a range that is requested anyway.
 */
type Need = "immediate" | "queued" | "coalesced";

/** A range request also includes adjacent pieces that would fall back within this time. */
export const COALESCE_MS = 2 * second;
const LATE_PEER_MS = 1 * second;

/**
 * The lead: how long before a deadline the origin request starts. Measured deadlines already include the response time.
 */
export function originLeadMs({ options, origin }: TransferState, window?: DueWindow): number {
  const responseMs = window?.isMeasured ? 0 : (origin.firstPieceMs ?? 0);
  return Math.min(MAX_LEAD_MS, Math.max(options.originLeadMs, responseMs));
}

const DIAL_MS = 1 * second;
const LONG_DOWNLOAD_BYTES = 8 * MIB;

/**
 * A long response would fill the downlink's queue, delay each round trip of a handshake, and be cancelled with much in flight.
 * So a large file begins with short ranges while a peer is connecting.
 */
function leavesRoomForDials(
  { transfer: { geometry }, context }: OriginPlanInput,
  { piece, window }: DuePiece,
): boolean {
  if (context.pendingPeers.length === 0 || !window.isMeasured || context.now >= window.since + DIAL_MS)
    return false;
  return geometry.resource(geometry.resourceOf(piece)).sizeBytes > LONG_DOWNLOAD_BYTES;
}

/** Peers that send nothing for this long no longer hold up a fallback. */
const SILENT_PEERS_MS = 3 * second;

/** A fallback would slow the one copy that a full origin is sending for all. So it waits while peers make progress. */
export function originSparedUntil(
  { since, peersFirstMs, takeoverMs = 0 }: DueWindow,
  chunkAt: number,
): number {
  return peersFirstMs
    ? Math.min(since + peersFirstMs, Math.max(since, chunkAt) + SILENT_PEERS_MS + takeoverMs)
    : 0;
}

/** See the option `smallResourceBytes`. */
export function isSmall({ geometry, options }: TransferState, piece: number): boolean {
  return geometry.resource(geometry.resourceOf(piece)).sizeBytes <= options.smallResourceBytes;
}

export function originNeeds(input: OriginPlanInput): OriginNeeds {
  const { transfer, context, sources } = input;
  const { geometry, origin, options, pieces, wants } = transfer;
  const { now } = context;
  const needs = new Map<number, Need>();
  const takenOver = new Set<number>();
  const withPeerSource = new Set<number>();
  const cancellable = new Set<number>();
  const heads = wants.heads();
  const leadMs = originLeadMs(transfer);
  // A timeout needs no lead, as peers only have to be connected by then. This cancels the lead that is subtracted
  // below.
  const discoveryTimeoutAt = context.discoveryTimeoutAt + leadMs;
  const due = input.due.map((one) =>
    one.discoveryTimeoutAt > discoveryTimeoutAt && one.window.kind === "file"
      ? { ...one, discoveryTimeoutAt }
      : one,
  );
  const dueSources = due.map(({ piece }) =>
    isSmall(transfer, piece) ? "origin-only" : sources.sourceOf(piece),
  );
  const times = fallbackTimes(
    geometry,
    due,
    (at) => dueSources[at] === "downloading" || dueSources[at] === "peer-fetching",
  );
  const open = due.filter(({ piece }, at) => dueSources[at] !== "downloading" && !origin.covering(piece));
  const unclaimed = new Set(open.map(({ window }) => window));
  let wakeAt = Number.POSITIVE_INFINITY;
  let aheadBytes = 0;
  const peerRate = sources.bytesPerSecond;
  for (const [at, one] of due.entries()) {
    const { piece } = one;
    const [dueAt, source] = [times[at] as number, dueSources[at] as ExpectedSource];
    const { resource, length } = geometry.locate(piece);
    const { retryAt, stale, chunkAt } = origin.status(resource);
    const windowLeadMs = originLeadMs(transfer, one.window);
    const fallbackAt = waitUntil(input, { one, dueAt, source }) - windowLeadMs;
    let requestAt = fallbackAt;
    const expectedAt = pieces.download(piece)?.expectedAt ?? Number.POSITIVE_INFINITY;
    // A compressed stream that starts late ends late, so it waits for no peer.
    if (source === "downloading" && !one.window.stream?.isStrict) {
      // Wait for the peer past the deadline if the origin has other pieces of the file to send.
      if (one.window.isMeasured && unclaimed.has(one.window))
        requestAt = Math.max(fallbackAt, expectedAt + LATE_PEER_MS);
    } else if (source === "on-peer" && one.window.isMeasured) {
      // Pieces are not requested from peers that would be late, so waiting would gain nothing.
      if (!sources.deliversWithin(piece, one.latestAt - windowLeadMs - now)) requestAt = now;
    }
    const sparedUntil = originSparedUntil(one.window, chunkAt);
    requestAt = Math.max(requestAt, sparedUntil);
    const soon = requestAt - COALESCE_MS <= now;
    const late = peerRate === undefined || now + ((aheadBytes + length) * second) / peerRate > dueAt;
    const running = origin.covering(piece);
    if (isKnownPeer(source) || leavesRoomForDials(input, one)) withPeerSource.add(piece);
    if (running) {
      const certain =
        (source === "peer-assigned" && !running.takenOver && !wants.playing) ||
        (!late && (source === "on-peer" || source === "downloading"));
      // If two peers have just started the same origin request, one cancels while that costs nothing.
      const yields = source === "peer-fetching" && requestAt > now && sources.yields(piece);
      if (!yields && (!certain || soon)) continue;
      cancellable.add(piece);
      // Once cancelled, it has to fall back in time again.
      wakeAt = Math.min(wakeAt, requestAt);
    } else if (stale) {
      continue;
    } else if (retryAt > now) {
      wakeAt = Math.min(wakeAt, retryAt);
    } else if (source === "origin-only" || requestAt <= now) {
      needs.set(piece, isSmall(transfer, piece) || heads.has(piece) ? "immediate" : "queued");
      if (source === "peer-assigned") takenOver.add(piece);
    } else {
      const mayJoin = (late || one.window.isMeasured) && source !== "downloading";
      if (mayJoin && soon && now >= sparedUntil && source !== "undiscovered") needs.set(piece, "coalesced");
      wakeAt = Math.min(wakeAt, requestAt);
      if (source === "peer-fetching") {
        // The peer that is fetching it may have stalled by then.
        const until = sources.expectedUntil(piece);
        wakeAt = Math.min(wakeAt, until > now ? until : now + options.backupAfterMs);
      }
    }
    aheadBytes += length;
  }
  return { needs, takenOver, withPeerSource, cancellable, wakeAt };
}

/**
 * Until when a piece waits for peers, before the origin's lead is subtracted. For connected peers that is
 * its deadline; for undiscovered ones, at most the discovery timeout. If it is assigned to another peer, idle backups
 * take over sooner, in rank order.
 */
function waitUntil(
  { transfer, sources, idleSince }: OriginPlanInput,
  { one, dueAt, source }: { one: DuePiece; dueAt: number; source: ExpectedSource },
): number {
  if (source === "undiscovered") return Math.min(dueAt, one.discoveryTimeoutAt);
  if (source !== "peer-assigned") return dueAt;
  const rank = sources.rank(one.piece);
  const idleUntil = (idleSince ?? Number.POSITIVE_INFINITY) + rank * transfer.options.backupAfterMs;
  return Math.min(dueAt, idleUntil);
}
