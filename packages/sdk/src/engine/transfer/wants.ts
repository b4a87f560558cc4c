import { MIB } from "../../base/bytes.ts";
import { lastOf } from "../../base/compat.ts";
import { second } from "../../base/time.ts";
import type { Geometry } from "../../content/geometry.ts";
import { SPARE_ONLY } from "../../protocol/frames/interested.ts";
import { inRun, mergedRuns, type PieceRun } from "../../protocol/piece-run.ts";
import type { Want, WantId } from "../io.ts";
import type { EngineOptions } from "../options.ts";
import {
  type ActiveWant,
  DeadlineSchedule,
  type DuePiece,
  duePieces,
  type OriginRates,
  plainRate,
} from "./deadlines.ts";
import { isDownload, Lateness, type LatenessContext } from "./lateness.ts";
import type { SegmentFacts } from "./segment-facts.ts";

/** `roughlyDue` refreshes its list at least once in this many calls. */
const MAX_STALE_CALLS = 16;

/** The page's wants for one content: which pieces are due when, and what can be delivered, in order. */
export class Wants {
  readonly #geometry: Geometry;
  readonly #options: WindowOptions;
  readonly #wants = new Map<WantId, ActiveWant>();
  readonly #lateness = new Lateness();
  /** Increases whenever the result of `interest` may have changed. */
  version = 0;
  /** The prefetched live segment that the origin may send before the player requests it. */
  ahead: number | undefined;
  #due: readonly DuePiece[] = [];
  #dueIsStale = false;
  /** Calls of `roughlyDue` since `#due` was refreshed. */
  #staleCalls = 0;
  #alone = false;
  #playing = 0;
  #prefetch: readonly PieceRun[] = [];
  #prefetchNeedsSlot = false;
  #background: readonly PieceRun[] = [];
  /** The background runs wait, because other pieces are due. */
  #isBackgroundPaused = false;
  #othersWait = false;

  constructor(geometry: Geometry, options: WindowOptions) {
    this.#geometry = geometry;
    this.#options = options;
  }

  get size(): number {
    return this.#wants.size;
  }

  /** True when there are no wants, and no missing piece to prefetch. */
  get isEmpty(): boolean {
    const hasRuns = this.#prefetch.length + this.#background.length > 0;
    return this.size === 0 && (!hasRuns || (!this.#dueIsStale && this.#due.length === 0));
  }

  /** These are not part of our interest, or peers would assign them to us to fetch from the origin. */
  set prefetch(runs: readonly PieceRun[]) {
    this.#prefetch = runs;
    this.invalidate();
  }

  /** Peers are told that we would use a spare upload slot. */
  set prefetchNeedsSlot(needsSlot: boolean) {
    if (needsSlot !== this.#prefetchNeedsSlot) this.version++;
    this.#prefetchNeedsSlot = needsSlot;
  }

  /** Like `prefetch`, but due only while no other piece is. Peers are told that we would use a spare upload slot. */
  set background(runs: readonly PieceRun[]) {
    if (runs.length > 0 !== this.#background.length > 0) this.version++;
    this.#background = runs;
    this.invalidate();
  }

  get hasBackground(): boolean {
    return this.#background.length > 0;
  }

  /** Whether the page waits for pieces of another content. */
  set othersWait(othersWait: boolean) {
    if (othersWait !== this.#othersWait) this.invalidate();
    this.#othersWait = othersWait;
  }

  /** True while a piece in the window of a want is missing. */
  waits(missing: (piece: number) => boolean): boolean {
    const [first] = this.size > 0 ? this.due(missing) : [];
    return first !== undefined && first.window.kind !== "prefetch";
  }

  /** True while some of the wanted media is being played. */
  get playing(): boolean {
    return this.#playing > 0;
  }

  /** True while anything else is wanted. */
  get hasFiles(): boolean {
    return this.size > this.#playing;
  }

  get active(): Iterable<ActiveWant> {
    return this.#wants.values();
  }

  /** The want that was added last. */
  get newest(): ActiveWant | undefined {
    return lastOf([...this.#wants.values()]);
  }

  /** The first piece of all wanted resources; `Infinity` without any. */
  get firstPiece(): number {
    const first = ({ want }: ActiveWant) => this.#geometry.piecesOf(want.resource).first;
    return Math.min(...Array.from(this.#wants.values(), first));
  }

  /** There are no peers whose uplinks matter, so read-ahead is at its maximum. */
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
    // Concurrent origin responses share the bandwidth, so a large file delays a small one only by the small one's size.
    const maxBytes = deadline.slowdown === undefined ? Number.POSITIVE_INFINITY : end - start;
    let backlogBytes = 0;
    for (const other of this.#wants.values())
      backlogBytes += Math.min(maxBytes, other.want.end - other.cursor);
    const schedule = new DeadlineSchedule(deadline, { now, backlogBytes });
    if (originBytesPerSecond !== undefined) schedule.measured(originBytesPerSecond, now);
    const active = { want, since: now, schedule, cursor: start, progressAt: now, consumed: start };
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

  /** Sets `Deadline.peersFirstMs` anew for each segment. */
  revise(peersFirstMsOf: (segment: SegmentFacts) => number | undefined): void {
    for (const active of this.#wants.values()) {
      const { segment, deadline } = active.want;
      const peersFirstMs = segment ? peersFirstMsOf(segment) : deadline.peersFirstMs;
      if (peersFirstMs === deadline.peersFirstMs) continue;
      active.want = { ...active.want, deadline: { ...deadline, peersFirstMs } };
      this.invalidate();
    }
  }

  measured(rates: OriginRates, now: number): void {
    for (const active of this.#wants.values()) active.schedule.measured(plainRate(active, rates), now);
    this.invalidate();
  }

  /** Finds out whether the downloads have fallen behind. `due`: the result of the method `due`. */
  reviewLateness(due: readonly DuePiece[], context: LatenessContext): void {
    const geometry = this.#geometry;
    const missingBytes = (active: ActiveWant): number => {
      const { resource, end } = active.want;
      const readAheadEnd = this.#readAheadEnd(active);
      const window = geometry.piecesIn(resource, active.cursor, readAheadEnd);
      return due.reduce(
        (bytes, { piece }) => (inRun(window, piece) ? bytes + geometry.length(piece) : bytes),
        end - readAheadEnd,
      );
    };
    const downloads = [...this.#wants.values()].filter(isDownload);
    this.#lateness.update(new Map(downloads.map((active) => [active, missingBytes(active)])), context);
  }

  /** True for a piece of a download that has fallen behind. */
  isLeftToOrigin(piece: number): boolean {
    return this.#lateness.isOriginOnly && this.ofResource(this.#geometry.resourceOf(piece)).some(isDownload);
  }

  /** Sets `ActiveWant.ratio` for a resource. True if that changes a want; `measured` has to follow then. */
  setRatio(resource: number, ratio: number | undefined): boolean {
    const changed = this.ofResource(resource).filter((one) => one.want.isWholeFile && one.ratio !== ratio);
    for (const active of changed) {
      if (active.ratio === undefined || ratio === undefined) this.version++;
      active.ratio = ratio;
    }
    return changed.length > 0;
  }

  /** The page has read up to this position. True when that moves the window. */
  consumed(id: WantId, position: number): boolean {
    const active = this.#wants.get(id);
    if (!active) return false;
    const before = this.#readAheadEnd(active);
    active.consumed = Math.max(active.consumed, position);
    const readAheadEnd = this.#readAheadEnd(active);
    if (readAheadEnd === before) return false;
    if (reportedEnd(active, readAheadEnd) !== reportedEnd(active, before)) this.version++;
    this.invalidate();
    return true;
  }

  ofResource(resource: number): ActiveWant[] {
    return [...this.#wants.values()].filter(({ want }) => want.resource === resource);
  }

  /** See `Want.isWholeOnly`. A server that must allow one want's range allows those of the others too. */
  isWholeOnly(resource: number): boolean {
    const wants = this.ofResource(resource);
    return wants.length > 0 && wants.every(({ want }) => want.isWholeOnly);
  }

  /** The first piece of the segment that this piece is in, if a player needs that segment as a whole. */
  segmentStart(piece: number): number | undefined {
    for (const { want } of this.#wants.values()) {
      if (!want.playing || !want.deadline.reorderMs) continue;
      const run = this.#geometry.piecesIn(want.resource, want.start, want.end);
      if (inRun(run, piece)) return run.first;
    }
    return undefined;
  }

  /** The exclusive end of the longest origin request that may start at this piece. */
  requestEnd(piece: number): number {
    let end = piece;
    for (const active of this.ofResource(this.#geometry.resourceOf(piece))) {
      const { resource, start, end: wantEnd, isStreamed } = active.want;
      const run = this.#geometry.piecesIn(resource, start, isStreamed ? this.#readAheadEnd(active) : wantEnd);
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

  coversOrPrefetches(piece: number): boolean {
    const isIn = (runs: readonly PieceRun[]) => runs.some((run) => inRun(run, piece));
    return (
      this.covers(piece) || isIn(this.#prefetch) || (!this.#isBackgroundPaused && isIn(this.#background))
    );
  }

  /**
   * The missing pieces in all windows, the earliest due first. The array is valid until the next call. When a piece is
   * missing again, `invalidate` has to be called first.
   */
  due(missing: (piece: number) => boolean): readonly DuePiece[] {
    this.#staleCalls = 0;
    const readAheadEnd = (active: ActiveWant) => this.#readAheadEnd(active);
    const list = (prefetch: readonly PieceRun[]) =>
      duePieces(this.#geometry, this.#wants.values(), { missing, readAheadEnd, prefetch });
    this.#due = this.#dueIsStale ? list(this.#prefetch) : this.#due.filter(({ piece }) => missing(piece));
    if (this.#dueIsStale) this.#isBackgroundPaused = this.#background.length > 0;
    this.#dueIsStale = false;
    if (this.#isBackgroundPaused && !this.#othersWait && this.#due.length === 0) {
      this.#isBackgroundPaused = false;
      this.#due = list(this.#background);
    }
    return this.#due;
  }

  /** Like `due`, but cheaper: some of the pieces may no longer be missing. */
  roughlyDue(missing: (piece: number) => boolean): readonly DuePiece[] {
    this.#staleCalls++;
    if (this.#dueIsStale || this.#staleCalls >= MAX_STALE_CALLS) this.due(missing);
    return this.#due;
  }

  /** The length of the last list of due pieces. */
  get dueCount(): number {
    return this.#due.length;
  }

  /** Call when a piece that was available or being verified is missing again. */
  invalidate(): void {
    this.#dueIsStale = true;
  }

  /** The head of each want, which is the piece with its next byte, and since when it is the head. */
  heads(): ReadonlyMap<number, number> {
    const first = ({ want, cursor }: ActiveWant) =>
      this.#geometry.piecesIn(want.resource, cursor, want.end).first;
    return new Map(Array.from(this.#wants.values(), (active) => [first(active), active.progressAt]));
  }

  /** Takes the ranges that can be delivered now, in order. A want ends with its last byte. */
  deliverable(have: (piece: number) => boolean, now: number): ReadyRange[] {
    const ranges: ReadyRange[] = [];
    for (const active of this.#wants.values()) {
      const { want } = active;
      const { first } = this.#geometry.piecesOf(want.resource);
      const { pieceBytes } = this.#geometry.resource(want.resource);
      while (active.cursor < this.#readAheadEnd(active)) {
        const index = Math.floor(active.cursor / pieceBytes);
        if (!have(first + index)) break;
        const end = Math.min(want.end, (index + 1) * pieceBytes);
        ranges.push({ want: want.want, piece: first + index, start: active.cursor, end });
        active.cursor = end;
        active.progressAt = now;
        if (want.deadline.stallMs) this.invalidate();
      }
      if (active.cursor >= want.end) this.remove(want.want);
    }
    return ranges;
  }

  /**
   * The body of an `interested` frame: the pieces in all windows, then all wanted pieces, at most `limit` runs each.
   */
  interest(limit: number): { readonly now: number; readonly runs: readonly PieceRun[] } {
    const upTo = (end: (active: ActiveWant) => number) =>
      mergedRuns(
        Array.from(this.#wants.values(), (active) =>
          this.#geometry.piecesIn(active.want.resource, active.want.start, end(active)),
        ),
      ).slice(0, limit);
    const now = upTo((active) => reportedEnd(active, this.#readAheadEnd(active)));
    const runs = [...now, ...upTo(({ want }) => want.end)];
    const usesSpare = this.#background.length > 0 || this.#prefetchNeedsSlot;
    return { now: runs.length === 0 && usesSpare ? SPARE_ONLY : now.length, runs };
  }

  #readAheadEnd(active: ActiveWant): number {
    // A live segment fills from both ends.
    return windowEnd(active, this.#options, this.#alone || this.#geometry.isBroadcast);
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

/** A want whose first byte is due this late starts with the full read-ahead window. */
const FULL_WINDOW_DEADLINE_MS = 60 * second;

/** Peers send a file that the origin compresses from its end. That has to stay stored until the page reads it. */
const COMPRESSED_WINDOW_BYTES = 64 * MIB;

/** The end of a want's read-ahead window, as a byte offset in the resource. */
function windowEnd({ want, consumed, ratio }: ActiveWant, options: WindowOptions, isOpen: boolean): number {
  if (ratio !== undefined) return Math.min(want.end, consumed + COMPRESSED_WINDOW_BYTES);
  const { firstWindowBytes, windowBytes } = options;
  const extraBytes = (Math.max(0, want.deadline.firstByteMs) / FULL_WINDOW_DEADLINE_MS) * windowBytes;
  const open = firstWindowBytes + extraBytes + consumed - want.start;
  return Math.min(want.end, consumed + (isOpen ? windowBytes : Math.min(windowBytes, open)));
}

/** The window moves with each piece that the page reads, but is reported to peers in steps of this size. */
const REPORTED_STEP_BYTES = 1 * MIB;

/** Rounded down: suggestions beyond the window would go unused, and block others. */
function reportedEnd({ want, consumed }: ActiveWant, end: number): number {
  const step = Math.floor(end / REPORTED_STEP_BYTES) * REPORTED_STEP_BYTES;
  return end >= want.end || step <= consumed ? end : step;
}
