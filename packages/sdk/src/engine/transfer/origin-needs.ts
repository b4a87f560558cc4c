import { second } from "../../base/time.ts";
import type { Geometry } from "../../content/geometry.ts";
import type { EngineOptions } from "../options.ts";
import { type DuePiece, type DueWindow, fallbackTimes } from "./deadlines.ts";
import {
  type ExpectedSource,
  isKnownPeer,
  type PieceSources,
  type PlanContext,
  type TransferState,
} from "./piece-sources.ts";
import type { Wants } from "./wants.ts";

/* Which pieces the origin is needed for: those that no peer may send, and those that would be late otherwise. */

export interface OriginPlanInput {
  readonly transfer: TransferState;
  readonly context: PlanContext;
  readonly outlook: PieceSources;
  /** The earliest due first. */
  readonly due: readonly DuePiece[];
  /** Since when nothing is on its way and nothing is left to request from peers; undefined while that is not so. */
  readonly idleSince: number | undefined;
}

export interface OriginNeeds {
  /** The missing pieces that the origin is needed for. */
  readonly needs: ReadonlyMap<number, Need>;
  /** Those among them that another peer is on duty for. */
  readonly takenOver: ReadonlySet<number>;
  /** Those among them that peers could send, given more time. */
  readonly shared: ReadonlySet<number>;
  /** Pieces of running fetches that peers will send. */
  readonly spared: ReadonlySet<number>;
  readonly wakeAt: number;
}

/**
 * How a needed piece is requested. `now`: at once, as it holds the next byte of a want. `next`: after the ones before
 * it. `along`: only as part of a range that is requested anyway, as it is not late yet.
 */
type Need = "now" | "next" | "along";

/** A range takes along the pieces that would be late within this time. */
export const COALESCE_MS = 2 * second;
/** The time that the origin takes to send a piece is allowed for up to this. */
export const MAX_LEAD_MS = 1 * second;
const LATE_PEER_MS = 1 * second;

/** How long before a deadline the origin is asked. Measured deadlines allow for its response time themselves. */
export function originLeadMs({ options, origin }: TransferState, window?: DueWindow): number {
  const responseMs = window?.isMeasured ? 0 : (origin.firstPieceMs ?? 0);
  return Math.min(MAX_LEAD_MS, Math.max(options.originLeadMs, responseMs));
}

export function originNeeds(input: OriginPlanInput): OriginNeeds {
  const { transfer, context, outlook } = input;
  const { geometry, origin, options, pieces, wants } = transfer;
  const { now } = context;
  const needs = new Map<number, Need>();
  const takenOver = new Set<number>();
  const shared = new Set<number>();
  const spared = new Set<number>();
  const fronts = wants.fronts();
  const leadMs = originLeadMs(transfer);
  // Peers only have to be connected by then, so this deadline needs no lead: the one that is subtracted below is added.
  const discoveryTimeoutAt = context.discoveryTimeoutAt + leadMs;
  const due = input.due.map((one) =>
    one.discoveryTimeoutAt > discoveryTimeoutAt && one.window.kind === "file"
      ? { ...one, discoveryTimeoutAt }
      : one,
  );
  const isSmall = (piece: number) =>
    geometry.resource(geometry.resourceOf(piece)).sizeBytes <= options.smallResourceBytes;
  const prospects = due.map(({ piece }) => (isSmall(piece) ? "none" : outlook.prospect(piece)));
  const times = fallbackTimes(
    geometry,
    due,
    (at) => prospects[at] === "coming" || prospects[at] === "fetched",
  );
  const unclaimed = new Set(
    due.flatMap(({ piece, window }, at) =>
      prospects[at] === "coming" || origin.covering(piece) ? [] : window,
    ),
  );
  /** When a piece would arrive if the origin were asked for it now. */
  const originAt =
    now + (context.originSpeed?.responseMs ?? 0) + origin.deliveryMs(origin.owedBytes, context);
  /** Pieces that other peers are to fetch, now or once they are connected. */
  const others: DuePiece[] = [];
  let ownWork = false;
  let wakeAt = Number.POSITIVE_INFINITY;
  let aheadBytes = 0;
  const peerRate = outlook.bytesPerSecond;
  for (const [at, one] of due.entries()) {
    const { piece } = one;
    const [dueAt, prospect] = [times[at] as number, prospects[at] as ExpectedSource];
    const { resource, length } = geometry.locate(piece);
    const { retryAt, stale } = origin.view(resource);
    const lead = originLeadMs(transfer, one.window);
    const fallbackAt = releaseTime(input, { one, dueAt, prospect }) - lead;
    let releaseAt = fallbackAt;
    const expectedAt = pieces.download(piece)?.expectedAt ?? Number.POSITIVE_INFINITY;
    if (prospect === "coming") {
      // A peer is waited for beyond the deadline while the origin has other pieces of the file to send, or is slower.
      if (one.window.isMeasured && unclaimed.has(one.window))
        releaseAt = Math.max(fallbackAt, expectedAt + LATE_PEER_MS);
      else if (expectedAt <= originAt) releaseAt = Math.max(fallbackAt, expectedAt);
    } else if (prospect === "held" && one.window.isMeasured) {
      // No peer is asked for what it cannot deliver in time, so nothing is gained by waiting.
      if (!outlook.deliversWithin(piece, one.latestAt - lead - now)) releaseAt = now;
    }
    const soon = releaseAt - COALESCE_MS <= now;
    const late = peerRate === undefined || now + ((aheadBytes + length) * second) / peerRate > dueAt;
    const running = origin.covering(piece);
    if (isKnownPeer(prospect)) shared.add(piece);
    if (running) {
      const certain =
        (prospect === "duty" && !running.takenOver && !wants.playing) ||
        (!late && (prospect === "held" || prospect === "coming"));
      // When two peers have just started the same fetch, one of them stops while that costs nothing.
      const yields = prospect === "fetched" && releaseAt > now && outlook.yields(piece);
      if (!yields && (!certain || soon)) continue;
      spared.add(piece);
    } else if (stale) {
      continue;
    } else if (retryAt > now) {
      wakeAt = Math.min(wakeAt, retryAt);
    } else if (prospect === "none" || releaseAt <= now) {
      needs.set(piece, isSmall(piece) || fronts.has(piece) ? "now" : "next");
      if (prospect === "duty") takenOver.add(piece);
      ownWork ||= (prospect === "none" || prospect === "unknown") && !isSmall(piece);
    } else {
      if (prospect === "duty" || prospect === "unknown") others.push(one);
      if ((late || one.window.isMeasured) && soon && prospect !== "unknown" && prospect !== "coming")
        needs.set(piece, "along");
      // By then the peer that fetches it may have stopped making progress.
      wakeAt = Math.min(wakeAt, releaseAt, prospect === "fetched" ? now + options.backupAfterMs : releaseAt);
    }
    aheadBytes += length;
  }
  if (others.length === 0) return { needs, takenOver, shared, spared, wakeAt };
  const originBusy = origin.count + context.otherContents.originFetches >= options.maxOriginFetches;
  const takeOver = new TakeOver({ geometry, options, outlook, fronts, ownWork, originBusy });
  for (const one of others) {
    const at = takeOver.time(one) - leadMs;
    if (at > now) wakeAt = Math.min(wakeAt, at);
    else {
      needs.set(one.piece, fronts.has(one.piece) ? "now" : "next");
      if (outlook.rank(one.piece) > 0) takenOver.add(one.piece);
    }
  }
  return { needs, takenOver, shared, spared, wakeAt };
}

/** The first backup takes over at most this long before the deadline. */
const BACKUP_LEAD_MS = 2 * second;

/**
 * Until when to wait for peers to send a piece. For connected or expected peers that is its deadline; for unknown ones
 * it is no later than the deadline of the want's first byte. When another peer is on duty, its backups take over one
 * after the other: the first well before the deadline, each further one after half of the remaining time, and all of
 * them sooner when they have nothing else to do.
 */
function releaseTime(
  { transfer, outlook, idleSince }: OriginPlanInput,
  { one, dueAt, prospect }: { one: DuePiece; dueAt: number; prospect: ExpectedSource },
): number {
  const { wants, options } = transfer;
  if (prospect === "unknown")
    return outlook.expects(one.piece) && !wants.playing ? dueAt : Math.min(dueAt, one.discoveryTimeoutAt);
  if (prospect !== "duty") return dueAt;
  const rank = outlook.rank(one.piece);
  const lead = Math.min(BACKUP_LEAD_MS, (dueAt - one.window.since) / 2) / 2 ** (rank - 1);
  const idleUntil = (idleSince ?? Number.POSITIVE_INFINITY) + rank * options.backupAfterMs;
  return Math.min(dueAt - lead, idleUntil);
}

/** While a page's other files make progress, one that makes none waits this many times longer. */
const PATIENCE_WITH_ONE = 4;

/**
 * Decides when to fetch pieces that are other peers' duty before they are late: when the page cannot read on without
 * them, and by rank. A peer that has pieces of its own to fetch does that first: that keeps it as busy, and the swarm
 * gets two different blocks instead of the same one twice.
 */
export class TakeOver {
  readonly #outlook: Pick<PieceSources, "rank">;
  readonly #ownWork: boolean;
  readonly #backupAfterMs: number;
  /** For the pieces of blocks that a want cannot read on without: since when. */
  readonly #stuckSince = new Map<number, number>();
  /** When any want last made progress. */
  readonly #pageMovedAt: number;

  constructor(parts: {
    readonly geometry: Geometry;
    readonly options: EngineOptions;
    readonly outlook: Pick<PieceSources, "rank">;
    readonly fronts: ReturnType<Wants["fronts"]>;
    /** There are pieces to fetch that are no other peer's duty. */
    readonly ownWork: boolean;
    /** No further fetch can start now, so taking over gains nothing. */
    readonly originBusy: boolean;
  }) {
    const { geometry, options, fronts } = parts;
    this.#outlook = parts.outlook;
    this.#ownWork = parts.ownWork;
    this.#backupAfterMs = options.backupAfterMs;
    this.#pageMovedAt = Math.max(...fronts.values());
    if (parts.originBusy) return;
    for (const [front, since] of fronts) {
      // Not the length of the front piece itself: the last piece of a resource may have a single byte.
      const { pieceBytes } = geometry.resource(geometry.resourceOf(front));
      const end = front + Math.max(1, options.assignmentBlockBytes / pieceBytes);
      for (let piece = front; piece < end; piece++)
        this.#stuckSince.set(piece, Math.min(since, this.#stuckSince.get(piece) ?? since));
    }
  }

  /** When to fetch the piece; `Infinity`: not before its deadline. */
  time({ piece, discoveryTimeoutAt }: Pick<DuePiece, "piece" | "discoveryTimeoutAt">): number {
    const rank = this.#outlook.rank(piece);
    // The peer whose duty it may be is not connected yet.
    if (rank === 0) return this.#ownWork ? Number.POSITIVE_INFINITY : discoveryTimeoutAt;
    const since = this.#stuckSince.get(piece) ?? Number.POSITIVE_INFINITY;
    const waitMs = rank * this.#backupAfterMs;
    const alone = this.#ownWork ? Number.POSITIVE_INFINITY : since + waitMs * PATIENCE_WITH_ONE;
    return Math.min(Math.max(since, this.#pageMovedAt) + waitMs, alone);
  }
}
