import { urlDifference, withoutSession } from "@rivulet/sdk/content";
import { urlsDiffer } from "@rivulet/sdk/protocol";
import { type ByteCache, keyFor } from "./cache.ts";
import type { CachingParts } from "./common-parts.ts";
import { quoted } from "./quoting.ts";
import type { NamedRequest } from "./segment-request.ts";

/** The URL under which a viewer has got some bytes. */
interface Sample {
  readonly viewer: string;
  readonly name: string;
}

/**
 * Notices viewers of one title who get the same bytes under URLs that differ in one part, such as a session id. It takes clients'
 * word for their bytes, so the result is only ever advice, and decides no hash.
 */
export class ViewerUrls {
  readonly #parts: CachingParts;
  /** By title and root. */
  readonly #samples: ByteCache<Sample>;
  /** By viewer and differing part: the root that has shown it. */
  readonly #suspected: ByteCache<string>;
  /** By viewer. */
  readonly #flags: ByteCache<string>;

  constructor(parts: CachingParts) {
    const { caches, cacheBytes } = parts;
    this.#parts = parts;
    this.#samples = caches.create(cacheBytes / 2, ({ viewer, name }) => viewer.length + name.length);
    this.#suspected = caches.create(cacheBytes / 4, (root) => root.length);
    this.#flags = caches.create(cacheBytes / 4, (flags) => flags.length);
  }

  note(request: NamedRequest, address: string): void {
    const { canonical, origins } = this.#parts;
    const { first, check, title, playlist } = request;
    const segments = check && !check.optional ? [...first, check] : first;
    if (segments.length === 0) return;
    const stream = title ?? withoutSession(canonical(playlist.href));
    const viewer = viewerOf(request, address);
    for (const { url, root } of segments) {
      if (origins.check(url).type === "failed") continue;
      const key = keyFor(stream, root);
      const own = { viewer, name: withoutSession(canonical(url.href)) };
      const other = this.#samples.get(key);
      if (!other) this.#samples.set(key, own);
      else if (other.viewer !== own.viewer && other.name !== own.name) this.#compare(own, other, root);
    }
  }

  /** For a viewer who gets no hashes: the flags that would make its URLs those of others. The owner is told too. */
  advise(request: NamedRequest, address: string): string | undefined {
    const flags = this.#flags.get(viewerOf(request, address));
    const host = request.wanted[0]?.url.origin;
    if (!flags || !host) return undefined;
    const { why, fix } = urlsDiffer(flags);
    this.#parts.problems.report(`urls ${host} ${flags}`, `${quoted(host)}: ${why} ${fix}`);
    return flags;
  }

  /** A slate repeats its bytes under another number. Only a part that is the same in two different segments names the viewer. */
  #compare(own: Sample, other: Sample, root: string): void {
    const difference = urlDifference(own.name, other.name);
    if (!difference) return;
    const key = keyFor(own.viewer, difference.part);
    const earlier = this.#suspected.get(key) ?? root;
    this.#suspected.set(key, earlier);
    if (earlier !== root) for (const { viewer } of [own, other]) this.#flags.set(viewer, difference.flags);
  }
}

function viewerOf({ viewer, playlist }: NamedRequest, address: string): string {
  return keyFor(address, viewer, playlist.href);
}
