import { randomBytes } from "node:crypto";
import { LiveListing } from "@rivulet/sdk/content";
import { second } from "@rivulet/sdk/protocol";
import type { ManifestOptions } from "../../../config/options.ts";
import type { Caller } from "../common/caller.ts";
import { within } from "../common/clock.ts";
import { type Failure, failed, isOriginOutage } from "../common/failure.ts";
import { newChainWriter } from "../common/signer.ts";
import { RECHECK_MS } from "../digests/access.ts";
import type { DigestCache } from "../digests/digest-cache.ts";
import type { Wanted } from "../digests/digest-source.ts";
import type { DownloadBudget } from "../digests/download-budget.ts";
import { type Digested, isSameDigest } from "../digests/piece-digest.ts";
import type { CommonParts } from "../origin/common-parts.ts";
import {
  mainOrigin,
  type NamedSegments,
  onOrigin,
  type Segment,
  segmentsOf,
} from "../playlists/playlists.ts";
import type { TrackReading } from "../playlists/presentation.ts";
import { resourceAt, type Served } from "./file-manifests.ts";

/** The newest segments of a live stream, as one viewer's playlist has them. */
export interface LiveWindow {
  readonly type: "live";
  readonly url: URL;
  readonly caller: Caller;
  readonly tracks: readonly NamedSegments[];
}

export function windowOf(
  { url, caller }: Pick<LiveWindow, "url" | "caller">,
  readings: readonly TrackReading[],
  options: ManifestOptions,
): LiveWindow {
  const tracks = readings.map((reading) => segmentsOf(reading, options, options.manifestLiveSegments));
  return { type: "live", url, caller, tracks };
}

interface LiveParts extends CommonParts {
  readonly digests: DigestCache;
  readonly budget: DownloadBudget;
  /** Undefined if the playlist cannot be read, or has ended. */
  readonly read: (url: URL, caller: Caller) => Promise<LiveWindow | undefined>;
}

/** A cache may set a playlist back for a moment, and a coarse `Date` an MPD. */
const LINGER_MS = 3 * second;
/** A response waits this long for new segments, if older ones are listed. */
const HASH_WAIT_MS = second;
/** A playlist that is this many segments behind another is no feed for it. */
const MAX_LAG = 2;
/** Segments by whose origins a stream is told from its adverts. */
const HISTORY = 256;

/** One live manifest. It follows one viewer's playlist, when a request comes. */
class LiveStream {
  feed: LiveWindow;
  requestedAtMs = 0;
  readonly address: string;
  readonly #parts: LiveParts;
  readonly #chain = newChainWriter();
  /** The origins of its latest segments, by their canonical URLs. */
  readonly #history = new Map<string, string>();
  readonly #listed = new Map<string, { readonly digested: Digested; seenAtMs: number }>();
  /** Names that may have other bytes than before. */
  readonly #doubted = new Set<string>();
  /** By the index of a track. */
  readonly #watchedUntilMs: number[] = [];
  #origin = "";
  #listing: LiveListing | undefined;
  #sealed: { readonly revision: string; readonly served: Served } | undefined;

  constructor(first: LiveWindow, parts: LiveParts) {
    this.feed = { ...first, tracks: [] };
    this.address = first.caller.address;
    this.#parts = parts;
    this.note(first);
  }

  /** Whether at least half of each of a viewer's tracks is this stream's. The rest may be that viewer's adverts. `isFresh`: the feed was just read. */
  covers({ tracks }: LiveWindow, isFresh = false): boolean {
    const isMostlyKnown = ({ segments }: NamedSegments) =>
      2 * segments.filter(({ name }) => this.#history.has(name)).length >= segments.length;
    // A delayed playlist would keep the newest segments from this viewer.
    const isAhead = ({ segments }: NamedSegments, at: number) =>
      segments.slice(0, -MAX_LAG).some(({ name }) => name === this.feed.tracks[at]?.segments.at(-1)?.name);
    return (
      tracks.length === this.feed.tracks.length &&
      tracks.every(isMostlyKnown) &&
      !(isFresh && tracks.some(isAhead))
    );
  }

  /** The newest listed segment of a viewer's playlist, with the digest that is listed. */
  sampleOf({ tracks }: LiveWindow): readonly [Segment, Digested] | undefined {
    for (const segment of tracks.flatMap(({ segments }) => [...segments].reverse())) {
      const listed = segment.url.origin === this.#origin && this.#listed.get(segment.path);
      if (listed) return [segment, listed.digested];
    }
    return undefined;
  }

  note(feed: LiveWindow): void {
    for (const [at, track] of feed.tracks.entries()) this.#doubt(track, this.feed.tracks[at]);
    this.feed = feed;
    for (const { name, url } of feed.tracks.flatMap(({ inits, segments }) => [...inits, ...segments]))
      this.#history.set(name, url.origin);
    for (const name of this.#history.keys()) if (this.#history.size > HISTORY) this.#history.delete(name);
    for (const name of this.#doubted) if (!this.#history.has(name)) this.#doubted.delete(name);
  }

  /** Brings the manifest up to the feed. `isWatched`: only for the tracks that viewers play, from where they are. */
  async update(isWatched: boolean): Promise<void> {
    const { clock } = this.#parts;
    const origin = mainOrigin([...this.#history.values()]) ?? this.feed.url.origin;
    // A manifest has one origin. When that changes another stream begins, to which pages move.
    if (origin !== this.#origin) {
      this.#origin = origin;
      this.#listing = new LiveListing({ base: `${origin}/`, randomBytes });
      this.#listed.clear();
    }
    const tracks = this.feed.tracks.map((track) => onOrigin(track, origin));
    for (const { path } of tracks.flatMap(({ inits, segments }) => [...inits, ...segments])) {
      const listed = this.#listed.get(path);
      if (listed) listed.seenAtMs = clock.now();
    }
    this.#dropSeenBefore(clock.now() - LINGER_MS);
    const wanted = isWatched ? tracks.flatMap((track, at) => this.#watched(track, at) ?? []) : tracks;
    await Promise.all(wanted.map((track) => this.#verify(track)));
    const hashing = Promise.all(wanted.map((track) => this.#hash(track)));
    await (this.#listed.size > 0 ? within(clock, HASH_WAIT_MS, hashing) : hashing);
  }

  get manifest(): Served {
    const { signer, clock } = this.#parts;
    const listing = this.#listing as LiveListing;
    const revision = `${listing.stream} ${listing.revision}`;
    if (this.#sealed?.revision !== revision) {
      const manifest = signer.seal(this.#chain.publish(listing.manifest, clock.now()));
      this.#sealed = {
        revision,
        served: { type: "served", manifest, leftOut: 0, tails: this.#chain.tails() },
      };
    }
    return this.#sealed.served;
  }

  /** A track from the first segment that a viewer has named on. Undefined if nobody plays it. */
  #watched({ inits, segments }: NamedSegments, index: number): NamedSegments | undefined {
    const { budget, clock } = this.#parts;
    const times = segments.map((one) => budget.watchedUntil(one));
    const untilMs = Math.max(this.#watchedUntilMs[index] ?? 0, ...times);
    this.#watchedUntilMs[index] = untilMs;
    const from = times.findIndex((timeMs) => clock.now() < timeMs);
    return clock.now() < untilMs ? { inits, segments: segments.slice(Math.max(0, from)) } : undefined;
  }

  /** A track that continues may use its names in turn. One that does not may be another broadcast. */
  #doubt({ inits, segments }: NamedSegments, before: NamedSegments | undefined): void {
    const last = before?.segments.at(-1)?.name;
    const at = segments.findIndex(({ name }) => name === last);
    const known = (at < 0 ? [...inits, ...segments] : segments.slice(at + 1)).filter((one) =>
      at < 0 ? this.#parts.digests.has(asLive(one)) : this.#history.has(one.name),
    );
    if (at >= 0) for (const { path } of known) this.#drop(path);
    for (const { name } of at < 0 ? known.slice(-1) : known) this.#doubted.add(name);
  }

  /** An encoder restart may leave no sign in the playlist, but shows in the newest listed segment. */
  async #verify({ inits, segments }: NamedSegments): Promise<void> {
    const files = [...inits, ...segments];
    const sample =
      files.find(({ name }) => this.#doubted.has(name)) ??
      files.filter(({ path }) => this.#listed.has(path)).at(-1);
    const listed = sample && this.#listed.get(sample.path);
    const found = sample && (await this.#digestOf(sample));
    if (listed && found?.type === "digested" && !isSameDigest(found, listed.digested))
      this.#dropSeenBefore(Number.POSITIVE_INFINITY);
  }

  /** Pieces are numbered in the order of the listing, from which pages predict the next segments. */
  async #hash({ inits, segments }: NamedSegments): Promise<void> {
    const listing = this.#listing;
    const missing = [...inits, ...segments].filter(({ path }) => !this.#listed.has(path));
    const hashing = missing.map((segment) => ({ segment, done: this.#digestOf(segment) }));
    for (const { segment, done } of hashing) {
      const { path, name } = segment;
      const digested = await done;
      if (digested?.type === "failed") this.#parts.problems.failed(name, digested);
      if (digested?.type !== "digested" || digested.digest.sizeBytes === 0) continue;
      if (listing !== this.#listing || this.#listed.has(path)) continue;
      this.#listed.set(path, { digested, seenAtMs: this.#parts.clock.now() });
      listing?.add({ path, sizeBytes: 0, fingerprint: "" }, resourceAt(path, digested));
    }
  }

  #digestOf(segment: Segment): Promise<Digested | Failure | undefined> {
    return this.#parts.digests.digestOf(asLive(segment), {
      caller: this.feed.caller,
      maxAgeMs: RECHECK_MS,
      isUrgent: true,
      isNewest: true,
      mayBeReplaced: this.#doubted.delete(segment.name),
    });
  }

  #dropSeenBefore(timeMs: number): void {
    for (const [path, { seenAtMs }] of this.#listed) if (seenAtMs < timeMs) this.#drop(path);
  }

  #drop(path: string): void {
    if (this.#listed.delete(path)) this.#listing?.drop(path);
  }
}

/** The live manifests. Viewers whose playlists name the same segments, with the same bytes, get the same one. */
export class LiveManifests {
  readonly #parts: LiveParts;
  /** The oldest first, so that viewers who were apart end up together. */
  readonly #streams = new Set<LiveStream>();

  constructor(parts: LiveParts) {
    this.#parts = parts;
  }

  /** Media playlists of all streams together. */
  get playlists(): number {
    return countOf([...this.#streams]);
  }

  /** Whether a URL looks like another viewer's of a stream that has a manifest. */
  resembles({ origin, pathname }: URL): boolean {
    const file = pathname.replace(/.*\//, "/");
    return [...this.#streams].some(
      ({ feed: { url } }) => url.origin === origin && url.pathname.endsWith(file),
    );
  }

  async manifestOf(own: LiveWindow, isWatched: boolean): Promise<Served | Failure> {
    const stream = (await this.#find(own)) ?? this.#open(own);
    if ("type" in stream) return stream;
    stream.requestedAtMs = this.#parts.clock.now();
    // A seeder requests it this way, and has what viewers name.
    if (isWatched) for (const { segments } of own.tracks) this.#parts.budget.seeded(segments);
    await stream.update(isWatched);
    return stream.manifest;
  }

  /** Also looks at the streams that begin meanwhile. */
  async #find(own: LiveWindow): Promise<LiveStream | Failure | undefined> {
    const { digests, read, options, canonical } = this.#parts;
    for (const stream of this.#streams) {
      const { url, caller } = stream.feed;
      if (url.href === own.url.href && caller.site === own.caller.site) {
        stream.note(own);
        return stream;
      }
      const isSameTitle = canonical(url.href) === canonical(own.url.href);
      // A token for one playlist must not get the hashes of another.
      if (!isSameTitle && (options.manifestRequireToken || !stream.covers(own))) continue;
      const [sample, listed] = stream.sampleOf(own) ?? [];
      const found =
        sample && (await digests.digestOf(asLive(sample), { caller: own.caller, maxAgeMs: RECHECK_MS }));
      // Some origins respond to an expired signature with 404 or 410.
      if (found?.type === "failed" && found.code === "resource-missing") continue;
      if (found?.type === "failed" && !isOriginOutage(found)) return found;
      if (listed && found?.type === "digested" && !isSameDigest(found, listed)) continue;
      const feed = await read(url, { ...caller, address: own.caller.address, charge: own.caller.charge });
      stream.note(feed ?? (stream.covers(own) ? own : stream.feed));
      if (stream.covers(own, true)) return stream;
    }
    return undefined;
  }

  #open(own: LiveWindow): LiveStream | Failure {
    const { manifestMaxPlaylists, manifestMaxPlaylistsPerAddress, manifestIdleMs } = this.#parts.options;
    const now = this.#parts.clock.now();
    const isIdle = ({ requestedAtMs }: LiveStream) => now - requestedAtMs >= manifestIdleMs;
    const ofAddress = [...this.#streams].filter((one) => one.address === own.caller.address && !isIdle(one));
    if (countOf(ofAddress) + own.tracks.length > manifestMaxPlaylistsPerAddress)
      return failed(
        "too-many-playlists-from-address",
        `Your address would exceed its limit of ${manifestMaxPlaylistsPerAddress} live playlists; try again later.`,
      );
    const isFull = () => this.playlists + own.tracks.length > manifestMaxPlaylists;
    for (const stream of this.#streams) if (isIdle(stream) && isFull()) this.#streams.delete(stream);
    if (isFull())
      return failed(
        "too-many-playlists",
        `The server would exceed its limit of ${manifestMaxPlaylists} live playlists; try again later.`,
      );
    const stream = new LiveStream(own, this.#parts);
    this.#streams.add(stream);
    return stream;
  }
}

function countOf(streams: readonly LiveStream[]): number {
  return streams.reduce((sum, { feed }) => sum + feed.tracks.length, 0);
}

function asLive({ url, name }: Segment): Wanted {
  return { url, name, kind: "live", isFinished: true };
}
