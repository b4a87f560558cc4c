import { KIB } from "#sdk/base/bytes.ts";
import { type Random, seededRandom } from "#sdk/base/random.ts";

/** What the origin does with a file once the earlier visitors have it. */
export const TROUBLES = [
  "none",
  "none",
  "none",
  "slow",
  "redirect",
  403,
  404,
  429,
  500,
  503,
  "dropped",
  "broken",
  "edited",
  "longer",
  "shorter",
  "deployed",
] as const;

export interface GeneratedFile {
  readonly path: string;
  readonly mediaType: string;
  /** What the manifest lists. */
  readonly bytes: Uint8Array;
  /** What the origin has after a deployment. */
  readonly changed: Uint8Array;
  /** `by-cookie`: a request with a cookie gets `changed`. */
  readonly trouble: (typeof TROUBLES)[number] | "by-cookie";
  /** Set if the page requests the file from the CDN host: the CORS headers that it has there. */
  readonly cors?: "none" | "allow-origin" | "exposed" | "credentials";
  readonly isCompressed: boolean;
  readonly hasLength: boolean;
  readonly ranges: "all" | "none" | "short";
  readonly cacheControl: string;
  /** The earlier visitors have loaded it. */
  readonly isHeld: boolean;
  /** What the page requests: the file, a range of it, or a URL that only looks like its own. */
  readonly request: { readonly url: string; readonly range?: string } & Pick<
    RequestInit,
    "mode" | "credentials"
  >;
}

/** The files of one site, and what its page requests. The same seed gives the same site. */
export function generateSite(seed: number, mostBytes: number): GeneratedFile[] {
  const random = seededRandom(seed);
  const pick = <T>(items: readonly T[]) => items[random.below(items.length)] as T;
  return Array.from({ length: 6 }, (_, index) => {
    const isText = random.next() < 0.4;
    const path = `/files/${index}.${isText ? "wasm" : "zip"}`;
    const bytes = content(
      random,
      pick([2 * KIB, 100 * KIB, mostBytes / 4, mostBytes]) + random.below(999),
      isText,
    );
    const trouble = pick(TROUBLES);
    const ranges = pick(["all", "all", "none", "short"] as const);
    const start = random.below(bytes.length / 2);
    const range = `bytes=${start}-${start + random.below(bytes.length / 2)}`;
    const whole = { url: path };
    const lookAlikes = [{ url: `${path}?v=2` }, { url: `/other${path}` }];
    return {
      path,
      mediaType: isText ? "application/wasm" : "application/zip",
      bytes,
      changed: changedVersion(bytes, trouble, random),
      trouble,
      isCompressed: isText && random.next() < 0.7,
      hasLength: random.next() < 0.7,
      ranges,
      cacheControl: pick(["no-cache", "no-store", "max-age=3600", "private, max-age=0"]),
      isHeld: random.next() < 0.5,
      request: pick([
        whole,
        whole,
        whole,
        whole,
        pick(lookAlikes),
        ranges === "all" ? { url: path, range } : whole,
      ]),
    };
  });
}

/** Text compresses to about a third. */
export function content(random: Random, length: number, isText: boolean): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let at = 0; at < length; at++) bytes[at] = random.below(isText ? 4 : 256);
  return bytes;
}

/** It begins as the listed file does. */
export function changedVersion(
  bytes: Uint8Array,
  trouble: GeneratedFile["trouble"],
  random: Random,
): Uint8Array {
  if (trouble === "shorter") return bytes.slice(0, 1 + random.below(bytes.length - 1));
  const changed = new Uint8Array(bytes.length + (trouble === "longer" ? 1 + random.below(99_999) : 0));
  changed.set(bytes);
  const from = 1100 + random.below(bytes.length - 1100);
  if (trouble !== "longer") for (let at = from; at < bytes.length; at++) changed[at] = (bytes[at] ?? 0) ^ 1;
  return changed;
}
