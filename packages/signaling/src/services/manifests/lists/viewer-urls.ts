import { type ListedSegment, urlDifference } from "@rivulet/sdk/content";
import { urlsDiffer } from "@rivulet/sdk/protocol";
import { ensure } from "../../../maps.ts";
import { type ByteCache, keyFor } from "../common/cache.ts";
import { quoted } from "../common/quoting.ts";
import type { CachingParts } from "../origin/common-parts.ts";
import type { NamedRequest } from "./segment-request.ts";

/** A part of a URL that may be a segment's number or time. */
const NUMBER = /^\D*\d+$/;

type Loaded = NamedRequest["first"][number];

/** The URL under which a viewer has got some bytes. */
interface Sample {
  readonly viewer: string;
  readonly name: string;
}

/** A segment that two viewers have got under different URLs. */
interface Suspicion {
  readonly root: string;
  /** A key for what their URLs and byte ranges have in common. */
  readonly rest: string;
}

/**
 * Notices viewers of one title who get the same bytes under URLs that differ in a token or a session id. It takes clients'
 * word for their bytes, so the result is only ever advice, and decides no hash.
 */
export class ViewerUrls {
  readonly #parts: CachingParts;
  /** By title and root. */
  readonly #samples: ByteCache<Sample>;
  /** By viewer and kind of difference. */
  readonly #suspected: ByteCache<Suspicion>;
  /** By viewer. */
  readonly #flags: ByteCache<string>;

  constructor(parts: CachingParts) {
    const { caches, cacheBytes } = parts;
    this.#parts = parts;
    this.#samples = caches.create(cacheBytes / 2, ({ viewer, name }) => viewer.length + name.length);
    this.#suspected = caches.create(cacheBytes / 4, ({ root, rest }) => root.length + rest.length);
    this.#flags = caches.create(cacheBytes / 4, (flags) => flags.length);
  }

  /**
   * The flags that would make a viewer's URLs those of others, if it suffers from the difference. The owner is told too.
   * `listed`: the response's segments.
   */
  advise(request: NamedRequest, address: string, listed: readonly ListedSegment[]): string | undefined {
    const { live, waiting, wanted, check } = request;
    const viewer = viewerOf(request, address);
    this.#note(request, viewer, loadedBy(request, listed));
    // An origin map has hashes for any query. Live viewers also need one name, for pushes and to divide the origin's segments.
    const flags = live || (waiting && listed.length === 0) ? this.#flags.get(viewer) : undefined;
    const host = (wanted[0] ?? check)?.url.origin;
    if (!flags || !host) return undefined;
    const { why, fix } = urlsDiffer(flags);
    this.#parts.problems.report(`urls ${host} ${flags}`, `${quoted(host)}: ${why} ${fix}`);
    return flags;
  }

  #note({ title, playlist }: NamedRequest, viewer: string, segments: readonly Loaded[]): void {
    if (segments.length === 0) return;
    const { nameOf, origins } = this.#parts;
    const stream = title ?? nameOf(playlist.href);
    for (const segment of segments) {
      const { url, root } = segment;
      if (origins.check(url).type === "failed") continue;
      const key = keyFor(stream, root);
      const own = { viewer, name: nameOf(url.href) };
      const other = this.#samples.get(key);
      if (!other) this.#samples.set(key, own);
      else if (other.viewer !== own.viewer && other.name !== own.name) this.#compare(own, other, segment);
    }
  }

  /**
   * A slate repeats its bytes under another name. So two segments must show the difference, and have their own names without it.
   * A token may change with each segment, but a number that does so is the segment's.
   */
  #compare(own: Sample, other: Sample, { root, range }: Loaded): void {
    const difference = urlDifference(own.name, other.name);
    if (!difference) return;
    const { part, flags } = difference;
    const rest = keyFor(difference.rest, range?.offset);
    const key = keyFor(own.viewer, flags, NUMBER.test(part) && part);
    const earlier = ensure(this.#suspected, key, () => ({ root, rest }));
    if (earlier.root !== root && earlier.rest !== rest)
      for (const { viewer } of [own, other]) this.#flags.set(viewer, flags);
  }
}

/** Live viewers who join at different times have other first segments, so those that get hashes are compared too. */
function loadedBy(
  { first, check, live, wanted: [next] }: NamedRequest,
  listed: readonly ListedSegment[],
): Loaded[] {
  const all = check && !check.optional ? [...first, check] : [...first];
  const isNext = ({ url, offset }: ListedSegment) => url === next?.url.href && offset === next.range?.offset;
  const root = live && next?.url.search && listed.find(isNext)?.root;
  return root ? [...all, { ...next, root: Buffer.from(root).toString("base64url") }] : all;
}

function viewerOf({ viewer, playlist }: NamedRequest, address: string): string {
  return keyFor(address, viewer, playlist.href);
}
