import { dropOldest } from "../base/drop-oldest.ts";

/** Of a URL's numbers, those nearest to its end are tried. */
const MAX_NUMBERS = 8;
const MAX_PAIRED = 5;
const MAX_PATTERNS = 128;

/** What a player says of a segment besides its URL. */
interface SegmentHints {
  /** It is a byte range of that URL. */
  readonly isRange?: boolean;
  /** It is an LL-HLS part. */
  readonly isPart?: boolean;
}

/**
 * Finds the name that all segments of a track have in common: their canonical URL with `*` for the number that advances.
 * Packagers put that number anywhere: `seg-4-v1-a1.ts`, `4/720p.m4s`, `segment.php?n=4`. Some write two, a time and a counter.
 * The ids of swarms are made from these names, so they cannot change.
 */
export class TrackNames {
  /** How many different numbers each pattern has had in a row, and the last of them. */
  readonly #patterns = new Map<string, readonly [count: number, digits: string]>();

  /** Likewise, while both numbers have changed each time. */
  readonly #pairs = new Map<string, readonly [count: number, digits: readonly string[]]>();

  /** Counts a segment that a player has requested, and returns its track's name. */
  played(url: string, hints: SegmentHints = {}): string | undefined {
    if (hints.isRange) return url;
    for (const { pattern, digits } of patternsOf(url)) {
      const known = this.#patterns.get(pattern) ?? [0, ""];
      const [count, before] = known;
      this.#patterns.delete(pattern);
      this.#patterns.set(pattern, digits === before ? known : [count + 1, digits]);
    }
    for (const { pattern, digits } of pairsOf(url)) {
      const [count, before] = this.#pairs.get(pattern) ?? [0, []];
      const changed = digits.filter((one, at) => one !== before[at]).length;
      this.#pairs.delete(pattern);
      this.#pairs.set(pattern, [changed === 1 ? 1 : count + changed / 2, digits]);
    }
    for (const patterns of [this.#patterns, this.#pairs]) dropOldest(patterns, MAX_PATTERNS);
    return this.nameOf(url, hints);
  }

  /** Undefined until one number has changed more often than the others, and for names without an order, such as hashes. */
  nameOf(url: string, { isRange, isPart }: SegmentHints = {}): string | undefined {
    const given = isRange ? url : isPart && partsTrack(url);
    if (given) return given;
    const [best, second] = patternsOf(url)
      .map(({ pattern }) => ({ pattern, count: this.#patterns.get(pattern)?.[0] ?? 0 }))
      .sort((a, b) => b.count - a.count);
    // Two numbers also change once with the rendition.
    const leastCount = Math.max(2, best?.count ?? 0);
    const pair = pairsOf(url).find(({ pattern }) => (this.#pairs.get(pattern)?.[0] ?? 0) > leastCount);
    return pair?.pattern ?? (best && best.count > Math.max(1, second?.count ?? 0) ? best.pattern : undefined);
  }
}

/** The name that a segment and the next one of its playlist give their track. */
export function trackOfPair(url: string, next: string): string | undefined {
  const tracks = new TrackNames();
  tracks.played(url);
  tracks.played(next);
  return tracks.nameOf(url);
}

/** Whether a URL has a number for each `*` of a track's name, and is the same otherwise. */
export function isOfTrack(name: string, url: string): boolean {
  if (!name.includes("*")) return name === url;
  const [wanted, given] = [name.split(/(\d+|\*)/), url.split(/(\d+|\*)/)];
  const fits = (token: string, at: number) => token === given[at] || (token === "*" && at % 2 === 1);
  return wanted.length === given.length && wanted.every(fits);
}

/**
 * The name of a track whose LL-HLS parts are numbered within each segment, as `seg12.3.m4s` is. Undefined for a part whose last
 * number is too large for that: it counts on through all segments.
 */
function partsTrack(url: string): string | undefined {
  const name = url.replace(/\d+([^\d/?]+)\d\d?(?=[^\d/?]*\.\w+(\?|$))(?=[^/]*$)/, "*$1*");
  return name === url ? undefined : name;
}

/** The URL with `*` in place of one of its numbers, for each of them. */
function patternsOf(url: string): { readonly pattern: string; readonly digits: string }[] {
  return numbersOf(url, MAX_NUMBERS).map((number) => ({ pattern: starred(url, number), digits: number[0] }));
}

/** The same for each two of them. */
function pairsOf(url: string): { readonly pattern: string; readonly digits: readonly string[] }[] {
  const numbers = numbersOf(url, MAX_PAIRED);
  const pairs = [];
  for (const [at, last] of numbers.entries())
    for (const first of numbers.slice(0, at))
      pairs.push({ pattern: starred(starred(url, last), first), digits: [first[0], last[0]] });
  return pairs;
}

function numbersOf(url: string, most: number): RegExpExecArray[] {
  const path = url.indexOf("/", url.indexOf("//") + 2);
  return [...url.matchAll(/\d+/g)].filter(({ index }) => index > path).slice(-most);
}

function starred(url: string, { 0: digits, index }: RegExpExecArray): string {
  return `${url.slice(0, index)}*${url.slice(index + digits.length)}`;
}
