import { isBefore, isOtherSequence } from "@rivulet/sdk/content";
import { minute, second } from "@rivulet/sdk/protocol";
import type { Section } from "../common/section.ts";
import type { Wanted } from "../digests/digest-source.ts";
import type { MediaSegment, Presentation, TrackReading } from "../playlists/presentation.ts";
import { isAlike, shapeOf } from "./track-names.ts";

/** Of a track's segments, and of its LL-HLS parts. A viewer who is further behind the live edge requests its own hashes. */
const MAX_ENTRIES = 64;
/** A playlist drops parts long before their segments. Those of so many further segments stay entries. */
const PAST_PARTS = 3;
/** Memory of an entry, about. */
export const ENTRY_BYTES = 1024;
/** Of a name that has left the playlist. */
const PAST_NAME_BYTES = 256;
/** See `Entry.reach`. */
const REACH_MS = 5 * minute;
/** Names that return within this time form a ring. A page that sends no sequence numbers keeps hashes by URL for 20 s. */
const RING_MS = 30 * second;

/** A larger media sequence number is a time, and no count of segments. */
const MAX_COUNTED = 1e9;
/** A viewer whose segment is not where the playlist had it may be in a new broadcast. So it is read again after this time. */
const REREAD_MS = { short: second / 2, long: 10 * second };

/** A segment or an LL-HLS part that a live playlist has named, and that is therefore complete. */
export interface Entry extends Section, Pick<TrackReading, "writtenAt" | "file"> {
  /** The same in all processes. */
  readonly track: string;
  /** See `CommonParts.nameOf`. */
  readonly name: string;
  /** See `entryKey`. */
  readonly key: string;
  /** See `NamedSegment.sequence`. */
  readonly sequence: number;
  readonly durationMs: number;
  /** See `MediaSegment.position`; and how far that advances in five minutes. */
  readonly position: number;
  readonly reach: number;
  /** How long the later ones play. Infinity once the stream has ended. */
  readonly behindMs: number;
  /** See `TrackReading.early`. */
  readonly isEarly: boolean;
  /** Since when the playlist has had it. What was known of its URL before may be of an earlier round or broadcast. */
  readonly listedAtMs: number;
}

function entryKey(name: string, { range }: Pick<Section, "range">): string {
  return range ? `${name}#${range.offset}+${range.sizeBytes}` : name;
}

/** The newest entries of one track, as its playlist had them when it was last read. */
export class LiveEdge {
  /** By key. Segments and parts each stand in playback order. */
  entries: ReadonlyMap<string, Entry> = new Map();
  atMs = Number.NEGATIVE_INFINITY;
  /** The next broadcast may use the same names. */
  untilMs = Number.NEGATIVE_INFINITY;
  /** The playlist has older segments too, as an event or a DVR window does. */
  #hasOlder = false;
  readonly #track: string;
  readonly #nameOf: (url: string) => string;
  /** By shape: the keys of its entries, the oldest first. */
  #keys = new Map<string, string[]>();
  #newestPosition = Number.NEGATIVE_INFINITY;
  /** The newest whole file of an HLS playlist. */
  #newest: Entry | undefined;
  #firstAtMs: number | undefined;
  #parts: readonly MediaSegment[] = [];
  /** From one segment's sequence number to the next. */
  #step = 1;
  /** By key, also of entries that have left the playlist. */
  readonly #positions = new Map<string, number>();
  /** By shape: when a name last returned. */
  readonly #rings = new Map<string, number>();

  constructor(track: string, nameOf: (url: string) => string) {
    this.#track = track;
    this.#nameOf = nameOf;
  }

  /** Its memory, about. */
  get sizeBytes(): number {
    const { size } = this.entries;
    return ENTRY_BYTES * size + PAST_NAME_BYTES * Math.max(0, this.#positions.size - size);
  }

  note(reading: TrackReading, format: Presentation["format"], nowMs: number): void {
    this.#parts = this.#withPastParts(reading.parts ?? []);
    const listed = this.#entriesOf(reading, format, nowMs);
    const newestPosition = Math.max(...listed.map(({ position }) => position));
    const isSameBroadcast = nowMs < this.untilMs && newestPosition >= this.#newestPosition;
    const entries = new Map<string, Entry>();
    const ambiguous = new Set<string>();
    for (const entry of listed) {
      const { key, url, position } = entry;
      // Segments that only an ignored part of their URLs tells apart have no common name.
      if ((entries.get(key)?.url.href ?? url.href) !== url.href) ambiguous.add(key);
      const known = isSameBroadcast ? this.entries.get(key) : undefined;
      entries.delete(key);
      entries.set(key, known?.position === position ? { ...entry, listedAtMs: known.listedAtMs } : entry);
    }
    for (const key of ambiguous) entries.delete(key);
    for (const entry of listed) if (entries.has(entry.key)) this.#noteName(entry, nowMs);
    for (const key of this.#positions.keys())
      if (this.#positions.size > entries.size + MAX_ENTRIES) this.#positions.delete(key);
    for (const [shape, atMs] of this.#rings) if (nowMs - atMs > 2 * RING_MS) this.#rings.delete(shape);
    this.entries = entries;
    this.atMs = nowMs;
    this.untilMs = nowMs + 2 * Math.max(second, ...listed.map(({ durationMs }) => durationMs));
    this.#step = format === "hls" ? 1 : (listed[0]?.durationMs || second) / second;
    this.#hasOlder = reading.segments.length > MAX_ENTRIES;
    this.#keys = new Map();
    for (const { name, key } of listed) this.#keys.getOrInsertComputed(shapeOf(name), () => []).push(key);
    this.#newestPosition = newestPosition;
    const newest = listed[Math.min(MAX_ENTRIES, reading.segments.length) - 1];
    this.#newest = format === "hls" && !newest?.range ? newest : undefined;
    this.#firstAtMs ??= nowMs;
  }

  /** Undefined too where the viewer's playlist may be a round or a broadcast ahead of this one. */
  entryOf(wanted: Wanted, nowMs: number): Entry | undefined {
    const entry = this.entries.get(entryKey(wanted.name, wanted));
    if (!entry || !isOtherSequence(wanted.sequence, entry.sequence)) return entry;
    if (!this.isRecent(nowMs)) return undefined;
    const ahead = Math.round((Number(wanted.sequence) - entry.sequence) / this.#step);
    // A ring has at least as many names as were seen. Any other difference is that of another numbering.
    const shortestRing = this.isInRing(entry.name) ? 1 : this.#positions.size;
    return ahead >= shortestRing && ahead <= MAX_ENTRIES ? undefined : entry;
  }

  isRecent(nowMs: number): boolean {
    return nowMs - this.atMs < (this.#hasOlder ? REREAD_MS.long : REREAD_MS.short);
  }

  hasShape(shape: string): boolean {
    return this.#keys.has(shape);
  }

  /** Where a segment that is no entry stands. Undefined if it may be another track's. */
  placeOf(wanted: Wanted): "earlier" | "later" | "renumbered" | undefined {
    const key = entryKey(wanted.name, wanted);
    if (this.entries.has(key)) return "renumbered";
    const keys = this.#keys.get(shapeOf(wanted.name)) ?? [];
    if (!isAlike(key, keys)) return undefined;
    return isBefore(key, keys[0] ?? "") ? "earlier" : "later";
  }

  isInRing(name: string): boolean {
    return this.#rings.size > 0 && this.#rings.has(shapeOf(name));
  }

  /** Until a ring could have gone round, its only sign is a name such as `2.ts` for segment 6. */
  mayBeInRing(other: string, nowMs: number): boolean {
    if (!this.#newest || nowMs - (this.#firstAtMs ?? nowMs) >= RING_MS) return false;
    const { position, reach, name } = this.#newest;
    const mostNames = (reach * RING_MS) / REACH_MS;
    const numbers = name.replace(/.*\/|\.\w+$/g, "").match(/\d+/g) ?? [Number.POSITIVE_INFINITY];
    const isSmall = Math.max(...numbers.map(Number)) < Math.min(mostNames, position - 1);
    return isSmall && position < MAX_COUNTED && shapeOf(name) === shapeOf(other);
  }

  #withPastParts(parts: readonly MediaSegment[]): MediaSegment[] {
    const first = parts[0]?.position ?? Number.NaN;
    const isPast = ({ position = 0 }: MediaSegment) => position < first && position >= first - PAST_PARTS;
    const hasAdvanced = (parts.at(-1)?.position ?? 0) >= (this.#parts.at(-1)?.position ?? 0);
    return [...(hasAdvanced ? this.#parts.filter(isPast) : []), ...parts].slice(-MAX_ENTRIES);
  }

  #noteName({ key, name, position, reach }: Entry, nowMs: number): void {
    const distance = position - (this.#positions.get(key) ?? position);
    if (distance > 0 && distance <= (reach * RING_MS) / REACH_MS) this.#rings.set(shapeOf(name), nowMs);
    this.#positions.delete(key);
    this.#positions.set(key, position);
  }

  #entriesOf(reading: TrackReading, format: Presentation["format"], listedAtMs: number): Entry[] {
    const { segments, early = [], isEnded, writtenAt, file } = reading;
    const newest = segments.slice(-MAX_ENTRIES);
    const isHls = format === "hls";
    const reach = Math.ceil(isHls ? (REACH_MS * newest.length) / (playingMs(newest) || 1) : REACH_MS);
    const common = { track: this.#track, reach, writtenAt, file, listedAtMs };
    return [newest, early, this.#parts].flatMap((list) => {
      const isEarly = list === early;
      let behindMs = isEnded ? Number.POSITIVE_INFINITY : isEarly ? 0 : playingMs(list);
      return list.map(({ url, range, durationMs = 0, position = 0 }): Entry => {
        const name = this.#nameOf(url.href);
        const [key, sequence] = [entryKey(name, { range }), isHls ? position : position / second];
        behindMs -= durationMs;
        return { ...common, url, range, name, key, sequence, durationMs, position, behindMs, isEarly };
      });
    });
  }
}

function playingMs(segments: readonly MediaSegment[]): number {
  return segments.reduce((sum, { durationMs = 0 }) => sum + durationMs, 0);
}
