import { second } from "../../base/time.ts";
import { segmentBudgetMs } from "../deadlines.ts";
import type { PlainGet } from "../http.ts";
import type { Playback } from "../playback.ts";
import { LiveManifest, type LiveManifestParts } from "../plugins/live/live-manifest.ts";

/** Live media may wait this share of the time until playback needs it for a manifest that lists it. */
const LOOKUP_SHARE = 1 / 4;
const MAX_LOOKUP_MS = 1.5 * second;

export function lookupTimeoutMs(playback: Playback): number {
  return Math.min(MAX_LOOKUP_MS, playback.dueInMs * LOOKUP_SHARE, segmentBudgetMs(playback) / 2);
}

/** Finds the resource that a request is for. */
export class Lookup {
  readonly #parts: LiveManifestParts;
  readonly live: LiveManifest | undefined;
  /** Unreadable origins that were tried once more. */
  readonly #retried = new Set<string>();

  constructor(parts: LiveManifestParts) {
    this.#parts = parts;
    if (parts.manifest.geometry.live || parts.manifest.isVolatile)
      this.live = new LiveManifest(parts, (url) => parts.manifest.findMedia(url));
  }

  /**
   * The resource that a URL names. Media of a live stream is looked for in later manifests too,
   * for as long as it can wait.
   */
  async find({ url, range, signal, playback }: PlainGet): Promise<number | undefined> {
    const { manifest, now } = this.#parts;
    this.#retryOrigin(url);
    if (!playback) {
      const index = manifest.find(url);
      return index !== undefined && this.live?.isCurrent(index) === false ? undefined : index;
    }
    if (!this.live) return manifest.findMedia(url);
    return this.live.find({ url, range, signal }, now() + lookupTimeoutMs(playback));
  }

  /** An unreadable origin may just have been unreachable: it is tried once more. This request does not wait for that. */
  #retryOrigin(url: string): void {
    const { manifest, file } = this.#parts;
    const { unreadableOrigins } = manifest;
    const { origin } = new URL(url);
    if (!unreadableOrigins.has(origin) || this.#retried.has(origin)) return;
    this.#retried.add(origin);
    file.fetch(url, { method: "HEAD" }).then(
      () => unreadableOrigins.delete(origin),
      () => undefined,
    );
  }
}
