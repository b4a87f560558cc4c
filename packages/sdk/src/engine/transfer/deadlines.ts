import { second } from "../../base/time.ts";
import type { Geometry } from "../../content/geometry.ts";
import type { PieceRun } from "../../protocol/piece-run.ts";
import type { Deadline, Want } from "../io.ts";

/* Turns a want's `Deadline`, chosen in client/deadlines.ts or segment-deadline.ts, into a deadline for each missing piece. */

/** A new origin measurement applies retroactively for at most this long. */
const RETROACTIVE_MS = 1 * second;

/** When each byte of a want is due: the first after `firstByteMs`, and the rest at a fixed or measured rate. */
export class DeadlineSchedule {
  bytesPerSecond: number;
  readonly #slowdown: number | undefined;
  readonly #minOriginRate: number;
  /** One point of the schedule: the byte at `#offset` of the want is due at `#at`. */
  #at: number;
  #offset: number;

  /** `backlogBytes` of earlier wants are due first. */
  constructor(deadline: Deadline, { now, backlogBytes }: { now: number; backlogBytes: number }) {
    this.bytesPerSecond = deadline.minBytesPerSecond;
    this.#slowdown = deadline.slowdown;
    this.#minOriginRate = deadline.originBytesPerSecond ?? 0;
    this.#at = now + deadline.firstByteMs;
    this.#offset = -backlogBytes;
  }

  get isMeasured(): boolean {
    return this.#slowdown !== undefined;
  }

  dueAt(offset: number): number {
    return this.#at + ((offset - this.#offset) * second) / this.bytesPerSecond;
  }

  /** Applies a new origin throughput. `Infinity` means unknown, and makes everything due. */
  measured(originBytesPerSecond: number, now: number): void {
    if (this.#slowdown === undefined) return;
    const settledMs = now - RETROACTIVE_MS - this.#at;
    if (settledMs > 0 && Number.isFinite(this.bytesPerSecond)) {
      this.#offset += (settledMs * this.bytesPerSecond) / second;
      this.#at += settledMs;
    }
    this.bytesPerSecond = Math.max(originBytesPerSecond, this.#minOriginRate) / this.#slowdown;
  }
}

/** The origin's throughput in bytes per second on the wire: `Infinity` unless it is trusted, and the last estimate. */
export interface OriginRates {
  readonly trusted: number;
  readonly last: number;
}

/** Above this `slowdown`, the site has chosen to trade time for offload. */
const PATIENT_SLOWDOWN = 1.25;

function isPatient({ hasFixedStart, slowdown = Number.POSITIVE_INFINITY }: Deadline): boolean {
  return hasFixedStart === true || slowdown > PATIENT_SLOWDOWN;
}

/** How many plain bytes of a want the origin delivers per second. */
export function plainRate({ want, ratio }: ActiveWant, { trusted, last }: OriginRates): number {
  if (ratio === undefined) return trusted;
  // A new measurement would start the file's stream, which cannot be stopped halfway.
  return (isPatient(want.deadline) ? last : trusted) / ratio;
}

/** A want and its progress. Positions are byte offsets in the resource. */
export interface ActiveWant {
  want: Want;
  readonly since: number;
  readonly schedule: DeadlineSchedule;
  /** The first undelivered byte, and when it last advanced. */
  cursor: number;
  progressAt: number;
  /** The first byte that the page has not read yet. */
  consumed: number;
  /** Its compressed size ÷ its plain size, if the origin compresses it. */
  ratio?: number | undefined;
}

/** The timing shared by all pieces in one want's read-ahead window. */
export interface DueWindow {
  /** When its last byte is due, at `bytesPerSecond`. */
  readonly endsAt: number;
  readonly bytesPerSecond: number;
  /** Its deadlines follow the origin's measured throughput, and already include the origin's response time. */
  readonly isMeasured: boolean;
  /** When its want was added. */
  readonly since: number;
  /** See `Deadline`. */
  readonly peersFirstMs?: number | undefined;
  readonly takeoverMs?: number | undefined;
  readonly promisesFirstMs?: number | undefined;
  readonly stepBytes?: number | undefined;
  /** A player's segment of which no range may be requested; see `Want.isWholeOnly`. */
  readonly isWholeOnly?: boolean | undefined;
  /** `prefetch`: not requested by the page yet. Only `Wants.ahead` may come from the origin. */
  readonly kind: "file" | "playing" | "prefetch";
  /** Set for a file that the origin compresses; see compressed-origin.ts. */
  readonly stream?: {
    /** When the want's first byte is due, and its piece. */
    readonly startsAt: number;
    readonly firstPiece: number;
    /** The window includes the file's last piece. */
    readonly hasTail: boolean;
    /** The deadline has to hold even if peers leave, and the stream repeats what they have sent. */
    readonly isStrict: boolean;
  };
}

/** A missing piece and its deadlines. */
export interface DuePiece {
  readonly piece: number;
  /** Its deadline if all pieces arrive in order. */
  readonly dueAt: number;
  /** Its deadline if other pieces of its window arrive first. */
  readonly latestAt: number;
  /** Until when to wait for peers that are not connected yet. */
  readonly discoveryTimeoutAt: number;
  readonly window: DueWindow;
}

interface DueParts {
  readonly missing: (piece: number) => boolean;
  /** The end of a want's read-ahead window, as a byte offset in the resource. */
  readonly readAheadEnd: (active: ActiveWant) => number;
  readonly prefetch?: readonly PieceRun[];
}

/** Later than any want, and finite, so that the order of prefetched runs survives. */
const PREFETCH_AT = 1e12;

/** The missing pieces of all windows without duplicates, earliest deadline first, followed by those to prefetch. */
export function duePieces(
  geometry: Geometry,
  wants: Iterable<ActiveWant>,
  { missing, readAheadEnd, prefetch = [] }: DueParts,
): DuePiece[] {
  const earliest = new Map<number, DuePiece>();
  const add = (one: DuePiece) => {
    if (one.dueAt < (earliest.get(one.piece)?.dueAt ?? Number.POSITIVE_INFINITY))
      earliest.set(one.piece, one);
  };
  for (const active of wants) {
    const { want, since, schedule, cursor, progressAt } = active;
    const {
      firstByteMs,
      discoveryTimeoutMs = firstByteMs,
      reorderMs = 0,
      stallMs,
      hasFixedStart,
      peersFirstMs,
      takeoverMs,
      promisesFirstMs,
      stepBytes,
    } = want.deadline;
    const end = readAheadEnd(active);
    const run = geometry.piecesIn(want.resource, cursor, end);
    const { pieceBytes } = geometry.resource(want.resource);
    const { first } = geometry.piecesOf(want.resource);
    const endsAt = schedule.dueAt(end - want.start);
    const { bytesPerSecond, isMeasured } = schedule;
    const kind = want.playing ? "playing" : "file";
    const stream = active.ratio !== undefined && {
      startsAt: schedule.dueAt(0),
      firstPiece: first + Math.floor(want.start / pieceBytes),
      hasTail: end >= want.end,
      isStrict: !isPatient(want.deadline),
    };
    const window: DueWindow = {
      endsAt,
      bytesPerSecond,
      isMeasured,
      since,
      kind,
      peersFirstMs,
      takeoverMs,
      promisesFirstMs,
      stepBytes,
      isWholeOnly: want.playing && want.isWholeOnly,
      ...(stream && { stream }),
    };
    // Pieces from the front save nothing once the stream starts.
    const isAnyOrder = isMeasured && stream && !stream.isStrict && stream.hasTail;
    for (let piece = run.first; piece < run.first + run.count; piece++) {
      if (!missing(piece)) continue;
      const dueAt = schedule.dueAt(Math.max(0, (piece - first) * pieceBytes - want.start));
      const stalledAt = piece === run.first && stallMs ? progressAt + stallMs : Number.POSITIVE_INFINITY;
      const latestAt = Math.min(endsAt, isAnyOrder ? endsAt : dueAt + reorderMs, stalledAt);
      const one = { piece, dueAt, latestAt, discoveryTimeoutAt: since + discoveryTimeoutMs, window };
      const isFirm = hasFixedStart && piece === run.first && cursor === want.start;
      add(isFirm ? { ...one, latestAt: dueAt, window: { ...window, isMeasured: false } } : one);
    }
  }
  for (const [index, { first, count }] of prefetch.entries()) {
    const at = PREFETCH_AT + index * second;
    const window: DueWindow = {
      endsAt: at,
      bytesPerSecond: 1,
      isMeasured: false,
      since: 0,
      kind: "prefetch",
    };
    for (let piece = first; piece < first + count; piece++)
      if (geometry.has(piece) && missing(piece))
        add({ piece, dueAt: at, latestAt: at, discoveryTimeoutAt: 0, window });
  }
  return [...earliest.values()].sort((a, b) => a.dueAt - b.dueAt || a.piece - b.piece);
}

/**
 * For each piece, the latest start of an origin request that still completes its window in time if peers send nothing
 * more. Each piece from a peer postpones the others. A compressed stream has to send all bytes before a piece too,
 * and so has a whole segment.
 */
export function fallbackTimes(
  geometry: Geometry,
  due: readonly DuePiece[],
  isOnItsWay: (index: number) => boolean,
): number[] {
  const times = new Array<number>(due.length);
  const laterBytes = new Map<DueWindow, number>();
  // The origin would send those last that a peer is working on.
  for (const isLast of [true, false])
    for (let index = due.length - 1; index >= 0; index--) {
      if (isOnItsWay(index) !== isLast) continue;
      const { piece, dueAt, latestAt, window } = due[index] as DuePiece;
      const bytes = (laterBytes.get(window) ?? 0) + geometry.length(piece);
      laterBytes.set(window, bytes);
      const offset =
        window.stream?.isStrict || window.isWholeOnly ? geometry.locate(piece).offset : undefined;
      const originBytes = offset === undefined ? bytes : offset + geometry.length(piece);
      const slotAt = window.endsAt - msFor(originBytes, window);
      if (window.isWholeOnly) times[index] = Math.min(latestAt - msFor(offset ?? 0, window), slotAt);
      else times[index] = latestAt <= dueAt ? latestAt : Math.min(latestAt, slotAt);
    }
  return times;
}

function msFor(bytes: number, { bytesPerSecond }: DueWindow): number {
  return (bytes * second) / bytesPerSecond;
}
