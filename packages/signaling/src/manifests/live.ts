import { LiveListing, type Variables } from "@rivulet/sdk/content";
import { second } from "@rivulet/sdk/protocol";
import type { ManifestOptions } from "../config/options.ts";
import type { AllowedOrigins } from "./allowed-origins.ts";
import { resourceAt, type Served } from "./file-manifests.ts";
import type { ResourceDigests } from "./hashing.ts";
import type { Clock } from "./origin-client.ts";
import {
  type MediaPlaylist,
  mainOrigin,
  type NamedSegments,
  onOrigin,
  type PlaylistReader,
  type Segment,
  type StreamPlaylists,
  segmentsOf,
} from "./playlists.ts";
import { type ManifestSigner, newChainWriter } from "./signer.ts";

export interface LiveParts {
  readonly reader: PlaylistReader;
  readonly digests: ResourceDigests;
  readonly signer: ManifestSigner;
  readonly origins: AllowedOrigins;
  readonly clock: Clock;
  /** Names streams. */
  readonly randomBytes: (length: number) => Uint8Array;
  /** Logs one line. */
  readonly warn: (line: string) => void;
  readonly options: ManifestOptions;
}

type State =
  /** Nobody asks for the manifest. */
  | { readonly type: "idle" }
  | { readonly type: "waiting"; readonly cancel: () => void }
  | { readonly type: "reading" }
  /** The stream is complete, unless another one starts in its place. */
  | { readonly type: "ended"; readonly sinceMs: number }
  | { readonly type: "closed" };

/** Follows one live stream while clients ask for its manifest, and continues when they ask again. */
export class LiveFollower {
  readonly #parts: LiveParts;
  readonly #url: URL;
  readonly #segments: LiveSegments;
  readonly #pace = new PollPace();
  readonly #chain = newChainWriter();
  #state: State = { type: "idle" };
  #requestedAtMs: number;
  /** The stream's media playlists, and when the stream last named them. */
  #urls: readonly URL[] = [];
  #variables: Variables = new Map();
  #namedAtMs = 0;
  #sealed: { readonly revision: number; readonly served: Served } | undefined;
  #resolveReady: () => void = () => {};
  /** Resolves when a segment is listed, or none is being hashed. */
  readonly #ready = new Promise<void>((resolve) => {
    this.#resolveReady = resolve;
  });

  /** `found`: the stream's playlists, just read. */
  constructor(parts: LiveParts, url: URL, found: StreamPlaylists) {
    this.#parts = parts;
    this.#url = url;
    this.#segments = new LiveSegments(parts, found.media);
    this.#requestedAtMs = parts.clock.now();
    this.#setPlaylists(found);
    this.#update(found.media);
    if (!this.#segments.isHashing) this.#resolveReady();
  }

  /** How many media playlists it reads. */
  get playlists(): number {
    return this.#urls.length;
  }

  /** Whether nobody has asked for the manifest lately. */
  get isIdle(): boolean {
    return this.#parts.clock.now() - this.#requestedAtMs >= this.#parts.options.manifestIdleMs;
  }

  get isClosed(): boolean {
    return this.#state.type === "closed";
  }

  /** The current manifest. The first one waits until it lists something. */
  async manifest(): Promise<Served> {
    const now = this.#parts.clock.now();
    this.#requestedAtMs = now;
    if (this.#isDue(now)) {
      if (this.#state.type === "waiting") this.#state.cancel();
      this.#run(this.#poll());
    }
    await this.#ready;
    const { revision } = this.#segments;
    if (this.#sealed?.revision !== revision) {
      const { signer, clock } = this.#parts;
      const manifest = signer.seal(this.#chain.publish(this.#segments.manifest, clock.now()));
      this.#sealed = {
        revision,
        served: { type: "served", manifest, leftOut: 0, tails: this.#chain.tails() },
      };
    }
    return this.#sealed.served;
  }

  close(): void {
    if (this.#state.type === "waiting") this.#state.cancel();
    this.#state = { type: "closed" };
    // A closed stream no longer counts.
    this.#urls = [];
    this.#resolveReady();
  }

  /** Whether a request for the manifest is a reason to read the playlists. */
  #isDue(now: number): boolean {
    switch (this.#state.type) {
      case "idle":
        return true;
      case "waiting":
        return this.#pace.isDue(now);
      case "ended":
        return now - this.#state.sinceMs >= this.#parts.options.manifestMaxAgeMs;
      case "reading":
      case "closed":
        return false;
      default:
        return this.#state satisfies never;
    }
  }

  async #poll(): Promise<void> {
    this.#state = { type: "reading" };
    const { reader, clock, options } = this.#parts;
    const isRecent = clock.now() - this.#namedAtMs < options.manifestMaxAgeMs;
    let found = isRecent
      ? await reader.readAll(this.#urls, this.#variables)
      : await reader.readStream(this.#url);
    // When none of the playlists can be read, they may have other URLs by now.
    if (found.type === "failed" && isRecent) found = await reader.readStream(this.#url);
    if (this.isClosed) return;
    if (found.type === "stream" && found.urls !== this.#urls) this.#setPlaylists(found);
    this.#update(found.type === "stream" ? found.media : []);
  }

  /** Renditions may be added and removed, and their URLs may have signatures that expire. */
  #setPlaylists({ urls, variables }: StreamPlaylists): void {
    this.#urls = urls;
    this.#variables = variables;
    this.#namedAtMs = this.#parts.clock.now();
    this.#segments.keepOnly(urls);
  }

  #update(media: readonly MediaPlaylist[]): void {
    const now = this.#parts.clock.now();
    const isChanged = this.#segments.slide(media);
    for (const hashed of this.#segments.list()) this.#run(hashed.then(() => this.#hashed()));
    const targets = media.flatMap(({ playlist }) => playlist.targetDurationMs ?? []);
    this.#pace.polled({ isChanged, targetMs: targets.length > 0 ? Math.min(...targets) : undefined }, now);
    const isEnded = media.length > 0 && media.every(({ playlist }) => playlist.isEnded);
    const isComplete = isEnded && !this.#segments.isHashing;
    this.#state = isComplete ? { type: "ended", sinceMs: now } : this.#wait();
  }

  #hashed(): void {
    if (this.#segments.revision > 0 || !this.#segments.isHashing) this.#resolveReady();
  }

  #wait(): State {
    const cancel = this.#parts.clock.after(this.#pace.delayMs, () => {
      if (this.isIdle) this.#state = { type: "idle" };
      else this.#run(this.#poll());
    });
    return { type: "waiting", cancel };
  }

  /** An error with one stream must not end the process, and with it all others. */
  #run(work: Promise<void>): void {
    work.catch((error: unknown) => {
      this.#parts.warn(`manifest service: ${error instanceof Error ? error.stack : String(error)}`);
      this.close();
    });
  }
}

/** The segments of one live stream that its manifest lists: the newest ones, once they are hashed. */
class LiveSegments {
  readonly #parts: LiveParts;
  readonly #origin: string;
  readonly #listing: LiveListing;
  /** By the playlist's URL. */
  readonly #windows = new Map<string, LiveWindow>();
  readonly #hashing = new Set<string>();

  /** `media`: the stream's playlists, whose segments determine the manifest's origin. */
  constructor(parts: LiveParts, media: readonly MediaPlaylist[]) {
    this.#parts = parts;
    const named = media.map((one) => segmentsOf(one, parts.origins));
    this.#origin = mainOrigin(named) ?? media[0]?.url.origin ?? "";
    this.#listing = new LiveListing({ base: `${this.#origin}/`, randomBytes: parts.randomBytes });
  }

  /** Changes whenever `manifest` does. */
  get revision(): number {
    return this.#listing.revision;
  }

  get isHashing(): boolean {
    return this.#hashing.size > 0;
  }

  get manifest(): LiveListing["manifest"] {
    return this.#listing.manifest;
  }

  /** Forgets all playlists but these. */
  keepOnly(urls: readonly URL[]): void {
    const kept = new Set(urls.map(({ href }) => href));
    for (const href of this.#windows.keys()) if (!kept.has(href)) this.#windows.delete(href);
  }

  /** Moves the windows to what the playlists name now. Returns whether there are new segments. */
  slide(media: readonly MediaPlaylist[]): boolean {
    const { origins, options } = this.#parts;
    let isChanged = false;
    for (const one of media) {
      const { href } = one.url;
      const window = this.#windows.get(href) ?? new LiveWindow(options.manifestLiveSegments);
      this.#windows.set(href, window);
      isChanged = window.slide(onOrigin(segmentsOf(one, origins), this.#origin)) || isChanged;
    }
    return isChanged;
  }

  /**
   * Removes what is no longer wanted from the manifest, and hashes what is missing. Each promise resolves when one
   * segment is listed or has failed; the next call tries a failed one again.
   */
  list(): readonly Promise<void>[] {
    const wanted = this.#wanted();
    this.#listing.retain([...wanted.keys()].map(fileOf));
    const missing = [...wanted.values()].filter(
      ({ path }) => !this.#listing.lists(fileOf(path)) && !this.#hashing.has(path),
    );
    return missing.map((segment) => this.#add(segment));
  }

  /** The newest segment of each playlist first, as players begin there; then the next older ones. */
  #wanted(): ReadonlyMap<string, Segment> {
    const newestFirst = [...this.#windows.values()].map(({ wanted }) => wanted);
    const longest = Math.max(0, ...newestFirst.map(({ length }) => length));
    const wanted = new Map<string, Segment>();
    for (let age = 0; age < longest; age++)
      for (const segments of newestFirst) {
        const segment = segments[age];
        if (segment) wanted.set(segment.path, segment);
      }
    return wanted;
  }

  async #add({ url, path }: Segment): Promise<void> {
    this.#hashing.add(path);
    const { digests, options } = this.#parts;
    // An old digest may be of another file: a packager that restarts uses the same names again.
    const found = await digests.digestOf({ url }, { maxAgeMs: options.manifestMaxAgeMs, isUrgent: true });
    this.#hashing.delete(path);
    if (found.type === "digested" && found.digest.sizeBytes > 0 && this.#wanted().has(path))
      this.#listing.add(fileOf(path), resourceAt(path, found));
  }
}

/** As `LiveListing` identifies files. Segments do not change, so the name is enough. */
function fileOf(path: string) {
  return { path, sizeBytes: 0, fingerprint: "" };
}

/** The newest segments of one live playlist. Segments that have left the playlist stay while there is room. */
export class LiveWindow {
  readonly #size: number;
  #inits: readonly Segment[] = [];
  /** From the oldest to the newest. */
  #segments: readonly Segment[] = [];

  /** `size`: segments, without the initialization sections. */
  constructor(size: number) {
    this.#size = size;
  }

  /** Moves to what the playlist names now. Returns whether there is something new. */
  slide({ inits, segments }: NamedSegments): boolean {
    const before = new Set(this.wanted.map(({ path }) => path));
    const byPath = new Map(segments.map((segment) => [segment.path, segment]));
    const lastKnown = segments.map(({ path }) => before.has(path)).lastIndexOf(true);
    // Unknown segments before the last known one are not new: they left the window earlier.
    const added = segments.slice(lastKnown + 1);
    // The playlist's current URLs have signatures that are still valid.
    const known = this.#segments.map((segment) => byPath.get(segment.path) ?? segment);
    this.#segments = [...known, ...added].slice(-this.#size);
    this.#inits = inits;
    return this.wanted.some(({ path }) => !before.has(path));
  }

  /** Initialization sections, which every segment needs; then segments from the newest to the oldest. */
  get wanted(): readonly Segment[] {
    return [...this.#inits, ...[...this.#segments].reverse()];
  }
}

/** Least time between two readings of a playlist, however many viewers ask and however short its segments are. */
const MIN_POLL_GAP_MS = second / 2;
const DEFAULT_TARGET_MS = 6 * second;
const MAX_TARGET_MS = 60 * second;

/** When to read a live playlist again (RFC 8216 §6.3.4), and when a viewer's request is a reason to do so earlier. */
export class PollPace {
  #targetMs = DEFAULT_TARGET_MS;
  #polledAtMs = Number.NEGATIVE_INFINITY;
  #changedAtMs = Number.NEGATIVE_INFINITY;

  /** `targetMs`: the shortest target duration of the playlists; undefined when none could be read. */
  polled(found: { readonly isChanged: boolean; readonly targetMs: number | undefined }, now: number): void {
    this.#targetMs = Math.min(MAX_TARGET_MS, found.targetMs ?? this.#targetMs);
    this.#polledAtMs = now;
    if (found.isChanged) this.#changedAtMs = now;
  }

  /** One target duration after a change, half of it when nothing was new. */
  get delayMs(): number {
    const isChanged = this.#changedAtMs === this.#polledAtMs;
    return Math.max(MIN_POLL_GAP_MS, isChanged ? this.#targetMs : this.#targetMs / 2);
  }

  /**
   * Whether a viewer that asks has probably seen a segment that is unknown here: viewers ask again when their player
   * wants a segment that is not listed. Soon after a change there cannot be another one.
   */
  isDue(now: number): boolean {
    return now - this.#polledAtMs >= MIN_POLL_GAP_MS && now - this.#changedAtMs >= this.#targetMs / 2;
  }
}
