import { MpdError } from "./mpd-error.ts";
import type { XmlElement } from "./xml.ts";

/** Segments of one duration, one after the other. Times are in ticks; those since 1970 may exceed 2^53. */
interface Run {
  readonly firstIndex: number;
  readonly time: bigint;
  readonly duration: number;
  /** The number of its first segment, if this or an earlier `S@n` has set it. */
  readonly number?: number | undefined;
}

/** The times of a Representation's segments. Repeats are never expanded. */
export class Timeline {
  readonly #runs: readonly Run[];
  /** Infinite if the last run lasts until the period ends. */
  readonly length: number;

  private constructor(runs: readonly Run[], length: number) {
    this.#runs = runs;
    this.length = length;
  }

  static regular(time: bigint, duration: number): Timeline {
    return new Timeline([{ firstIndex: 0, time, duration }], Number.POSITIVE_INFINITY);
  }

  /** Reads a `SegmentTimeline` (ISO/IEC 23009-1 §5.3.9.6). @throws MpdError */
  static of({ children }: XmlElement): Timeline {
    const entries = children.filter(({ name }) => name === "S");
    const runs: Run[] = [];
    let length = 0;
    let end = 0n;
    let number: number | undefined;
    for (const [index, { attributes }] of entries.entries()) {
      const time = timeOf(attributes.t) ?? end;
      const duration = Number(attributes.d);
      const repeats = Number(attributes.r ?? 0);
      if (!Number.isSafeInteger(duration) || duration <= 0 || !Number.isSafeInteger(repeats))
        throw malformed();
      if (attributes.n !== undefined) number = Number(timeOf(attributes.n));
      runs.push({ firstIndex: length, time, duration, number });
      const next = repeats < 0 ? timeOf(entries[index + 1]?.attributes.t) : undefined;
      if (repeats < 0 && next === undefined) return new Timeline(runs, Number.POSITIVE_INFINITY);
      const count = next === undefined ? repeats + 1 : Math.max(0, Math.ceil(Number(next - time) / duration));
      length += count;
      if (number !== undefined) number += count;
      end = time + BigInt(count) * BigInt(duration);
    }
    return new Timeline(runs, length);
  }

  /** `index`: below `length`. */
  at(index: number): Omit<Run, "firstIndex"> {
    const { firstIndex, time, duration, number } = lastFrom(this.#runs, index);
    const after = index - firstIndex;
    return {
      time: time + BigInt(after) * BigInt(duration),
      duration,
      number: number === undefined ? undefined : number + after,
    };
  }
}

function timeOf(text: string | undefined): bigint | undefined {
  if (text === undefined) return undefined;
  if (!/^\s*\d{1,20}\s*$/.test(text)) throw malformed();
  return BigInt(text);
}

function malformed(): MpdError {
  return new MpdError(
    "playlist-malformed",
    "has a SegmentTimeline whose t, d, r or n is not a valid integer",
  );
}

/** Binary search: for how many indexes from 0 on a condition holds that, once false, stays false. */
export function countWhile(length: number, holds: (index: number) => boolean): number {
  let [low, high] = [0, Math.min(length, 2 ** 48)];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The last of the sorted `spans` that begins at or before `index`. */
export function lastFrom<Span extends { readonly firstIndex: number }>(
  spans: readonly Span[],
  index: number,
): Span {
  const span = spans[countWhile(spans.length, (at) => (spans[at]?.firstIndex ?? 0) <= index) - 1];
  if (!span) throw new RangeError(`There is no segment ${index}.`);
  return span;
}
