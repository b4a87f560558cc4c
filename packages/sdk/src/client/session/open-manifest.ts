import { RivuletError } from "../../base/errors.ts";
import type { ContentId } from "../../base/ids.ts";
import type { EngineEvent, Input } from "../../engine/io.ts";
import { keyOf, webHost } from "../../platform/urls.ts";
import type { RunningContent } from "../../runtime/running-content.ts";
import type { BandwidthEstimator } from "../bandwidth/bandwidth-estimator.ts";
import { later } from "../deadlines.ts";
import { isSegment, type PlainGet } from "../http.ts";
import { type LiveListing, Lookup } from "../manifest/lookup.ts";
import type { ManifestIndex } from "../manifest/manifest-index.ts";
import { loadManifest, type ManifestFile, withCache } from "../manifest/manifest-loader.ts";
import { PlayedTrack } from "../media/playing.ts";
import { type Predictor, SegmentPredictor } from "../media/segment-predictor.ts";
import { isVideoSegment, type Line, type LoadedSegment } from "../playback.ts";
import type { OpenStreams } from "../response.ts";
import { Adoption } from "../responses/adoption.ts";
import { OriginDownloads } from "../responses/origin-downloads.ts";
import { PageRequests } from "../responses/page-request.ts";
import { Responder } from "../responses/responder.ts";
import type { OriginLedger } from "../stats/ledger.ts";
import { ManifestStatistics, type TransferHooks } from "../stats/manifest-statistics.ts";
import { FileValidation, type FileValidationParts } from "../validation/file-validation.ts";
import { UploadChecks, type UploadChecksParts } from "../validation/upload-checks.ts";
import type { ManifestSource } from "./manifest-sources.ts";
import type { SessionParts } from "./session-parts.ts";

export interface OpenManifestParts
  extends ManifestSource,
    Pick<FileValidationParts, "confirmed" | "storage">,
    Pick<UploadChecksParts, "playedTracks">,
    Pick<SessionParts, "options" | "environment" | "emitter" | "debug" | "problem" | "conditions"> {
  readonly engine: RunningContent;
  readonly streams: OpenStreams;
  readonly ledger: OriginLedger;
  readonly hooks: readonly ContentHooks[];
  readonly estimator: BandwidthEstimator;
  /** The page's bandwidth estimate, with its default. */
  readonly bandwidth: () => Line | undefined;
}

export interface ContentHooks extends TransferHooks {
  /** The manifest's URL serves a different live stream. */
  onReplaced?(open: OpenManifest): void;
  /** A live stream has listed a requested segment. */
  onLivePlayed?(open: OpenManifest): void;
}

/** The swarms in which a growing content meets its peers. */
interface MeetingSwarms {
  readonly title: ContentId | undefined;
  readonly names: ReadonlyMap<ContentId, string>;
}

/** One manifest of a session: serves the requests for its files, and performs the engine's effects for its content. */
export class OpenManifest {
  readonly file: ManifestFile;
  readonly manifest: ManifestIndex;
  readonly engine: RunningContent;
  readonly adoption: Adoption;
  readonly origin: OriginDownloads;
  readonly statistics: ManifestStatistics;
  readonly requests = new PageRequests();
  /** Undefined where the listing never changes. */
  live: LiveListing | undefined;
  /** For a growing content: whether a peer of its meeting swarms is connected or being dialled. */
  onHasPeers: ((hasPeers: boolean) => void) | undefined;
  onAvailability:
    | ((segments: Extract<EngineEvent, { type: "availability" }>["segments"]) => void)
    | undefined;
  /** Its meeting swarms with their names, and which of them is the title's. */
  meeting: MeetingSwarms | undefined;
  readonly #parts: OpenManifestParts;
  readonly #lookup: Lookup;
  readonly #predictor: Predictor;
  readonly #track: PlayedTrack;
  readonly #responder: Responder;
  readonly #uploads: UploadChecks;
  /** Problems of a whole server are reported once, not for each of its files. */
  readonly #reportedProblems = new Set<string>();
  /** The player that requested a segment last, until it pauses buffering. */
  #buffering: { readonly playlist: string | undefined } | undefined;
  /** The last request for a live video segment, if the next one's will differ only in the listed URL. */
  #repeatable: { readonly resource: number; readonly init: PlainGet["init"] } | undefined;
  /** The files that are prefetched from their end. */
  readonly #fromEnd = new Set<number>();
  #isClosed = false;

  constructor(parts: OpenManifestParts) {
    const { environment, file, manifest, engine, estimator } = parts;
    const { now } = environment;
    const { input, requests } = this;
    this.#parts = parts;
    this.file = file;
    this.manifest = manifest;
    this.engine = engine;
    const statistics = new ManifestStatistics(manifest, parts.ledger, parts.hooks);
    this.statistics = statistics;
    statistics.onDelivered = parts.onDelivered;
    this.#predictor = parts.predictor ?? new SegmentPredictor(manifest.geometry);
    const uploads = new UploadChecks({ ...parts, input });
    this.#uploads = uploads;
    this.origin = new OriginDownloads({
      origin: parts.origin,
      manifest,
      requests,
      has: (piece) => engine.has(piece),
      beginningOf: (piece) => {
        const part = this.adoption.partOf(piece);
        return part?.offset === 0 ? part.bytes : undefined;
      },
      read: (piece) => engine.pieces.read(piece),
      requestAhead: (resource) =>
        this.#repeatable && { url: manifest.listedUrl(resource), init: this.#repeatable.init },
      input,
      bandwidth: estimator,
      statistics,
      now,
    });
    this.adoption = new Adoption({
      manifest,
      engine,
      statistics,
      find: (url) => manifest.find(url),
    });
    this.#track = new PlayedTrack(manifest.geometry);
    this.#responder = new Responder({
      ...parts,
      environment: { now, fetch: parts.fetch ?? environment.fetch },
      origin: this.origin,
      requests,
      adoption: this.adoption,
      validation: new FileValidation({ ...parts, uploads }),
      statistics,
      bandwidth: (playback) => estimator.origin ?? playback.line ?? parts.bandwidth(),
      onSegment: (segment, playlist) => {
        this.#buffering = { playlist };
        const playing = this.#track.requested(segment, now());
        if (playing) input({ type: "playing", content: manifest.content, playing });
        this.#predictor.requested(segment);
        this.prefetch();
      },
    });
    this.#lookup = new Lookup({ file, manifest, now });
  }

  /** False for the index of a split manifest. */
  get hasSwarm(): boolean {
    return this.manifest.size > 0 || this.manifest.parts.length === 0;
  }

  /** The server has found the origin's bandwidth saturated. */
  get isOriginFull(): boolean {
    return this.#parts.estimator.headroom.isOriginFull === true;
  }

  /** The player has loaded a segment without hashes. Its position still decides which peers the tracker lists. */
  playedUnlisted(path: string, bytes: number): void {
    const playing = this.#track.loaded(path, bytes, this.#parts.environment.now());
    if (playing) this.input({ type: "playing", content: this.manifest.content, playing });
  }

  start(): void {
    const { geometry, base } = this.manifest;
    const hasFileSwarms = this.#parts.options.fileSwarms && !geometry.isGrowing;
    if (this.hasSwarm) this.engine.start(hasFileSwarms ? webHost(base) : undefined);
  }

  get source(): ManifestSource {
    const { file, manifest, origin } = this.#parts;
    return { file, manifest, origin };
  }

  readonly input = (input: Input): void => {
    if (this.#isClosed) return;
    this.engine.input(input);
    if (input.type !== "content-grew") return;
    this.statistics.prune();
    this.prefetch();
  };

  /**
   * Serves a request from peers, the store or the origin; undefined for what the page has to fetch itself: it is not
   * listed, or no source delivered its first byte.
   */
  async fetch(request: PlainGet): Promise<Response | undefined> {
    const { now } = this.#parts.environment;
    const since = now();
    const index = await this.#lookup.find(request, this.live);
    // Playback continued while a live segment was looked up.
    const playback = request.playback && later(request.playback, now() - since);
    if (index === undefined) this.#parts.debug.toOrigin(request.url, "the manifest does not list it");
    else if (this.live) for (const hook of this.#parts.hooks) hook.onLivePlayed?.(this);
    return index === undefined ? undefined : this.respond(index, { ...request, playback });
  }

  /** As `fetch`, for a resource that is known. */
  async respond(index: number, request: PlainGet): Promise<Response | undefined> {
    // The page may have called `destroy` meanwhile.
    if (this.#isClosed || !this.manifest.geometry.hasResource(index)) return undefined;
    if (isSegment(request)) this.#uploads.played(index, request.range !== null);
    if (request.playback?.live && isVideoSegment(request.playback)) {
      const isRepeatable = predictsNextRequest(request, this.manifest.listedUrl(index));
      this.#repeatable = isRepeatable ? { resource: index, init: request.init } : undefined;
      if (!isRepeatable) this.prefetch();
    }
    return this.#responder.respond(index, request);
  }

  /** Counts and seeds a segment from the origin. Resolves when it is verified, with false if it is not listed. */
  async keep(segment: LoadedSegment): Promise<boolean> {
    const { url, bytes, offset = 0, isCounted, hashed } = segment;
    const resource = this.manifest.findMedia(url);
    if (resource === undefined) return false;
    this.#uploads.played(resource, segment.offset !== undefined);
    this.statistics.seeds(resource);
    if (bytes.byteLength === 0) {
      const isWhole = hashed?.sizeBytes === this.manifest.resource(resource).sizeBytes;
      if (isWhole && hashed.isStored) this.engine.keepSegment(resource);
      else if (isWhole && this.#parts.environment.canReadHttpCache?.(url))
        this.engine.keepSegment(resource, url);
      return true;
    }
    const range = segment.offset === undefined ? null : `bytes=${offset}-${offset + bytes.byteLength - 1}`;
    this.live?.served(resource, range);
    if (!isCounted) {
      this.statistics.bypassed(resource, { plainBytes: bytes.byteLength, wireBytes: bytes.byteLength });
    }
    await this.adoption.adoptPieces(resource, bytes, offset);
    return true;
  }

  /** The listed size of a resource in bytes; undefined when its URL is not listed. `isMedia`: see `ManifestIndex.findMedia`. */
  sizeOf(url: string, isMedia = false): number | undefined {
    const index = isMedia ? this.manifest.findMedia(url) : this.manifest.find(url);
    return index === undefined ? undefined : this.manifest.resource(index).sizeBytes;
  }

  /** Whether all pieces of a listed resource are cached. */
  has(url: string): boolean {
    const index = this.manifest.find(url);
    return index !== undefined && this.#countPieces(index) === this.manifest.geometry.piecesOf(index).count;
  }

  /** URLs of the listed resources that have at least one cached piece, normalized by `keyOf`. */
  cachedUrls(): string[] {
    const { first, end } = this.manifest.geometry.indices;
    const urls: string[] = [];
    for (let index = first; index < end; index++)
      if (this.#countPieces(index) > 0) urls.push(keyOf(this.manifest.listedUrl(index)));
    return urls;
  }

  /** False when a different manifest has been published. */
  async isCurrent(): Promise<boolean> {
    const loaded = await loadManifest(withCache(this.file, "no-cache")).catch(() => undefined);
    return loaded === undefined || loaded.content === this.manifest.publishedId;
  }

  /** Turns the engine's events about this content into the page's events and stats. */
  onEvent(event: Extract<EngineEvent, { readonly content: unknown }>): void {
    const { emitter, problem, ledger } = this.#parts;
    switch (event.type) {
      case "piece": {
        const arrived = this.statistics.pieceArrived(event);
        const path = this.manifest.nameOf(event.resource);
        if (event.source.from === "peer") this.origin.peerDelivered(event.resource);
        return arrived && emitter.emit("piece", { path, ...arrived });
      }
      case "check-file":
        return void this.#uploads.check(event.resource);
      case "has-peers":
        return this.onHasPeers?.(event.hasPeers);
      case "availability":
        return this.onAvailability?.(event.segments);
      case "corrupt-piece":
        return ledger.account.add("wastedBytes", this.manifest.geometry.locate(event.piece).length);
      case "stale-resource": {
        const { error, resource } = event;
        this.statistics.requested(resource, "not-listed");
        this.#responder.originChanged(resource, error);
        if (this.#parts.onStale) return this.#parts.onStale(resource);
        if (this.origin.isMismatchExpected(resource)) return;
        if (!this.#reportedProblems.has(error.message)) problem(error);
        this.#reportedProblems.add(error.message);
      }
    }
  }

  /** See `Rivulet.pausePrefetch`. */
  pausePrefetch(playlist: string | undefined): void {
    if (!this.#buffering || this.#buffering.playlist !== playlist || this.#isClosed) return;
    this.#buffering = undefined;
    this.prefetch();
  }

  /** See `Rivulet.prefetchFromEnd`. */
  prefetchFromEnd(url: string, isOn: boolean): void {
    const index = this.manifest.find(url);
    if (index === undefined || this.#isClosed) return;
    if (isOn) this.#fromEnd.add(index);
    else this.#fromEnd.delete(index);
    this.prefetch();
  }

  /** Fails the responses in flight. */
  stop(error: RivuletError): void {
    this.requests.failAll(error);
    this.#isClosed = true;
    this.origin.close();
  }

  /** As `stop`, while the session continues. */
  close(): void {
    this.stop(new RivuletError("aborted", `The manifest ${this.file.url} was removed.`));
    this.engine.close();
  }

  /** Prefetches from peers what a player or a download will need next, unless the page has a sharing limit. */
  prefetch(): void {
    const { content, geometry } = this.manifest;
    const fromEnd = [...this.#fromEnd].flatMap((index) => {
      const { first, count } = geometry.piecesOf(index);
      return Array.from({ length: count }, (_, at) => ({ first: first + count - 1 - at, count: 1 }));
    });
    const segments = this.#buffering ? this.#predictor.runs : [];
    for (const { first } of segments)
      if (geometry.has(first)) this.#uploads.allow(geometry.resourceOf(first));
    const runs = [...segments, ...fromEnd];
    const last = this.#buffering && this.#repeatable;
    this.engine.input({
      type: "prefetch",
      content,
      runs: this.#parts.conditions.sharingLimit === "none" ? runs : [],
      ahead: last && this.#predictor.after?.(last.resource, 1)[0],
      ...(fromEnd.length > 0 && { needsSlot: true }),
    });
  }

  /** How many pieces of a resource are cached. */
  #countPieces(index: number): number {
    const { first, count } = this.manifest.geometry.piecesOf(index);
    let available = 0;
    for (let piece = first; piece < first + count; piece++) if (this.engine.has(piece)) available++;
    return available;
  }
}

/** True if a playing player has added nothing to the listed URL. A signature or a header may differ for each segment. */
function predictsNextRequest(
  { url, range, init, playback, isStoreOnly }: PlainGet,
  listedUrl: string,
): boolean {
  const hasHeaders = range !== null || Object.keys(init?.headers ?? {}).length > 0;
  return url === listedUrl && !hasHeaders && !playback?.isPaused && !isStoreOnly;
}
