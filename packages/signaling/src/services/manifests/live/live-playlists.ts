import { minute, second } from "@rivulet/sdk/protocol";
import { CountMap, ensure } from "../../../maps.ts";
import { type ByteCache, keyFor } from "../common/cache.ts";
import type { Caller } from "../common/caller.ts";
import { within } from "../common/clock.ts";
import { type Failure, failed } from "../common/failure.ts";
import { withoutQuery } from "../common/quoting.ts";
import type { Wanted } from "../digests/digest-source.ts";
import type { DownloadBudget } from "../digests/download-budget.ts";
import type { CachingParts } from "../origin/common-parts.ts";
import { likelyTracks } from "../playlists/likely-tracks.ts";
import { MAX_TITLE_RENDITIONS, type PlaylistReader } from "../playlists/playlists.ts";
import type { Presentation, TrackReading } from "../playlists/presentation.ts";
import { ENTRY_BYTES, type Entry, LiveEdge } from "./live-edge.ts";
import { shapeOf } from "./track-names.ts";

/** A player waits meanwhile. Its hashes are then looked up without the playlist. */
const PATIENCE_MS = second / 2;
/** A read that has taken longer may never end, so nobody else waits for it. */
const JOIN_MS = second / 4;
/** If the likeliest rendition has segments with such names, one that has none is not read again for this long. */
const OTHER_TRACK_MS = 10 * second;
/** After so many searches in a row that no other viewer gains from, an address causes none for a while. */
const FRUITLESS = { most: 4, pauseMs: 2 * minute };
/** That one address causes at a time. Parsing a long playlist takes tens of milliseconds. */
const MAX_READS = 4;
const MAX_TRACKS = 32;

/** One viewer's request for the hashes of a live segment. */
export interface Watching {
  /** As its player was given it. */
  readonly playlist: URL;
  /** See `SegmentQuery`. */
  readonly viewer: string;
  readonly caller: Caller;
}

interface LivePlaylistsParts extends CachingParts {
  readonly reader: PlaylistReader;
  readonly budget: DownloadBudget;
}

/** How a playlist is read. */
interface Request extends Pick<Watching, "playlist" | "caller"> {
  /** See `Title.proven`. */
  readonly isProven: boolean;
}

/** All viewers' URLs of one playlist. */
interface Title {
  readonly key: string;
  readonly edges: Map<string, LiveEdge>;
  /** Those in progress, for segments of one shape. */
  readonly reads: Map<string, { readonly atMs: number; readonly done: Promise<Failure | undefined> }>;
  /** Undefined once a second viewer has named it. */
  onlyViewer: string | undefined;
  /** The last request by which the playlist had a segment. A new one for each read would open a session at some origins. */
  proven?: Request;
}

/**
 * Tells which live segments belong to a track, which are complete, and which are the newest. Only the playlist says so. It is read
 * when a viewer names a segment that it did not have.
 */
export class LivePlaylists {
  readonly #parts: LivePlaylistsParts;
  readonly #titles: ByteCache<{ readonly title: Title }>;
  /** By title and address, so that no client can keep the service from reading a playlist for others. */
  readonly #fruitless: ByteCache<{ readonly count: number; readonly atMs: number; readonly why: string }>;
  readonly #readsByAddress = new CountMap();

  constructor(parts: LivePlaylistsParts) {
    const { caches, cacheBytes } = parts;
    const sizeOf = ({ edges }: Title) =>
      [...edges.values()].reduce((sum, { sizeBytes }) => sum + sizeBytes, ENTRY_BYTES);
    this.#parts = parts;
    this.#titles = caches.create((7 * cacheBytes) / 8, ({ title }) => sizeOf(title));
    this.#fruitless = caches.create(cacheBytes / 8, ({ why }) => why.length);
  }

  /** Without a read. */
  known(wanted: Wanted, watching: Watching): Entry | undefined {
    return this.#entryIn(this.#titleOf(watching), wanted);
  }

  /** Whether the playlist uses such names again after a short time. */
  isInRing({ name }: Wanted, watching: Watching): boolean {
    return [...this.#titleOf(watching).edges.values()].some((edge) => edge.isInRing(name));
  }

  mayBeInRing({ name }: Wanted, watching: Watching): boolean {
    return [...this.#titleOf(watching).edges.values()].some((edge) =>
      edge.mayBeInRing(name, this.#parts.clock.now()),
    );
  }

  /** Undefined unless the playlist names it among its newest segments, and in time. */
  async find(wanted: Wanted, watching: Watching): Promise<Entry | undefined> {
    const { clock } = this.#parts;
    const title = this.#titleOf(watching);
    const key = this.#keyOf(title, watching);
    const last = this.#fruitless.get(key);
    const isPaused = last && last.count >= FRUITLESS.most && clock.now() - last.atMs < FRUITLESS.pauseMs;
    if (isPaused || this.#isListed(title, wanted)) return this.#entryIn(title, wanted);
    const searching = this.#search(title, wanted, watching).then((failure) => ({ failure }));
    const done = await within(clock, PATIENCE_MS, searching);
    const entry = this.#entryIn(title, wanted);
    if (entry && title.onlyViewer === undefined) this.#fruitless.delete(key);
    else if (entry || !this.#isListed(title, wanted)) {
      const why = entry
        ? differs(watching.playlist)
        : (done?.failure?.message ?? this.#whyMissing(title, wanted, { ...watching, isSlow: !done }));
      const count = (this.#fruitless.get(key)?.count ?? 0) + 1;
      this.#fruitless.set(key, { count, atMs: clock.now(), why });
    }
    return entry;
  }

  /** Why the playlist is of no use to this viewer. Undefined if it is to others, or may still be. */
  whyUseless(watching: Watching): string | undefined {
    const title = this.#titleOf(watching);
    const { count = 0, why } = this.#fruitless.get(this.#keyOf(title, watching)) ?? {};
    const isUsed = title.onlyViewer === undefined && title.proven && this.#freshEdges(title).length > 0;
    return count >= FRUITLESS.most && !isUsed ? why : undefined;
  }

  /** Reads an entry's track again. Resolves with what stands after that entry. */
  async after(entry: Entry, watching: Watching): Promise<Entry[]> {
    const title = this.#titleOf(watching);
    const request = provenRequest(title, watching.caller) ?? { ...watching, isProven: false };
    await this.#read(title, { ...request, segment: entry }, (track) => track === entry.track);
    const entries = [...(title.edges.get(entry.track)?.entries.values() ?? [])];
    const at = entries.findIndex(({ key }) => key === entry.key);
    return at < 0 ? [] : entries.slice(at + 1);
  }

  #titleOf({ playlist, viewer }: Watching): Title {
    const { canonical, nameOf, origins } = this.#parts;
    // What looks like a session id may select a channel, or a playlist with its own adverts. A folder has one file for all.
    const key = keyFor(
      (origins.mapped(playlist)?.mapping.type === "folder" ? nameOf : canonical)(playlist.href),
    );
    const create = () => ({ title: { key, edges: new Map(), reads: new Map(), onlyViewer: viewer } });
    const { title } = ensure(this.#titles, key, create);
    if (title.onlyViewer !== viewer) title.onlyViewer = undefined;
    return title;
  }

  #keyOf({ key, onlyViewer }: Title, { caller }: Watching): string {
    return `${key} ${caller.address} ${onlyViewer === undefined}`;
  }

  #freshEdges({ edges }: Title): LiveEdge[] {
    return [...edges.values()].filter(({ untilMs }) => this.#parts.clock.now() < untilMs);
  }

  #entryIn(title: Title, wanted: Wanted): Entry | undefined {
    return this.#freshEdges(title).flatMap((edge) => edge.entryOf(wanted, this.#parts.clock.now()) ?? [])[0];
  }

  /** As an entry, or elsewhere: its viewer has rewound, or counts differently. A later read shows if it is of a new round or broadcast. */
  #isListed(title: Title, wanted: Wanted): boolean {
    const hasIt = (edge: LiveEdge) =>
      edge.isRecent(this.#parts.clock.now()) &&
      ["earlier", "renumbered"].includes(edge.placeOf(wanted) ?? "");
    return this.#entryIn(title, wanted) !== undefined || [...title.edges.values()].some(hasIt);
  }

  #whyMissing(title: Title, wanted: Wanted, { playlist, isSlow }: Watching & { isSlow: boolean }): string {
    const name = withoutQuery(playlist.href);
    if (isSlow) return `${name} took more than ${PATIENCE_MS} ms to load.`;
    return this.#freshEdges(title).some((edge) => edge.placeOf(wanted) === "later")
      ? `This server gets an older copy of ${name} than the viewers, as from a CDN's cache. Map the packager's folder or URL with --origin-map.`
      : `${name} does not have them when this server reads it.`;
  }

  /** First by the request that has worked before, then by the viewer's own. */
  async #search(title: Title, segment: Wanted, { playlist, caller }: Watching): Promise<Failure | undefined> {
    const allowed = this.#parts.origins.check(playlist);
    if (allowed.type === "failed") return { ...allowed, message: `The playlist's origin ${allowed.message}` };
    if (playlist.href.endsWith("/")) return failed("url-missing", "The page has built the playlist itself.");
    const proven = provenRequest(title, caller);
    if (proven) {
      const failure = await this.#joinOrRead(title, segment, proven);
      if (this.#isListed(title, segment) || (!failure && proven.playlist.href === playlist.href))
        return undefined;
    }
    return this.#joinOrRead(title, segment, { playlist, caller, isProven: false });
  }

  async #joinOrRead(title: Title, segment: Wanted, request: Request): Promise<Failure | undefined> {
    const { clock } = this.#parts;
    const { reads, edges } = title;
    const shape = shapeOf(segment.name);
    const key = `${request.isProven} ${shape}`;
    const isFound = () => this.#isListed(title, segment);
    // The first one began before this viewer saw the segment, and either may have failed by another viewer's URL.
    for (const isLast of [false, true]) {
      const running = reads.get(key);
      const leftMs = (running?.atMs ?? Number.NEGATIVE_INFINITY) + JOIN_MS - clock.now();
      if (!running || leftMs <= 0) break;
      const hasRead = await within(
        clock,
        leftMs,
        running.done.then((failure) => !failure),
      );
      if (isFound() || (isLast && hasRead)) return undefined;
    }
    const { address, chargePlaylist } = request.caller;
    const refusal = title.proven ? undefined : chargePlaylist?.();
    if (refusal) return refusal;
    if (this.#readsByAddress.of(address) >= MAX_READS)
      return failed(
        "too-many-fetches",
        `Earlier reads of ${withoutQuery(request.playlist.href)} have not ended.`,
      );
    this.#readsByAddress.add(address);
    let likeliest: string | undefined;
    const isWanted = (track: string) => {
      likeliest ??= track;
      const edge = edges.get(track);
      const isOther = edges.get(likeliest)?.hasShape(shape) && edge && !edge.hasShape(shape);
      return !isFound() && !(isOther && clock.now() - edge.atMs < OTHER_TRACK_MS);
    };
    let hasJoined = false;
    const onJoined = () => {
      hasJoined = true;
    };
    const read = () => this.#read(title, { ...request, segment, onJoined }, isWanted);
    const done: Promise<Failure | undefined> = read()
      // That response may be older than the segment.
      .then((failure) => (!failure && hasJoined && !isFound() ? read() : failure))
      .then((failure) => {
        if (!failure && isFound()) title.proven = request;
        return failure;
      })
      .finally(() => {
        this.#readsByAddress.add(address, -1);
        if (reads.get(key)?.done === done) reads.delete(key);
      });
    reads.set(key, { atMs: clock.now(), done });
    return done;
  }

  /** Reads the tracks for which `isWanted` holds, the likeliest for the segment first. */
  async #read(
    title: Title,
    request: Request & { readonly segment: Pick<Wanted, "url">; readonly onJoined?: () => void },
    isWanted: (track: string) => boolean,
  ): Promise<Failure | undefined> {
    const { reader, budget, options, nameOf } = this.#parts;
    const { playlist, caller, segment, onJoined } = request;
    if (!budget.mayReadPlaylist(playlist)) return tooLong(playlist);
    const reading = {
      caller,
      reader: "",
      maxAgeMs: options.manifestMaxAgeMs,
      maxRenditions: MAX_TITLE_RENDITIONS,
      isWitness: true,
      isAtEdge: true,
      onJoined,
      onBytes: (bytes: number) => budget.countPlaylist(playlist, segment.url, bytes),
      // No client can have made up a playlist that has had a segment.
      isReserved: title.proven !== undefined,
    };
    return reader.use(playlist, reading, async (presentation: Presentation) => {
      let failure: Failure | undefined;
      for (const one of likelyTracks(presentation, segment.url, options.manifestMaxRenditions)) {
        const track = keyFor(title.key, one.id, nameOf(one.url.href));
        if (!isWanted(track)) continue;
        const read = await presentation.read([one]);
        if ("type" in read) failure ??= read;
        else if (read[0]) this.#note(title, track, read[0], presentation);
      }
      return failure;
    });
  }

  #note(title: Title, track: string, reading: TrackReading, { format }: Presentation): void {
    const { clock, nameOf } = this.#parts;
    const { edges } = title;
    const edge = edges.get(track) ?? new LiveEdge(track, nameOf);
    edge.note(reading, format, clock.now());
    edges.delete(track);
    edges.set(track, edge);
    if (edges.size > MAX_TRACKS) edges.delete([...edges.keys()][0] ?? "");
    // The cache measures only new values.
    this.#titles.set(title.key, { title });
  }
}

/** The origin sees the earlier viewer's request, and the limits are this caller's. */
function provenRequest({ proven }: Title, caller: Caller): Request | undefined {
  if (!proven) return undefined;
  const { site, session } = proven.caller;
  return { playlist: proven.playlist, caller: { ...caller, site, session }, isProven: true };
}

function tooLong(playlist: URL): Failure {
  return failed(
    "too-many-bytes",
    `Downloading ${withoutQuery(playlist.href)} for each segment costs too much of what peers save. Shorten it, or use --origin-map.`,
  );
}

function differs(playlist: URL): string {
  return `No other viewer has the same URL as ${withoutQuery(playlist.href)}: see --manifest-ignore-query and --manifest-ignore-path.`;
}
