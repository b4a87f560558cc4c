import { KIB } from "../../base/bytes.ts";
import { lastOf } from "../../base/compat.ts";
import { second } from "../../base/time.ts";
import type { DuePiece, DueWindow } from "./deadlines.ts";
import { blockOf } from "./expected-blocks.ts";
import { isSmall, type OriginPlanInput, originLeadMs, originSparedUntil } from "./origin-needs.ts";
import { originReason } from "./origin-reason.ts";
import { areOnPeers, isWholeOnly, type OriginRun } from "./origin-runs.ts";
import type { TransferState } from "./piece-sources.ts";

/*
 * What the origin sends of a live segment: at this viewer's turn, what no peer has promised; at the deadline, all the rest at once.
 * Peers fill the segment from both ends, so that rest is usually one range.
 */

interface LivePlan {
  readonly runs: OriginRun[];
  /** Pieces of a request that a peer has started too. */
  readonly cancellable: Set<number>;
  wakeAt: number;
}

/** Pieces [first, end). */
type Range = [first: number, end: number];

/** A request repeats this much of what the viewer has, rather than be split in two. */
const MAX_GAP_BYTES = 192 * KIB;
/** A step that would leave no more than this takes all. */
const MIN_REST_PIECES = 3;
/** Promises and peers' rates change without an input. */
const CHECK_MS = second / 5;
/** A request takes along the pieces whose turn comes within this time. */
const COALESCE_MS = second / 10;
/** A neighbour who has just got a promised piece passes it on within this time. */
const PASS_ON_MS = second;
/** A duplicate request is cancelled only if the peer has this long to pass its bytes on. */
const MIN_YIELD_MS = second / 2;
/** A viewer who uploads requests its expected shortfall this long before the deadline, unless it is smaller than this. */
const SHORTFALL_LEAD_MS = 2.5 * second;
const MIN_SHORTFALL_BYTES = 256 * KIB;
/** An estimate that is too low costs a second request. */
const SHORTFALL_MARGIN_PIECES = 2;
/** Peers have to have sent the segment for this long, or their rate is not known. */
const MIN_MEASURED_MS = second;

export function isOfLiveSegment({ geometry, wants }: TransferState, { piece, window }: DuePiece): boolean {
  if (!geometry.isBroadcast || window.stream) return false;
  return window.kind === "playing" || geometry.resourceOf(piece) === wants.ahead;
}

/** `input.due`: the missing pieces of live segments. */
export function planLiveSegments(input: OriginPlanInput): LivePlan {
  const plan: LivePlan = { runs: [], cancellable: new Set(), wakeAt: Number.POSITIVE_INFINITY };
  for (const window of new Set(input.due.map((one) => one.window)))
    new LiveSegment({ ...input, due: input.due.filter((one) => one.window === window) }, plan).plan();
  return plan;
}

class LiveSegment {
  readonly #input: OriginPlanInput;
  readonly #plan: LivePlan;
  /** Its first missing piece. */
  readonly #head: DuePiece;
  readonly #window: DueWindow;
  readonly #resource: number;
  readonly #pieceBytes: number;
  /** Its missing pieces that no origin request covers, ascending. */
  readonly #open: readonly number[];

  constructor(input: OriginPlanInput, plan: LivePlan) {
    const { geometry, origin } = input.transfer;
    this.#input = input;
    this.#plan = plan;
    this.#head = input.due[0] as DuePiece;
    this.#window = this.#head.window;
    this.#resource = geometry.resourceOf(this.#head.piece);
    this.#pieceBytes = geometry.resource(this.#resource).pieceBytes;
    this.#open = input.due.map(({ piece }) => piece).filter((piece) => !origin.covering(piece));
  }

  plan(): void {
    const { transfer, context } = this.#input;
    const { origin, options, wants } = transfer;
    const { stale, retryAt, chunkAt } = origin.status(this.#resource);
    if (stale) return;
    // A segment that the player waits for needs the link first.
    if (this.#window.kind === "prefetch" && wants.size > 0) return void this.#hasCome(context.now + CHECK_MS);
    if (retryAt > context.now) return void this.#hasCome(retryAt);

    const rest = this.#ranges(this.#open, MAX_GAP_BYTES);
    const sparedUntil = originSparedUntil(this.#window, chunkAt);
    const fallbackAt = Math.max(this.#latestStartOf(rest), sparedUntil, this.#promisedUntil());
    if (context.now + MIN_YIELD_MS < fallbackAt) this.#yieldToPeers();
    // The end of a request causes the next plan.
    if (origin.count + context.otherContents.originFetches >= options.maxOriginFetches && !wants.alone)
      return;
    const ranges = this.#hasCome(fallbackAt)
      ? (this.#step() ?? rest)
      : (this.#unclaimed(sparedUntil) ?? this.#shortfall(fallbackAt));
    for (const range of ranges) this.#request(range);
  }

  /** Otherwise the next plan is at that time. */
  #hasCome(at: number): boolean {
    if (at <= this.#input.context.now) return true;
    this.#plan.wakeAt = Math.min(this.#plan.wakeAt, at);
    return false;
  }

  /** When the origin can just send these ranges by the deadline, and the next byte before the player would time out. */
  #latestStartOf(ranges: readonly Range[]): number {
    const { transfer } = this.#input;
    const { endsAt, bytesPerSecond } = this.#window;
    const { latestAt, piece } = this.#head;
    const pieces = ranges.reduce((sum, [first, end]) => sum + end - first, 0);
    const bytes = pieces * this.#pieceBytes + transfer.origin.pendingBytes;
    // Once the origin is sending the next byte, that makes no other range urgent.
    const headAt = piece === this.#open[0] || ranges.length === 0 ? latestAt : endsAt;
    return (
      Math.min(headAt, endsAt - (bytes * second) / bytesPerSecond) - originLeadMs(transfer, this.#window)
    );
  }

  /** Until when the fallback waits for a download of another viewer; see `Deadline.promisesFirstMs`. */
  #promisedUntil(): number {
    const { transfer, sources } = this.#input;
    const { since, promisesFirstMs } = this.#window;
    if (!promisesFirstMs) return 0;
    const passedOnAt = (piece: number) =>
      transfer.availability.of(piece) === 0
        ? Number.POSITIVE_INFINITY
        : sources.expectedUntil(piece) - transfer.options.backupAfterMs + PASS_ON_MS;
    const times = this.#open.filter((piece) => this.#isPromised(piece)).map(passedOnAt);
    return Math.min(since + promisesFirstMs, Math.max(0, ...times));
  }

  /** True also after the promise's timeout. */
  #isPromised(piece: number): boolean {
    const { transfer, sources } = this.#input;
    return (
      sources.expectedUntil(piece) > 0 && !!transfer.expected.promisedBy(blockOf(transfer.geometry, piece))
    );
  }

  /** The next range of a fallback on a slow link; undefined if all the rest is due. */
  #step(): Range[] | undefined {
    const count = Math.ceil((this.#window.stepBytes ?? Number.POSITIVE_INFINITY) / this.#pieceBytes);
    if (this.#open.length <= count + MIN_REST_PIECES) return undefined;
    return this.#isRequested ? [] : this.#ranges(this.#open.slice(0, count), MAX_GAP_BYTES);
  }

  /** Of two viewers who have started the same request, one cancels. A response that has begun goes on. */
  #yieldToPeers(): void {
    const { transfer, sources, due } = this.#input;
    if (transfer.origin.count === 0 || transfer.origin.status(this.#resource).hasSent) return;
    for (const { piece } of due)
      if (transfer.expected.isOurs(blockOf(transfer.geometry, piece)) && sources.yields(piece))
        this.#plan.cancellable.add(piece);
  }

  /** What no peer has or is bringing, once this viewer's turn has come. Undefined if there is nothing. */
  #unclaimed(sparedUntil: number): Range[] | undefined {
    const { context } = this.#input;
    // Other viewers may take the next part meanwhile.
    if (context.mayBeLargeAudience && this.#isRequested) return undefined;
    const times = this.#open.map((piece) => this.#turnOf(piece, sparedUntil));
    if (!this.#hasCome(Math.min(...times))) return undefined;
    const pieces = this.#open.filter((_, at) => (times[at] as number) < context.now + COALESCE_MS);
    return this.#ranges(pieces, 0);
  }

  /** When this viewer fetches a piece for the audience, if nothing changes. */
  #turnOf(piece: number, sparedUntil: number): number {
    const { transfer, context, sources } = this.#input;
    const { kind, takeoverMs = 0 } = this.#window;
    if (isSmall(transfer, piece)) return 0;
    const source = sources.sourceOf(piece);
    if (source === "on-peer" || source === "downloading") return Number.POSITIVE_INFINITY;
    const until = sources.expectedUntil(piece);
    // A peer that is fetching it may stall.
    if (source === "peer-fetching" && until <= context.now) return context.now + CHECK_MS;
    if (this.#isPromised(piece)) return kind === "playing" ? until + takeoverMs : Number.POSITIVE_INFINITY;
    const discoveredAt = this.#head.discoveryTimeoutAt - originLeadMs(transfer, this.#window);
    return context.isDiscovering ? Math.max(until, discoveredAt, sparedUntil) : until;
  }

  get #isRequested(): boolean {
    return this.#input.transfer.origin.active.some(({ resource }) => resource === this.#resource);
  }

  /**
   * As many pieces as peers will not send in time. At the deadline those bytes would serve only this viewer,
   * and its neighbours would fall back for the same ones.
   */
  #shortfall(fallbackAt: number): Range[] {
    const { transfer, context } = this.#input;
    const { geometry, origin, pieces } = transfer;
    const { hasSent, firstChunkAt } = origin.status(this.#resource);
    const isFirstRequest = origin.count === 0 && !hasSent;
    // In a large audience a segment comes in a wave, so its first pieces say nothing about the rate.
    if (context.mayBeLargeAudience) return [];
    if (!context.uploads || firstChunkAt === undefined || !isFirstRequest || this.#window.peersFirstMs)
      return [];
    if (!this.#hasCome(Math.max(fallbackAt - SHORTFALL_LEAD_MS, firstChunkAt + MIN_MEASURED_MS))) return [];
    this.#hasCome(context.now + CHECK_MS);
    const arrived = geometry.piecesOf(this.#resource).count - this.#open.length;
    const coming = (arrived * (fallbackAt - context.now)) / (context.now - firstChunkAt);
    const idle = this.#open.filter((piece) => !pieces.begun.has(piece));
    const short = Math.ceil(this.#open.length - coming);
    const count = Math.min(idle.length, short + SHORTFALL_MARGIN_PIECES);
    if (count * this.#pieceBytes < MIN_SHORTFALL_BYTES) return [];
    return this.#ranges(idle.slice(0, count), Number.POSITIVE_INFINITY);
  }

  /** Joins ascending pieces across gaps, but not across a running request. */
  #ranges(pieces: readonly number[], maxGapBytes: number): Range[] {
    const { transfer } = this.#input;
    const { active } = transfer.origin;
    if (pieces.length > 0 && isWholeOnly(transfer, this.#resource)) {
      const { first, count } = transfer.geometry.piecesOf(this.#resource);
      return this.#isRequested ? [] : [[first, first + count]];
    }
    const ranges: Range[] = [];
    for (const piece of pieces) {
      const last = lastOf(ranges);
      const isNear = last && (piece - last[1]) * this.#pieceBytes <= maxGapBytes;
      if (isNear && !active.some(({ next }) => next >= last[1] && next < piece)) last[1] = piece + 1;
      else ranges.push([piece, piece + 1]);
    }
    return ranges;
  }

  #request([first, limit]: Range): void {
    const { transfer } = this.#input;
    const needed = this.#open.find((piece) => piece >= first) as number;
    this.#plan.runs.push({
      resource: this.#resource,
      first,
      needed,
      count: limit - first,
      limit,
      whole: limit - first === transfer.geometry.piecesOf(this.#resource).count,
      takenOver: false,
      isOnPeers: areOnPeers(transfer, first, limit),
      reason: originReason(this.#input, { piece: needed, window: this.#window }),
    });
  }
}
