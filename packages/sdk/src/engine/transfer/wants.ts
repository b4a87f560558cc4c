import { MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import type { Geometry } from "../../content/geometry.ts";
import { inRun, mergedRuns, type PieceRun } from "../../protocol/piece-run.ts";
import type { Want, WantId } from "../io.ts";
import type { EngineOptions } from "../options.ts";
import { type ActiveWant, type DuePiece, duePieces, Pace } from "./deadlines.ts";

/** `roughlyDue` brings its list up to date at least once in this many calls. */
const ROUGH_LOOKS = 16;

/** What the page waits for in one content: which pieces are due when, and what can be delivered, in order. */
export class Wants {
  readonly #geometry: Geometry;
  readonly #options: WindowOptions;
  readonly #wants = new Map<WantId, ActiveWant>();
  /** Grows whenever the result of `interest` may have changed. */
  version = 0;
  #due: readonly DuePiece[] = [];
  #dueIsStale = false;
  /** Calls of `roughlyDue` since `#due` was brought up to date. */
  #looks = 0;
  #alone = false;
  #playing = 0;
  #prefetch: readonly PieceRun[] = [];

  constructor(geometry: Geometry, options: WindowOptions) {
    this.#geometry = geometry;
    this.#options = options;
  }

  get size(): number {
    return this.#wants.size;
  }

  /** True when there are no wants, and no missing piece to prefetch. */
  get isEmpty(): boolean {
    return this.size === 0 && (this.#prefetch.length === 0 || (!this.#dueIsStale && this.#due.length === 0));
  }

  /** Peers are not told of these pieces: they would leave it to us to fetch them from the origin. */
  set prefetch(runs: readonly PieceRun[]) {
    this.#prefetch = runs;
    this.invalidate();
  }

  /** True while some of the wanted media is being played. */
  get playing(): boolean {
    return this.#playing > 0;
  }

  /** The want that was added last. */
  get newest(): ActiveWant | undefined {
    return [...this.#wants.values()].at(-1);
  }

  /** The first piece of the resources that are wanted; `Infinity`: there are none. */
  get firstPiece(): number {
    const first = ({ want }: ActiveWant) => this.#geometry.piecesOf(want.resource).first;
    return Math.min(...Array.from(this.#wants.values(), first));
  }

  /** There are no peers whose uplinks have to be spared, so windows are as wide as possible. */
  get alone(): boolean {
    return this.#alone;
  }

  set alone(alone: boolean) {
    if (alone === this.#alone) return;
    this.#alone = alone;
    this.version++;
    this.invalidate();
  }

  add(want: Want, now: number, originBytesPerSecond?: number): void {
    const { start, end, deadline } = want;
    // Concurrent responses of an origin share its bandwidth, so a large file delays a small one by its size only.
    const mostBytes = deadline.slowdown === undefined ? Number.POSITIVE_INFINITY : end - start;
    let backlogBytes = 0;
    for (const other of this.#wants.values())
      backlogBytes += Math.min(mostBytes, other.want.end - other.cursor);
    const pace = new Pace(deadline, { now, backlogBytes });
    if (originBytesPerSecond !== undefined) pace.measured(originBytesPerSecond, now);
    const active = { want, since: now, pace, cursor: start, movedAt: now, consumed: start };
    this.#wants.set(want.want, active);
    if (want.playing) this.#playing++;
    this.version++;
    this.invalidate();
  }

  remove(id: WantId): boolean {
    this.invalidate();
    const active = this.#wants.get(id);
    if (!active) return false;
    this.version++;
    if (active.want.playing) this.#playing--;
    return this.#wants.delete(id);
  }

  measured(originBytesPerSecond: number, now: number): void {
    for (const { pace } of this.#wants.values()) pace.measured(originBytesPerSecond, now);
    this.invalidate();
  }

  /** The page has read up to this position. True when that moves the window. */
  consumed(id: WantId, position: number): boolean {
    const active = this.#wants.get(id);
    if (!active) return false;
    const before = this.#reach(active);
    active.consumed = Math.max(active.consumed, position);
    const reach = this.#reach(active);
    if (reach === before) return false;
    if (reportedEnd(active, reach) !== reportedEnd(active, before)) this.version++;
    this.invalidate();
    return true;
  }

  ofResource(resource: number): ActiveWant[] {
    return [...this.#wants.values()].filter(({ want }) => want.resource === resource);
  }

  /** The piece after the last one that the origin may be asked for in one request that begins with this piece. */
  requestEnd(piece: number): number {
    let end = piece;
    for (const active of this.ofResource(this.#geometry.resourceOf(piece))) {
      const { resource, start, end: wantEnd, isStreamed } = active.want;
      const run = this.#geometry.piecesIn(resource, start, isStreamed ? this.#reach(active) : wantEnd);
      if (inRun(run, piece)) end = Math.max(end, run.first + run.count);
    }
    return end;
  }

  /** True when a want includes the piece, in its window or beyond. */
  covers(piece: number): boolean {
    for (const { want } of this.#wants.values())
      if (inRun(this.#geometry.piecesIn(want.resource, want.start, want.end), piece)) return true;
    return false;
  }

  /** True when the piece is worth having from a peer. */
  takes(piece: number): boolean {
    return this.covers(piece) || this.#prefetch.some((run) => inRun(run, piece));
  }

  /**
   * The missing pieces in all windows, the earliest due first. The array is valid until the next call. When a piece is
   * missing again, `invalidate` has to be called first.
   */
  due(missing: (piece: number) => boolean): readonly DuePiece[] {
    this.#looks = 0;
    if (this.#dueIsStale) {
      this.#dueIsStale = false;
      const reach = (active: ActiveWant) => this.#reach(active);
      this.#due = duePieces(this.#geometry, this.#wants.values(), {
        missing,
        reach,
        prefetch: this.#prefetch,
      });
    } else this.#due = this.#due.filter(({ piece }) => missing(piece));
    return this.#due;
  }

  /** The same, but cheaper: some pieces may be missing no longer. */
  roughlyDue(missing: (piece: number) => boolean): readonly DuePiece[] {
    this.#looks++;
    if (this.#dueIsStale || this.#looks >= ROUGH_LOOKS) this.due(missing);
    return this.#due;
  }

  /** The length of the last list of due pieces. */
  get dueCount(): number {
    return this.#due.length;
  }

  /** A piece that we had, or were checking, is missing again. */
  invalidate(): void {
    this.#dueIsStale = true;
  }

  /** The end of each window that does not reach to the end of its want. */
  edges(): Edge[] {
    const edges: Edge[] = [];
    for (const active of this.#wants.values()) {
      const { want } = active;
      const reach = this.#reach(active);
      const after = (end: number) =>
        end < want.end ? this.#geometry.piecesIn(want.resource, end, want.end).first : undefined;
      const piece = after(reach);
      if (piece !== undefined)
        edges.push({ piece, nextStep: after(Math.ceil(reach / REPORTED_STEP_BYTES) * REPORTED_STEP_BYTES) });
    }
    return edges;
  }

  /** The pieces with the next byte of each want, and since when that is the next one. */
  fronts(): ReadonlyMap<number, number> {
    const first = ({ want, cursor }: ActiveWant) =>
      this.#geometry.piecesIn(want.resource, cursor, want.end).first;
    return new Map(Array.from(this.#wants.values(), (active) => [first(active), active.movedAt]));
  }

  /** Takes the ranges that can be delivered now, in order. A want ends with its last byte. */
  deliverable(have: (piece: number) => boolean, now: number): ReadyRange[] {
    const ranges: ReadyRange[] = [];
    for (const active of this.#wants.values()) {
      const { want } = active;
      const { first } = this.#geometry.piecesOf(want.resource);
      const { pieceBytes } = this.#geometry.resource(want.resource);
      while (active.cursor < this.#reach(active)) {
        const index = Math.floor(active.cursor / pieceBytes);
        if (!have(first + index)) break;
        const end = Math.min(want.end, (index + 1) * pieceBytes);
        ranges.push({ want: want.want, piece: first + index, start: active.cursor, end });
        active.cursor = end;
        active.movedAt = now;
        if (want.deadline.stallMs) this.invalidate();
      }
      if (active.cursor >= want.end) this.remove(want.want);
    }
    return ranges;
  }

  /** What peers are sent: the pieces in all windows, then all that are wanted, at most `limit` runs of each. */
  interest(limit: number): { readonly now: number; readonly runs: readonly PieceRun[] } {
    const upTo = (end: (active: ActiveWant) => number) =>
      mergedRuns(
        Array.from(this.#wants.values(), (active) =>
          this.#geometry.piecesIn(active.want.resource, active.want.start, end(active)),
        ),
      ).slice(0, limit);
    const now = upTo((active) => reportedEnd(active, this.#reach(active)));
    return { now: now.length, runs: [...now, ...upTo(({ want }) => want.end)] };
  }

  #reach(active: ActiveWant): number {
    return windowEnd(active, this.#options, this.#alone);
  }
}

/** Bytes that can be delivered now: [start, end) of the resource, all in one piece. */
interface ReadyRange {
  readonly want: WantId;
  readonly piece: number;
  readonly start: number;
  readonly end: number;
}

type WindowOptions = Pick<EngineOptions, "firstWindowBytes" | "windowBytes">;

/** A want whose first byte may take this long has its whole window at once. */
const PATIENT_MS = 60 * second;

/** Where the window of a want ends, bytes of the resource. */
function windowEnd({ want, consumed }: ActiveWant, options: WindowOptions, alone: boolean): number {
  const { firstWindowBytes, windowBytes } = options;
  const patient = (Math.max(0, want.deadline.firstByteMs) / PATIENT_MS) * windowBytes;
  const open = firstWindowBytes + patient + consumed - want.start;
  return Math.min(want.end, consumed + (alone ? windowBytes : Math.min(windowBytes, open)));
}

/** The window moves with each piece that the page reads. Peers hear of it in steps of this size. */
const REPORTED_STEP_BYTES = 1 * MIB;

/** Rounded down: a seeder's suggestions beyond the window would not be taken, and keep others from being made. */
function reportedEnd({ want, consumed }: ActiveWant, end: number): number {
  const step = Math.floor(end / REPORTED_STEP_BYTES) * REPORTED_STEP_BYTES;
  return end >= want.end || step <= consumed ? end : step;
}

interface Edge {
  /** The first piece beyond the window. */
  readonly piece: number;
  /** The first piece of the next step that peers would hear of; undefined when the want ends before. */
  readonly nextStep: number | undefined;
}
