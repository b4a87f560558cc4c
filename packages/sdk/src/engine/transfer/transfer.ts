import type { RivuletError } from "../../base/errors.ts";
import type { ContentId, PeerId } from "../../base/ids.ts";
import { minute, second } from "../../base/time.ts";
import type { Bitfield } from "../../content/bitfield.ts";
import type { Geometry } from "../../content/geometry.ts";
import { MAX_LIVE_PIECES } from "../../protocol/limits.ts";
import type { OriginFetchId, WantId } from "../io.ts";
import type { EngineOptions } from "../options.ts";
import type { DuePiece } from "./deadlines.ts";
import { OriginFetches } from "./origin-fetches.ts";
import { type OriginRun, planOrigin } from "./origin-plan.ts";
import { type ChunkRequest, planPeers } from "./peer-plan.ts";
import { Availability, type Picker } from "./picker.ts";
import { PieceSources, type PlanContext, type TransferState } from "./piece-sources.ts";
import { Pieces } from "./pieces.ts";
import { Wants } from "./wants.ts";

/** What to do for one content now. */
interface TransferPlan {
  /** Chunks to request from peers. */
  readonly requests: readonly ChunkRequest[];
  /** Ranges to request from the origin, and fetches to cancel. */
  readonly runs: readonly OriginRun[];
  readonly stop: readonly OriginFetchId[];
  /** Wants that can no longer be served. */
  readonly lost: readonly { readonly want: WantId; readonly error: RivuletError }[];
  /**
   * When to make a plan with the origin again if nothing happens before. It means nothing in a plan without the origin.
   */
  readonly wakeAt: number;
}

const NOTHING: TransferPlan = {
  runs: [],
  requests: [],
  stop: [],
  lost: [],
  wakeAt: Number.POSITIVE_INFINITY,
};

/** An origin that stalls causes no input. So often peers are considered again for what was left to it. */
const CHECK_ORIGIN_MS = second / 4;

/** After this time a silent peer no longer counts as a source. It has had its pause and a second chance by then. */
const SILENT_SOURCE_MS = minute;

/**
 * One content on its way to the page: its pieces, what is wanted of it, and the fetches from the origin. It never sends
 * anything.
 */
export class ContentTransfer implements TransferState {
  readonly content: ContentId;
  readonly geometry: Geometry;
  readonly options: EngineOptions;
  readonly picker: Picker;
  readonly pieces: Pieces;
  readonly wants: Wants;
  readonly origin: OriginFetches;
  readonly availability: Availability;
  /** Since when nothing is on its way and nothing is left to request from peers. */
  #idleSince: number | undefined;
  /** When something was last on its way from peers, or was wanted first. */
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
  }

  get complete(): boolean {
    return this.pieces.have.complete;
  }

  /** Decides what to request from peers and, if `context.withOrigin`, from the origin. */
  plan(context: PlanContext): TransferPlan {
    const { wants, origin } = this;
    const { now } = context;
    if (wants.isEmpty) this.#busyAt = undefined;
    if (wants.isEmpty && origin.count === 0) return NOTHING;
    const idle = this.#isIdle(now);
    const windowed = wants.edges().length > 0;
    const peerPlan = (due: readonly DuePiece[], starting: readonly OriginRun[] = []) => {
      const requests = planPeers({ transfer: this, context, due, starting, idle, windowed });
      // They may be answered before the next plan sees them.
      if (requests.length > 0) this.#busyAt = now;
      return requests;
    };
    if (!context.withOrigin) return { ...NOTHING, requests: peerPlan(wants.roughlyDue(this.#missing)) };
    // Other plans do not know whether peers may come.
    wants.alone = context.suppliers.length === 0 && !context.isDiscovering;
    const all = wants.due(this.#missing);
    const due = all.filter(({ window }) => window.kind !== "prefetch");
    const outlook = new PieceSources(this, context);
    const originPlan = planOrigin({ transfer: this, context, outlook, due, idleSince: this.#idleSince });
    const requests = peerPlan(all, originPlan.runs);
    this.#noteIdle(requests.length + originPlan.runs.length > 0, now);
    const backupAt =
      this.#idleSince === undefined ? Number.POSITIVE_INFINITY : now + this.options.backupAfterMs;
    const hasRivals = origin.count + originPlan.runs.length > 0 && context.suppliers.length > 0;
    const checkAt = hasRivals ? now + CHECK_ORIGIN_MS : Number.POSITIVE_INFINITY;
    const lost = this.#endLostWants(due, outlook, now);
    return { ...originPlan, requests, lost, wakeAt: Math.min(originPlan.wakeAt, backupAt, checkAt) };
  }

  /** The next pieces of wants, where the origin has refused them and silent peers are not given up yet. */
  refusedPieces(now: number): number[] {
    const { geometry, origin, wants } = this;
    return [...wants.fronts()].flatMap(([piece, since]) =>
      origin.view(geometry.resourceOf(piece)).lastError && now < since + SILENT_SOURCE_MS ? [piece] : [],
    );
  }

  /** The peer will send nothing more of what was requested: it choked us, was snubbed, or left. */
  cancelRequests(peer: PeerId): void {
    for (const [piece, download] of this.pieces.downloads) {
      if (!download.owes(peer)) continue;
      download.cancelRequests(peer);
      // A piece that must have one sender cannot be finished by another.
      const useless = download.parts.length === 0 || this.pieces.solo(piece);
      if (!download.pending && useless) this.pieces.drop(piece);
    }
  }

  /** True while there is room for the piece among the unverified bytes of this content and of all others. */
  mayBegin(piece: number, otherBytes: number): boolean {
    const held = this.pieces.unverifiedBytes + otherBytes;
    return held + this.geometry.length(piece) <= this.options.maxUnverifiedBytes;
  }

  /** Ends the downloads that are no longer wanted, and returns their pieces. */
  dropUnwanted(): number[] {
    const unwanted = [...this.pieces.downloads.keys()].filter((piece) => !this.wants.takes(piece));
    for (const piece of unwanted) this.pieces.drop(piece);
    return unwanted;
  }

  /** The geometry of a live content has grown. Forgets old pieces that are not needed, or that are too many. */
  grew(haves: readonly Bitfield[]): void {
    const { geometry, pieces, origin } = this;
    const needed = Math.min(this.wants.firstPiece, pieces.firstInWork, origin.firstPiece);
    geometry.forget(Math.min(needed, geometry.end - MAX_LIVE_PIECES));
    pieces.slide();
    origin.forget();
    this.availability.slide(haves);
    this.wants.invalidate();
  }

  /** True when nothing has been on its way from peers for a while. */
  #isIdle(now: number): boolean {
    this.#busyAt ??= now;
    if (this.pieces.anyPending) this.#busyAt = now;
    return now >= this.#busyAt + this.options.idleAfterMs;
  }

  /** Updates `#idleSince`. A peer that only waits for others takes over their duty after a while. */
  #noteIdle(busy: boolean, now: number): void {
    const waiting = this.wants.size > 0 && !busy && this.origin.count === 0;
    if (!waiting || this.pieces.anyPending) this.#idleSince = undefined;
    else this.#idleSince ??= now;
  }

  /** Ends the wants for which the origin failed, unless peers may send what is missing. */
  #endLostWants(due: readonly DuePiece[], outlook: PieceSources, now: number): TransferPlan["lost"] {
    const lost = new Map<WantId, RivuletError>();
    if (!this.origin.troubled) return [];
    for (const { piece, window } of due) {
      const resource = this.geometry.resourceOf(piece);
      const { lastError: error, stale, retryAt } = this.origin.view(resource);
      // Once its pause is over, the origin is asked again.
      if (!error || this.origin.covering(piece) || (!stale && retryAt <= now)) continue;
      const prospect = outlook.prospect(piece);
      // A peer on duty would ask the same origin.
      const mayCome = prospect !== "none" && prospect !== "duty";
      const isWithSilentPeer = this.availability.of(piece) > 0 && now < window.since + SILENT_SOURCE_MS;
      for (const { want, cursor } of this.wants.ofResource(resource)) {
        // Before its first byte a request can get the origin's own response, and only a file that may wait for
        // new peers is held back by a dial. After it only peers can complete it.
        const { firstByteMs, discoveryTimeoutMs = firstByteMs } = want.deadline;
        const isWaitedFor = prospect !== "unknown" || (discoveryTimeoutMs > 0 && !want.playing);
        const hasBegun = cursor > want.start;
        const waits = hasBegun
          ? mayCome || (isWithSilentPeer && !want.playing)
          : mayCome && isWaitedFor && !stale;
        if (!waits) lost.set(want.want, error);
      }
    }
    for (const want of lost.keys()) this.wants.remove(want);
    return Array.from(lost, ([want, error]) => ({ want, error }));
  }
}
