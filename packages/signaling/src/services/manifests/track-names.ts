/** The sequence number, time or the like, which tells a track's segments apart. */
export interface TrackPlace {
  /** The canonical URL with `*` in place of the number. */
  readonly pattern: string;
  readonly digits: string;
}

/**
 * Where a segment stands in a track. `proposed`: the pattern that the page has found in its own requests. Without one, the file's
 * last number counts, if all others are single digits below it. Otherwise it may be that of a channel or a rendition.
 */
export function trackPlaceOf(name: string, proposed: string | undefined): TrackPlace | undefined {
  if (proposed !== undefined) {
    const at = proposed.indexOf("*");
    const digits = /^\d+/.exec(name.slice(at))?.[0];
    const isInPath = at > name.indexOf("/", name.indexOf("//") + 2);
    return digits && isInPath && withStar(name, at, digits) === proposed
      ? { pattern: proposed, digits }
      : undefined;
  }
  const stem = name.replace(/(\.\w{1,8})?(\?.*)?$/s, "");
  const start = stem.lastIndexOf("/") + 1;
  const numbers = [...stem.slice(start).matchAll(/\d+/g)];
  const last = numbers.pop();
  if (!last || numbers.some(([digits]) => digits.length > 1 || Number(digits) > Number(last[0])))
    return undefined;
  return { pattern: withStar(name, start + last.index, last[0]), digits: last[0] };
}

/** A viewer's URL without the segment's number: the same for all segments that one signature is sent with. */
export function withoutNumber({ origin, pathname, search }: URL, { digits }: TrackPlace): string {
  const rest = pathname + search;
  const number = [...rest.matchAll(/\d+/g)].find(([found]) => found === digits);
  return origin + (number ? withStar(rest, number.index, digits) : rest);
}

/** When a CDN's signature in this URL expires, in ms since the epoch. Infinity if it does not say. */
export function signatureExpiry({ href }: URL): number {
  const [, seconds] = /(?:[?&~=/]|%3D|%7E)exp(?:ires)?(?:=|%3D)(\d{10})(?!\d)/i.exec(href) ?? [];
  return seconds ? Number(seconds) * 1000 : Number.POSITIVE_INFINITY;
}

function withStar(text: string, at: number, digits: string): string {
  return `${text.slice(0, at)}*${text.slice(at + digits.length)}`;
}
