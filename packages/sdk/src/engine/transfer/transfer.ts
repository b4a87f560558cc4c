import type { RivuletError } from "../../base/errors.ts";
import type { ContentId, PeerId } from "../../base/ids.ts";
import { minute, second } from "../../base/time.ts";
import type { Bitfield } from "../../content/bitfield.ts";
import type { Geometry } from "../../content/geometry.ts";
import { MAX_LIVE_PIECES } from "../../protocol/limits.ts";
import type { OriginFetchId, WantId } from "../io.ts";
import type { EngineOptions } from "../options.ts";
import type { DuePiece } from "./deadlines.ts";
import { ExpectedBlocks } from "./expected-blocks.ts";
import { OriginFetches } from "./origin-fetches.ts";
import { planOrigin } from "./origin-plan.ts";
import { FAR_ORIGIN_MS, isLongFetch, type OriginRun } from "./origin-runs.ts";
import { type ChunkRequest, planPeers } from "./peer-plan.ts";
import { Availability, type Picker } from "./picker.ts";
import { PieceSources, type PlanContext, type TransferState } from "./piece-sources.ts";
import { Pieces } from "./pieces.ts";
import { Wants } from "./wants.ts";

/** What to do for one content now. */
interface TransferPlan {
  /** Chunks to request from peers. */
  readonly requests: readonly ChunkRequest[];
  /** Ranges to request from the origin, and origin requests to cancel. */
  readonly runs: readonly OriginRun[];
  readonly cancel: readonly OriginFetchId[];
  /** Wants that no source can complete. */
  readonly failed: readonly { readonly want: WantId; readonly error: RivuletError }[];
  /** When the next origin plan is due. Meaningless in a plan without the origin. */
  readonly wakeAt: number;
}

const NOTHING: TransferPlan = {
  runs: [],
  requests: [],
  cancel: [],
  failed: [],
  wakeAt: Number.POSITIVE_INFINITY,
};

/** A stalled origin causes no input, so pieces that were left to it are reconsidered for peers at this interval. */
const CHECK_ORIGIN_MS = second / 4;

/** After this time a snubbed peer no longer counts as a source. By then its snub has ended, and it was retried. */
const SILENT_SOURCE_MS = minute;

/** Peers below this share of the origin's rate save too little to be worth a delay. */
const MINOR_SHARE = 1 / 10;

/** The sliding window of a private content, in resources: two hours in segments of 4 s. One file list offers all of them. */
export const MAX_PRIVATE_RESOURCES = 1800;
/** The same for a live stream, whose old segments are not stored. */
export const MAX_BROADCAST_RESOURCES = 1000;

/** The transfer of one content: its pieces, its wants and its origin requests. It plans, but never sends anything. */
export class ContentTransfer implements TransferState {
  readonly content: ContentId;
  readonly geometry: Geometry;
  readonly options: EngineOptions;
  readonly picker: Picker;
  readonly pieces: Pieces;
  readonly wants: Wants;
  readonly origin: OriginFetches;
  readonly availability: Availability;
  readonly expected: ExpectedBlocks;
  /** Since when nothing is in flight and nothing is left to request from peers. */
  #idleSince: number | undefined;
  /** When a peer request was last pending, or the first want was added. */
  #busyAt: number | undefined;
  readonly #missing = (piece: number): boolean => this.pieces.missing(piece);

  constructor(parts: {
    readonly content: ContentId;
    readonly geometry: Geometry;
    readonly have: Bitfield;
    readonly options: EngineOptions;
    readonly picker: Picker;
  }) {
    this.content = parts.content;
    this.geometry = parts.geometry;
    this.options = parts.options;
    this.picker = parts.picker;
    this.pieces = new Pieces(parts.geometry, parts.have);
    this.wants = new Wants(parts.geometry, parts.options);
    this.origin = new OriginFetches(parts.geometry);
    this.availability = new Availability(parts.geometry);
    this.expected = new ExpectedBlocks(parts.options.backupAfterMs);
  }

  get complete(): boolean {
    return this.pieces.have.complete;
  }

  /** True while there is nothing to plan. */
  rests(): boolean {
    const { wants, origin } = this;
    if (wants.size === 0 && !wants.isEmpty && !this.pieces.anyPending) wants.due(this.#missing);
    if (wants.isEmpty) this.#busyAt = undefined;
    return wants.isEmpty && origin.count === 0;
  }

  /** Decides what to request from peers and, if `context.withOrigin`, from the origin. */
  plan(context: PlanContext): TransferPlan {
    const { wants, origin } = this;
    const { now } = context;
    if (this.rests()) return NOTHING;
    const idle = this.#isIdle(now);
    const peerPlan = (all: readonly DuePiece[], starting: readonly OriginRun[] = []) => {
      const due = all[0]?.window.stepBytes ? all.filter(({ window }) => window.kind !== "prefetch") : all;
      const requests = planPeers({ transfer: this, context, due, starting, idle });
      // The responses may arrive before the next plan sees these requests.
      if (requests.length > 0) this.#busyAt = now;
      return requests;
    };
    if (!context.withOrigin) return { ...NOTHING, requests: peerPlan(wants.roughlyDue(this.#missing)) };
    // Only origin plans know whether discovery is in progress.
    const sources = new PieceSources(this, context);
    wants.alone =
      (context.suppliers.length === 0 && !context.isDiscovering) || this.#outrunsPeers(context, sources);
    const all = wants.due(this.#missing);
    const due = all.filter(({ window }) => window.kind !== "prefetch");
    const isShared = context.suppliers.length > 0 && !origin.active.some((one) => isLongFetch(this, one));
    wants.reviewLateness(due, { now, originSpeed: context.originSpeed, isShared });
    const originPlan = planOrigin({ transfer: this, context, sources, due: all, idleSince: this.#idleSince });
    const requests = peerPlan(all, originPlan.runs);
    this.#updateIdle(requests.length + originPlan.runs.length > 0, now);
    const backupAt =
      this.#idleSince === undefined ? Number.POSITIVE_INFINITY : now + this.options.backupAfterMs;
    const hasSuppliers = origin.count + originPlan.runs.length > 0 && context.suppliers.length > 0;
    const checkAt = hasSuppliers ? now + CHECK_ORIGIN_MS : Number.POSITIVE_INFINITY;
    const failed = this.#failWants(due, sources, now);
    return { ...originPlan, requests, failed, wakeAt: Math.min(originPlan.wakeAt, backupAt, checkAt) };
  }

  /** The head pieces of wants for which the origin has failed, and snubbed peers still count as sources. */
  refusedPieces(now: number): number[] {
    const { geometry, origin, wants } = this;
    return [...wants.heads()].flatMap(([piece, since]) =>
      origin.status(geometry.resourceOf(piece)).lastError && now < since + SILENT_SOURCE_MS ? [piece] : [],
    );
  }

  /** Releases our pending requests to a peer that choked us, was snubbed, or left. */
  cancelRequests(peer: PeerId): void {
    for (const [piece, download] of this.pieces.downloads) {
      if (!download.hasRequestsTo(peer)) continue;
      download.cancelRequests(peer);
      // A piece that must have one sender cannot be finished by another.
      const useless = download.parts.length === 0 || this.pieces.needsSingleSender(piece);
      if (!download.pending && useless) this.pieces.drop(piece);
    }
  }

  /** True if the piece fits within `maxUnverifiedBytes`, which all contents share. */
  mayBegin(piece: number, otherBytes: number): boolean {
    const held = this.pieces.unverifiedBytes + otherBytes;
    return held + this.geometry.length(piece) <= this.options.maxUnverifiedBytes;
  }

  /** Ends the downloads that are no longer wanted, and returns their pieces. */
  dropUnwanted(): number[] {
    const unwanted = [...this.pieces.downloads.keys()].filter(
      (piece) => !this.wants.coversOrPrefetches(piece),
    );
    for (const piece of unwanted) this.pieces.drop(piece);
    return unwanted;
  }

  /** The content has grown. Evicts the resources before its sliding window, unless they are still needed. */
  grew(haves: readonly Bitfield[]): void {
    const { geometry, pieces, origin } = this;
    const needed = Math.min(this.wants.firstPiece, pieces.firstInProgress, origin.firstPiece);
    geometry.forget(Math.min(needed, this.#windowStart));
    pieces.slide();
    origin.forget();
    this.availability.slide(haves);
    this.wants.invalidate();
  }

  /** The first piece that a growing content has to keep. */
  get #windowStart(): number {
    const { geometry } = this;
    if (geometry.live) return geometry.end - MAX_LIVE_PIECES;
    const oldest =
      geometry.indices.end - (geometry.isBroadcast ? MAX_BROADCAST_RESOURCES : MAX_PRIVATE_RESOURCES);
    return geometry.hasResource(oldest) ? geometry.piecesOf(oldest).first : 0;
  }

  /** True for a fast but distant origin. It would idle for a round trip whenever a peer's piece held up a short read-ahead window. */
  #outrunsPeers({ originSpeed }: PlanContext, { bytesPerSecond = 0 }: PieceSources): boolean {
    const isFar = !!originSpeed && originSpeed.responseMs > FAR_ORIGIN_MS;
    return (
      isFar &&
      !!this.wants.newest?.schedule.isMeasured &&
      bytesPerSecond < MINOR_SHARE * originSpeed.bytesPerSecond
    );
  }

  /** True if no peer request has been pending for `idleAfterMs`. */
  #isIdle(now: number): boolean {
    this.#busyAt ??= now;
    if (this.pieces.anyPending) this.#busyAt = now;
    return now >= this.#busyAt + this.options.idleAfterMs;
  }

  /** Updates `#idleSince`. A peer that only waits for others takes over their blocks after a while. */
  #updateIdle(busy: boolean, now: number): void {
    const waiting = this.wants.size > 0 && !busy && this.origin.count === 0;
    if (!waiting || this.pieces.anyPending) this.#idleSince = undefined;
    else this.#idleSince ??= now;
  }

  /** Fails the wants for which the origin has failed, unless peers may send what is missing. */
  #failWants(due: readonly DuePiece[], sources: PieceSources, now: number): TransferPlan["failed"] {
    const failed = new Map<WantId, RivuletError>();
    if (!this.origin.hasErrors) return [];
    for (const { piece, window } of due) {
      const resource = this.geometry.resourceOf(piece);
      const { lastError: error, stale, retryAt } = this.origin.status(resource);
      // After its backoff, the origin is retried.
      if (!error || this.origin.covering(piece) || (!stale && retryAt <= now)) continue;
      const source = sources.sourceOf(piece);
      // An assigned peer would use the same failing origin.
      const mayCome = source !== "origin-only" && source !== "peer-assigned";
      const isWithSilentPeer = this.availability.of(piece) > 0 && now < window.since + SILENT_SOURCE_MS;
      for (const { want, cursor } of this.wants.ofResource(resource)) {
        // Before its first byte, a request can still get the origin's own response, so only a file with a discovery
        // timeout waits for a dial. After the first byte, only peers can complete it.
        const { firstByteMs, discoveryTimeoutMs = firstByteMs } = want.deadline;
        const isWaitedFor = source !== "undiscovered" || (discoveryTimeoutMs > 0 && !want.playing);
        const hasBegun = cursor > want.start || want.isRest;
        const waits = hasBegun
          ? mayCome || (isWithSilentPeer && !want.playing)
          : mayCome && isWaitedFor && !stale;
        if (!waits) failed.set(want.want, error);
      }
    }
    for (const want of failed.keys()) this.wants.remove(want);
    return Array.from(failed, ([want, error]) => ({ want, error }));
  }
}
