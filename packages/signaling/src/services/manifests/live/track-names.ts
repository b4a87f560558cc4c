import { isOfTrack } from "@rivulet/sdk/content";
import { second } from "@rivulet/sdk/protocol";
import type { Section } from "../common/section.ts";

const NUMBERS = /\d+/g;

/**
 * Whether a page's pattern for its track describes an entry: `*` stands for a number, and a final `#*` for the byte range. Pushed
 * lists go by that pattern, so it narrows a track. It never widens one.
 */
export function matches(
  pattern: string,
  { name, range }: { readonly name: string } & Pick<Section, "range">,
): boolean {
  return isOfTrack(pattern, range ? `${name}#*` : name);
}

/** What the names of one track have in common, and possibly those of others. */
export function shapeOf(name: string): string {
  return name.replace(NUMBERS, "*");
}

/** Whether a name has the numbers that all others of its shape have in common, such as that of their rendition. */
export function isAlike(name: string, others: readonly string[]): boolean {
  const [own = [], first, ...rest] = [name, ...others].map((one): string[] => one.match(NUMBERS) ?? []);
  const advances = (at: number) => rest.some((numbers) => numbers[at] !== first?.[at]);
  return own.length === first?.length && own.every((digits, at) => digits === first[at] || advances(at));
}

/** A viewer's URL of another segment, with the same signature. `from` and `to`: the names of both. */
export function renamed(
  url: URL,
  {
    from,
    to,
    nameOf,
  }: { readonly from: string; readonly to: string; readonly nameOf: (url: string) => string },
): URL | undefined {
  const [before, after] = [from.match(NUMBERS) ?? [], to.match(NUMBERS) ?? []];
  let at = 0;
  const text = url.href.replace(NUMBERS, (digits) =>
    digits === before[at] ? (after[at++] ?? digits) : digits,
  );
  return URL.canParse(text) && nameOf(text) === to ? new URL(text) : undefined;
}

/** When a CDN's signature in this URL expires, in ms since the epoch. Infinity if it does not say. */
export function signatureExpiry({ href, searchParams }: URL): number {
  const [, seconds] = /(?:[?&~=/]|%3D|%7E)exp(?:ires)?(?:=|%3D)(\d{10})(?!\d)/i.exec(href) ?? [];
  const get = (name: RegExp) => [...searchParams].find(([one]) => name.test(one))?.[1] ?? "";
  // Signature Version 4 of S3 and Cloud Storage has a start and a lifetime.
  const start = get(/^x-(amz|goog)-date$/i).replace(
    /^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)$/,
    "$1-$2-$3:$4:$5",
  );
  const ends = [
    Number(seconds) * second,
    Date.parse(start) + Number.parseInt(get(/^x-(amz|goog)-expires$/i), 10) * second,
    // Azure's shared access signatures.
    searchParams.has("sig") ? Date.parse(get(/^se$/)) : Number.NaN,
  ];
  return Math.min(...ends.filter(Number.isFinite));
}
