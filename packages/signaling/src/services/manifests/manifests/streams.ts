import { formatManifest } from "@rivulet/sdk/content";
import { keyFor } from "../common/cache.ts";
import type { Caller } from "../common/caller.ts";
import { type Failure, failed } from "../common/failure.ts";
import { RECHECK_MS } from "../digests/access.ts";
import type { DigestCache } from "../digests/digest-cache.ts";
import type { DownloadBudget } from "../digests/download-budget.ts";
import type { CommonParts } from "../origin/common-parts.ts";
import type { PlaylistReader } from "../playlists/playlists.ts";
import type { Served } from "./file-manifests.ts";
import { LiveManifests, type LiveWindow, windowOf } from "./live-manifests.ts";

interface StreamParts extends CommonParts {
  readonly reader: PlaylistReader;
  readonly digests: DigestCache;
  readonly budget: DownloadBudget;
}

const NEW_STREAM_COST = 10;
/** Another viewer's URL of a live stream causes no downloads. */
const NEW_VIEWER_COST = 2;

const NOT_LIVE = failed(
  "playlist-not-live",
  "A VOD playlist has no hash manifest. Remove `data-manifest` or the `manifest` option: pages get its hashes from this service without it.",
);

/** Serves `/manifest` for live playlists, from the digest cache. Each request reads the playlist by its viewer's own URL. */
export class StreamManifests {
  readonly #parts: StreamParts;
  readonly #live: LiveManifests;
  /** The responses that are being made, or were a moment ago. */
  readonly #recent = new Map<string, { readonly served: Promise<Served | Failure>; untilMs: number }>();

  constructor(parts: StreamParts) {
    this.#parts = parts;
    this.#live = new LiveManifests({
      ...parts,
      read: async (url, caller) => {
        const found = await this.#read(url, caller);
        return found.type === "live" ? found : undefined;
      },
    });
  }

  /** Live media playlists that have a manifest. */
  get playlists(): number {
    return this.#live.playlists;
  }

  /** What the first request for a playlist counts as, in fetches. */
  costOf(url: URL): number {
    return this.#live.resembles(url) ? NEW_VIEWER_COST : NEW_STREAM_COST;
  }

  /** `isWatched`: only the live tracks that viewers play are wanted. */
  manifestOf(url: URL, caller: Caller, isWatched: boolean): Promise<Served | Failure> {
    const { clock } = this.#parts;
    const key = keyFor(url.href, caller.site, isWatched);
    for (const [other, { untilMs }] of this.#recent) if (clock.now() >= untilMs) this.#recent.delete(other);
    const known = this.#recent.get(key);
    if (known) return known.served;
    const entry = { served: this.#make(url, caller, isWatched), untilMs: Number.POSITIVE_INFINITY };
    this.#recent.set(key, entry);
    // A live manifest is cheap, and grows while its segments are hashed.
    const keepMs = (found?: Served | Failure) => (found?.type === "served" && !found.tails ? RECHECK_MS : 0);
    const end = (found?: Served | Failure) => (entry.untilMs = clock.now() + keepMs(found));
    entry.served.then(end, () => end());
    return entry.served;
  }

  async #make(url: URL, caller: Caller, isWatched: boolean): Promise<Served | Failure> {
    const found = await this.#read(url, caller);
    if (found.type === "failed") this.#parts.problems.failed(url.href, found);
    if (found.type === "live") return this.#live.manifestOf(found, isWatched);
    if (found.type === "failed") return found;
    if (!isWatched) return NOT_LIVE;
    // A seeder waits for the next broadcast.
    const empty = formatManifest({ base: `${url.origin}/`, isVolatile: true, resources: [] });
    return { type: "served", manifest: this.#parts.signer.seal(empty), leftOut: 0 };
  }

  #read(url: URL, caller: Caller): Promise<LiveWindow | Failure | { type: "ended" }> {
    const { reader, options } = this.#parts;
    const reading = { caller, reader: caller.address, maxAgeMs: options.manifestMaxAgeMs, isAtEdge: true };
    return reader.use(url, reading, async (presentation) => {
      const readings = await presentation.read(presentation.tracks.filter(({ isMirror }) => !isMirror));
      if ("type" in readings) return readings;
      if (readings.some(({ isEnded }) => !isEnded)) return windowOf({ url, caller }, readings, options);
      return { type: "ended" } as const;
    });
  }
}
