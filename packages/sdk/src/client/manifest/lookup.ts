import { second } from "../../base/time.ts";
import { segmentBudgetMs } from "../../engine/transfer/segment-deadline.ts";
import type { PlainGet } from "../http.ts";
import type { Playback } from "../playback.ts";
import type { ManifestIndex } from "./manifest-index.ts";
import type { ManifestFile } from "./manifest-loader.ts";

/** Live media may wait this share of the time until playback needs it for a manifest that lists it. */
const LOOKUP_SHARE = 1 / 4;
const MAX_LOOKUP_MS = 1.5 * second;

export function lookupTimeoutMs(playback: Playback): number {
  return Math.min(MAX_LOOKUP_MS, playback.dueInMs * LOOKUP_SHARE, segmentBudgetMs(playback) / 2);
}

/** The signed chain, by which peers relay a live manifest's updates. `rivulet-chain.js` implements it. */
export interface ManifestChain {
  /** When the chain last confirmed that the listing is up to date. */
  readonly freshAt: number;
  /** Settles when a chain entry lists the segment, or the wait for one ends. Undefined: reload the manifest instead. */
  find(segment: {
    readonly until: number;
    /** The resource that the URL named at the time of the request. */
    readonly known: number | undefined;
    find(): number | undefined;
    load(): Promise<void>;
  }): Promise<void> | undefined;
  /** Called after each reload of the manifest. */
  loaded(): void;
}

/** Keeps a live or volatile manifest up to date. */
export interface LiveListing {
  /** The player has this segment, so another request for its name may mean a later one. */
  served(index: number, range: string | null): void;
  /** Once its script has loaded, it is tried before the manifest is reloaded. */
  chain: ManifestChain | undefined;
  /** The resource that a URL names in this manifest, or in one that comes before `until`. */
  find(request: PlainGet, until: number): Promise<number | undefined>;
  isCurrent(index: number): boolean;
}

interface LookupParts {
  readonly file: ManifestFile;
  readonly manifest: ManifestIndex;
  readonly now: () => number;
}

/** Finds the resource that a request is for. */
export class Lookup {
  readonly #parts: LookupParts;
  /** Unreadable origins that were tried once more. */
  readonly #retried = new Set<string>();

  constructor(parts: LookupParts) {
    this.#parts = parts;
  }

  /**
   * The resource that a URL names. Media of a live stream is looked for in later manifests too,
   * for as long as it can wait.
   */
  async find(request: PlainGet, live: LiveListing | undefined): Promise<number | undefined> {
    const { url, playback } = request;
    const { manifest, now } = this.#parts;
    this.#retryOrigin(url);
    if (!playback) {
      const index = manifest.find(url);
      return index !== undefined && live?.isCurrent(index) === false ? undefined : index;
    }
    return live ? live.find(request, now() + lookupTimeoutMs(playback)) : manifest.findMedia(url);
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
