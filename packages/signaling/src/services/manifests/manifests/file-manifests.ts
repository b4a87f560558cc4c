import {
  formatManifest,
  HASH_BYTES,
  MAX_MANIFEST_BYTES,
  MAX_PIECES,
  MAX_RESOURCES,
  type Resource,
} from "@rivulet/sdk/content";
import type { ByteCache } from "../common/cache.ts";
import type { Caller } from "../common/caller.ts";
import { type Failure, failed, isTransient } from "../common/failure.ts";
import type { SealedManifest } from "../common/signer.ts";
import type { DigestCache } from "../digests/digest-cache.ts";
import type { Digested } from "../digests/piece-digest.ts";
import type { CachingParts } from "../origin/common-parts.ts";
import { playlistKind } from "../playlists/playlists.ts";
import type { FileRequest } from "./request.ts";

/** A manifest to respond with. */
export interface Served {
  readonly type: "served";
  readonly manifest: SealedManifest;
  /** Resources that are not in it, because the origin does not have them or they exceed a limit. */
  readonly leftOut: number;
  /** Of a live stream's chain; see `ChainWriter.tails`. */
  readonly tails?: ReadonlyMap<string, Uint8Array>;
}

/** A finished manifest, and what it was made of. */
interface CachedManifest {
  readonly resources: readonly Digested[];
  readonly manifest: SealedManifest;
}

interface ListedResource {
  readonly path: string;
  readonly resource: Digested;
}

type Named = FileRequest["files"][number];

/** Fetches for one manifest at a time: a long list must not take all slots. */
const CONCURRENT_FETCHES = 4;

interface FileManifestsParts extends CachingParts {
  readonly digests: DigestCache;
}

/** Makes the manifests of files that do not change. */
export class FileManifests {
  readonly #parts: FileManifestsParts;
  readonly #cache: ByteCache<CachedManifest>;

  constructor(parts: FileManifestsParts) {
    this.#parts = parts;
    this.#cache = parts.caches.create(
      parts.cacheBytes,
      ({ manifest }, key) => manifest.bytes.byteLength + key.length,
    );
  }

  /** How many fetches `manifestOf` would cause now. */
  costOf({ files }: FileRequest, caller: Caller): number {
    return files.filter((file) => this.#parts.digests.wouldFetch(...this.#lookUp(file, caller))).length;
  }

  digestOf(file: Named, caller: Caller): Promise<Digested | Failure> {
    return this.#parts.digests.required(...this.#lookUp(file, caller));
  }

  /** `only`: what `digestOf` has just found for the request's only file. Never rejects. */
  async manifestOf(
    request: FileRequest,
    caller: Caller,
    only?: Digested | Failure,
  ): Promise<Served | Failure> {
    const listed = await this.#list(request.files, async (file) => only ?? this.digestOf(file, caller));
    if ("type" in listed) return listed;
    const leftOut = request.files.length - listed.length;
    const key = [request.origin, ...listed.map(({ path }) => path)].join(" ");
    const resources = listed.map(({ resource }) => resource);
    const cached = this.#cache.get(key);
    if (cached?.resources.every((resource, index) => resource === resources[index]))
      return { type: "served", manifest: cached.manifest, leftOut };
    const text = textOf(request, listed);
    if (typeof text !== "string") return text;
    const manifest = this.#parts.signer.seal(text);
    this.#cache.set(key, { resources, manifest });
    return { type: "served", manifest, leftOut };
  }

  #lookUp({ url }: Named, caller: Caller): Parameters<DigestCache["required"]> {
    const terms = { caller, maxAgeMs: this.#parts.options.manifestMaxAgeMs, isBulk: true };
    return [{ url, name: url.href, kind: "file" }, terms];
  }

  /** Fails where a manifest without some of the files would only be right for a moment. */
  async #list(
    files: readonly Named[],
    digestOf: (file: Named) => Promise<Digested | Failure>,
  ): Promise<readonly ListedResource[] | Failure> {
    const { manifestMaxTotalBytes } = this.#parts.options;
    const outcomes = new Array<Digested | Failure>(files.length);
    const queue = files.entries();
    let totalBytes = 0;
    let stop: Failure | undefined;
    const worker = async (): Promise<void> => {
      for (const [index, file] of queue) {
        if (stop) return;
        const outcome = await digestOf(file);
        outcomes[index] = outcome;
        // A moment later the file would be listed, and those viewers would be in another swarm.
        if (outcome.type === "failed" && isTransient(outcome)) stop = outcome;
        if (outcome.type === "digested") totalBytes += outcome.digest.sizeBytes;
        if (totalBytes > manifestMaxTotalBytes)
          stop = failed(
            "content-too-large",
            `A manifest may list at most ${manifestMaxTotalBytes} bytes; split the request.`,
          );
      }
    };
    await Promise.all(Array.from({ length: CONCURRENT_FETCHES }, worker));
    if (stop) return stop;
    const listed = files.flatMap(({ url, path }, index) => {
      const resource = outcomes[index];
      if (resource?.type !== "digested") return [];
      // Playlists change, and the files that they name have a manifest of their own.
      return playlistKind(url, resource.mediaType) ? [] : [{ path, resource }];
    });
    const failure = outcomes.find((outcome) => outcome.type === "failed");
    return listed.length === 0 && failure ? failure : listed;
  }
}

/** The same resources always give the same text. */
function textOf({ origin }: FileRequest, listed: readonly ListedResource[]): string | Failure {
  const hashBytes = listed.reduce((sum, { resource }) => sum + resource.digest.hashes.byteLength, 0);
  if (listed.length > MAX_RESOURCES || hashBytes / HASH_BYTES > MAX_PIECES)
    return failed(
      "content-too-large",
      `A manifest may list at most ${MAX_RESOURCES} resources and ${MAX_PIECES} pieces.`,
    );
  const resources = listed.map(({ path, resource }) => resourceAt(path, resource));
  const text = formatManifest({ base: `${origin}/`, resources });
  return text.length > MAX_MANIFEST_BYTES
    ? failed("content-too-large", `The manifest would exceed ${MAX_MANIFEST_BYTES} bytes.`)
    : text;
}

/** A manifest's entry. */
export function resourceAt(path: string, { digest, mediaType }: Digested): Resource {
  return { path, mediaType, ...digest };
}
