import { concatBytes, equalBytes, KIB } from "../base/bytes.ts";
import { parseContentRange, wholeLength } from "../platform/origin/answers.ts";
import type { ManifestIndex } from "./manifest-index.ts";
import type { ManifestFile } from "./manifest-loader.ts";
import { isIpfs, versionless } from "./urls.ts";
import type { VerifiedPieces } from "./verified-pieces.ts";

/** Finding out what a URL means costs a request: a file of this size may as well be fetched. */
const SMALLEST_BYTES = 16 * KIB;

/** After this many URLs that meant something else, others of that host, or with such a query, are left alone. */
const MOST_MISSES = 3;

/** URLs that are remembered; a page may put the time into each of its requests. The oldest are forgotten. */
const MOST_KNOWN = 1_000;

/** Settles with whether a URL means a listed resource. Its first bytes are verified when `started` settles. */
type AliasCheck = (started: Promise<void>) => Promise<boolean>;

/**
 * URLs that the manifest does not list, but that may mean files which it does: with a version in their query, or on a
 * second host that has the same files. The origin is asked for a few bytes of each while peers are asked for the file:
 * the two are then compared.
 */
export class Aliases {
  readonly #manifest: ManifestIndex;
  readonly #fetch: ManifestFile["fetch"];
  readonly #verified: Pick<VerifiedPieces, "read">;
  /** What URLs proved to mean. A live stream may use a URL again for something else. */
  readonly #known = new Map<string, number>();
  /** Origins that proved to have files of the manifest. */
  readonly #hosts: Set<string>;
  readonly #misses = new Map<string, number>();

  constructor(parts: {
    readonly manifest: ManifestIndex;
    readonly fetch: ManifestFile["fetch"];
    readonly verified: Pick<VerifiedPieces, "read">;
  }) {
    this.#manifest = parts.manifest;
    this.#fetch = parts.fetch;
    this.#verified = parts.verified;
    this.#hosts = new Set([new URL(parts.manifest.base).origin]);
  }

  /** The resource that an unlisted URL may mean. `anyQuery`: whatever its query is. */
  guess(url: string, anyQuery: boolean): number | undefined {
    // A gateway's URL would be verified only while the gateway is honest.
    if (isIpfs(this.#manifest.base)) return undefined;
    if (!/^https?:/.test(url) || (this.#misses.get(kindOf(url)) ?? 0) >= MOST_MISSES) return undefined;
    const { origin, pathname, search } = new URL(versionless(url));
    const query = anyQuery ? "" : search;
    const { href: folder, origin: own } = new URL(".", this.#manifest.base);
    if (origin === own) return this.#findLarge(origin + pathname + query);
    // The files may be in any folder of another host, so the longest path that is listed counts.
    for (let at = 0; at >= 0; at = pathname.indexOf("/", at + 1)) {
      const index = this.#findLarge(folder + pathname.slice(at + 1) + query);
      if (index !== undefined) return index;
    }
    return undefined;
  }

  /** False while this host has not proved to have any file of the manifest: no page waits for a guess about it. */
  knowsHost(url: string): boolean {
    return this.#hosts.has(new URL(url).origin);
  }

  /**
   * Asks the origin whether a URL means this resource, by its bytes from `start` on; until that is known, what the
   * origin sends for the URL does not count. Undefined when it is known already.
   */
  try(url: string, index: number, start: number): AliasCheck | undefined {
    if (this.#known.get(url) === index) {
      this.#manifest.setOriginUrl(index, { url });
      return undefined;
    }
    const sampling = sampleOf(url, start, this.#fetch);
    const { sizeBytes } = this.#manifest.resource(index);
    const isSameSize = sampling.then(
      (sample) => sample !== undefined && (sample.totalBytes ?? sizeBytes) === sizeBytes,
    );
    this.#manifest.setOriginUrl(index, { url, isSame: isSameSize });
    return async (started) => {
      let isSame = await isSameSize;
      if (isSame) {
        await started;
        isSame = await this.#matches(index, start, await sampling);
      }
      if (isSame) {
        this.#known.set(url, index);
        const [oldest] = this.#known.keys();
        if (this.#known.size > MOST_KNOWN && oldest !== undefined) this.#known.delete(oldest);
        this.#hosts.add(new URL(url).origin);
      } else this.#misses.set(kindOf(url), (this.#misses.get(kindOf(url)) ?? 0) + 1);
      return isSame;
    };
  }

  /** Whether the verified bytes of a resource, from `start` on, are those of the sample. */
  async #matches(index: number, start: number, sample: Sample | undefined): Promise<boolean> {
    const { geometry } = this.#manifest;
    const { first } = geometry.piecesIn(index, start, start + 1);
    const piece = await this.#verified.read(first);
    const verified = piece?.subarray(start - geometry.place(first).offset);
    if (!verified || !sample) return false;
    const length = Math.min(verified.byteLength, sample.bytes.byteLength);
    return length > 0 && equalBytes(verified.subarray(0, length), sample.bytes.subarray(0, length));
  }

  #findLarge(url: string): number | undefined {
    const index = this.#manifest.find(url);
    return index !== undefined && this.#manifest.resource(index).sizeBytes > SMALLEST_BYTES
      ? index
      : undefined;
  }
}

/** A URL's host and the names in its query: what one such URL means tells something about the others. */
function kindOf(url: string): string {
  const { origin, search } = new URL(url);
  return origin + search.replace(/=[^&]*/g, "=");
}

const SAMPLE_BYTES = KIB;

/** The bytes of a URL from some position on. */
interface Sample {
  readonly bytes: Uint8Array;
  /** Length of the whole; undefined where the server does not say, or not to pages of other sites. */
  readonly totalBytes: number | undefined;
}

/** Fetches a few bytes of a URL, from `start` on; undefined when the server does not send them. */
async function sampleOf(
  url: string,
  start: number,
  fetch: ManifestFile["fetch"],
): Promise<Sample | undefined> {
  const abort = new AbortController();
  const headers = { Range: `bytes=${start}-${start + SAMPLE_BYTES - 1}` };
  try {
    const response = await fetch(url, { headers, cache: "no-store", signal: abort.signal });
    const isPart = response.status === 206;
    if (!isPart && response.status !== 200) return undefined;
    const parts: Uint8Array[] = [];
    // Some servers ignore the range and send everything.
    let missing = SAMPLE_BYTES + (isPart ? 0 : start);
    const reader = response.body?.getReader();
    while (missing > 0) {
      const { value } = (await reader?.read()) ?? {};
      if (!value) break;
      parts.push(value);
      missing -= value.byteLength;
    }
    const totalBytes = isPart ? parseContentRange(response.headers)?.totalBytes : wholeLength(response);
    return { bytes: concatBytes(parts).subarray(isPart ? 0 : start), totalBytes };
  } catch {
    return undefined;
  } finally {
    abort.abort();
  }
}
