import { type ByteCache, keyFor, shared } from "../common/cache.ts";
import type { Caller } from "../common/caller.ts";
import { type Failure, failed, isOutage, isTransient, QUEUE_FULL } from "../common/failure.ts";
import { RECHECK_MS } from "../digests/access.ts";
import type { DigestCache } from "../digests/digest-cache.ts";
import type { Digested } from "../digests/piece-digest.ts";
import { SEGMENT_MAX_AGE_MS } from "../digests/versions.ts";
import type { CachingParts } from "../origin/common-parts.ts";
import { FetchSlots } from "../origin/fetch-slots.ts";
import type { Segment } from "../playlists/playlists.ts";
import type { FileManifests, Served } from "./file-manifests.ts";
import type { Recording } from "./recording.ts";
import { byPath } from "./request.ts";

interface RecordingManifestsParts extends CachingParts {
  readonly digests: DigestCache;
  readonly files: FileManifests;
}

/** VOD streams that are hashed concurrently: each takes long, and much of the bandwidth to the origin. */
const VOD_HASHING = { concurrent: 2, queued: 16 };

/** Makes the manifests of streams that have ended, of the same digests as segment lists. */
export class RecordingManifests {
  readonly #parts: RecordingManifestsParts;
  /** By the names of all files, and the bytes of a sample of each track. */
  readonly #built: ByteCache<{ readonly served: Served; readonly freshUntilMs: number }>;
  readonly #building = new Map<string, Promise<Served | Failure>>();
  readonly #slots = new FetchSlots(VOD_HASHING);

  constructor(parts: RecordingManifestsParts) {
    this.#parts = parts;
    this.#built = parts.caches.create(parts.cacheBytes, ({ served }) => served.manifest.bytes.byteLength);
  }

  /** The samples show another broadcast with the same names, a token that selects other bytes, and one that has expired. */
  async manifestOf(recording: Recording, caller: Caller): Promise<Served | Failure> {
    // Broadcasts may begin and end with the same slate.
    const samples = recording.tracks.flatMap((files) => files[Math.floor((files.length - 1) / 2)] ?? []);
    const found = await Promise.all(samples.map((sample) => this.#digestOf(sample, caller, RECHECK_MS)));
    const refusal = found.find(
      (one) => one.type === "failed" && (isTransient(one) || one.code === "resource-private"),
    );
    if (refusal?.type === "failed") return refusal;
    const roots = found.map((one) =>
      one.type === "digested" ? Buffer.from(one.digest.root).toString("hex") : "",
    );
    const key = keyFor(recording.names, ...roots);
    const built = this.#built.get(key);
    if (built && this.#parts.clock.now() < built.freshUntilMs) return built.served;
    const claim = { addresses: new Set([caller.address]), lane: "" };
    const build = () => this.#slots.run(() => this.#build(recording, caller, key), claim);
    const served = await shared(this.#building, key, build);
    if (served === QUEUE_FULL && !built)
      return failed("too-many-fetches", "Too many VOD streams are queued for hashing; try again later.");
    return served.type === "failed" && isOutage(served) && built ? built.served : served;
  }

  async #build(
    { origin, isVolatile, tracks }: Recording,
    caller: Caller,
    key: string,
  ): Promise<Served | Failure> {
    const { files, clock, options } = this.#parts;
    const served = await files.build({ origin, isVolatile, files: byPath(tracks.flat()) }, (file) =>
      this.#digestOf(file, caller, options.manifestMaxAgeMs),
    );
    if (served.type === "failed") return served;
    const freshUntilMs = clock.now() + (served.leftOut > 0 ? options.manifestMaxAgeMs : SEGMENT_MAX_AGE_MS);
    this.#built.set(key, { served, freshUntilMs });
    return served;
  }

  async #digestOf({ url, name }: Segment, caller: Caller, maxAgeMs: number): Promise<Digested | Failure> {
    const { digests, problems } = this.#parts;
    const found = await digests.required({ url, name, kind: "vod" }, { caller, maxAgeMs, isBulk: true });
    if (found.type === "failed") problems.failed(name, found);
    return found;
  }
}
