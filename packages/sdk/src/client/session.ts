import type { Emitter } from "../base/emitter.ts";
import { RivuletError } from "../base/errors.ts";
import type { PeerId } from "../base/ids.ts";
import type { EngineEvent, Input } from "../engine/io.ts";
import type { Conditions, SharingLimit } from "../platform/conditions.ts";
import type { Origin } from "../platform/origin/port.ts";
import { watchPageEnd } from "../platform/page-lifecycle.ts";
import type { PausableTracker } from "../platform/tracker/pausable.ts";
import { keyOf, parseUrl } from "../platform/urls.ts";
import type { SearchHit } from "../protocol/network-frame.ts";
import { performInPage, trackerInputs } from "../runtime/engine-runner.ts";
import type { CreateEngine, RunningEngine } from "../runtime/running-engine.ts";
import { BandwidthEstimator } from "./bandwidth/bandwidth-estimator.ts";
import { OriginCapacity } from "./bandwidth/origin-capacity.ts";
import { connectTimeoutMs, later, superPeerTimeoutMs } from "./deadlines.ts";
import type { DebugLog } from "./debug/debug-log.ts";
import { TransferLog } from "./debug/transfer-log.ts";
import type { Environment } from "./environment.ts";
import type { RivuletEvents } from "./events.ts";
import type { ChainRunner } from "./extensions/chain/index.ts";
import type { LoadExtension } from "./extensions/index.ts";
import type { PageNetwork } from "./extensions/overlay/index.ts";
import type { PlainGet } from "./http.ts";
import { Lookup } from "./manifest/lookup.ts";
import type { ManifestIndex } from "./manifest/manifest-index.ts";
import { loadManifest, type ManifestFile } from "./manifest/manifest-loader.ts";
import type { CheckedOptions, SearchOptions } from "./options.ts";
import type { Line } from "./playback.ts";
import { SegmentPredictor } from "./prefetch.ts";
import { Adoption } from "./responses/adoption.ts";
import { OriginDownloads } from "./responses/origin-downloads.ts";
import { PageRequests } from "./responses/page-request.ts";
import { Responder } from "./responses/responder.ts";
import { OpenStreams } from "./responses/response.ts";
import { type Sharing, sharingOf } from "./sharing.ts";
import { type RivuletStats, Statistics } from "./statistics.ts";
import { SignalingTimeoutWatch, type Unreachable } from "./unreachable.ts";

/** What a session is made of, once its manifest is loaded; see `startSession`. */
export interface SessionParts {
  readonly options: CheckedOptions;
  readonly environment: Environment;
  readonly emitter: Emitter<RivuletEvents>;
  readonly debug: DebugLog;
  /** Reports a non-fatal error on the console and as an event. */
  readonly problem: (error: RivuletError) => void;
  /** Called when the manifest's URL serves a different live stream. */
  readonly onReplaced: (session: Session) => void;
  /** The stats of the session that this one replaces. */
  readonly statistics?: Statistics | undefined;
  readonly extension: LoadExtension;
  readonly conditions: Conditions;
  readonly origin: Origin;
  readonly file: ManifestFile;
  readonly manifest: ManifestIndex;
  readonly createEngine: CreateEngine;
  readonly peer: PeerId;
  readonly signaling: PausableTracker;
  /** Undefined without super peers. */
  readonly network: Promise<PageNetwork | undefined>;
  /** Undefined where nothing may be kept for the next page. */
  readonly unreachable: Unreachable | undefined;
  /** How long to expect peers from a signaling server that is not connected yet, ms. 0: expect none. */
  readonly trackerGraceMs: number;
}

/**
 * Above this rate, in bytes per second, pacing is left to the data channels: a receiver whose page is busy looks like a
 * slow uplink, and would be throttled needlessly.
 */
const UNPACED_UPLINK = 3_000_000;

/** hls.js assumes at most 5 Mbit/s before it has measured the connection. */
const DEFAULT_BANDWIDTH: Line = { bytesPerSecond: 625_000, firstByteMs: 0 };

/** Everything that runs for one manifest in a page: the engine, and what performs its effects. */
export class Session {
  readonly manifest: ManifestIndex;
  readonly adoption: Adoption;
  readonly #parts: SessionParts;
  readonly #statistics: Statistics;
  readonly #log: TransferLog;
  readonly #lookup: Lookup;
  readonly #streams: OpenStreams;
  readonly #predictor: SegmentPredictor;
  readonly #estimator: BandwidthEstimator;
  readonly #origin: OriginDownloads;
  readonly #engine: RunningEngine;
  /** Problems of a whole server are reported once, not for each of its files. */
  readonly #reportedProblems = new Set<string>();
  readonly #stopWatching: () => void;
  readonly #requests = new PageRequests();
  readonly #responder: Responder;
  #chain: ChainRunner | undefined;
  #isClosed = false;

  constructor(parts: SessionParts) {
    this.#parts = parts;
    const { options, environment, file, manifest, signaling, unreachable } = parts;
    const { now } = environment;
    const { maxConnections, uploadSlots, uploadBytesPerSecond } = options;
    this.#statistics = new Statistics(parts.statistics);
    const maxUploadBytes = Math.max(0, options.maxUploadBytes - this.#statistics.uploadedBytes);
    this.manifest = manifest;
    const log = new TransferLog(parts.debug, manifest);
    this.#log = log;

    const engineOptions = {
      maxConnections,
      targetConnections: Math.min(8, maxConnections),
      uploadSlots,
      uploadBytesPerSecond,
      maxUploadBytes,
      uplinkFreeBytesPerSecond: UNPACED_UPLINK,
      ...(options.superPeers.length > 0 && { announceTimeoutMs: superPeerTimeoutMs(options) }),
      minConnectTimeoutMs: connectTimeoutMs(options),
      peersUnreachable: unreachable?.has("peers") ?? false,
    };
    const engine = parts.createEngine(
      { self: parts.peer, options: engineOptions },
      { perform: (effect) => perform(effect), onChunk: (bytes) => this.#estimator.peersSent(bytes) },
    );
    const input = (one: Input) => {
      engine.input(one);
      if (one.type !== "content-grew") return;
      this.#statistics.prune(manifest);
      this.#prefetch();
    };
    this.#engine = engine;
    this.#predictor = new SegmentPredictor(manifest.geometry);
    const history = environment.bandwidthHistory;
    const stored = options.store === "indexeddb" ? history : undefined;
    const earlier = Math.max(history?.ofPage(manifest.base) ?? 0, stored?.read() ?? 0);
    const capacity = new OriginCapacity((speed) => {
      input({ type: "origin-measured", speed });
      if (speed.trustedMs > 0) stored?.write(speed.bytesPerSecond);
    });
    this.#estimator = new BandwidthEstimator(now, capacity);
    const requests = this.#requests;
    this.#origin = new OriginDownloads({
      origin: parts.origin,
      manifest,
      requests,
      has: (piece) => engine.has(piece),
      input,
      bandwidth: this.#estimator,
      now,
      log,
    });
    this.#streams = new OpenStreams(engine.unsaved, () => engine.isBusy);
    const perform = performInPage({
      origin: this.#origin,
      tracker: signaling.tracker,
      streams: this.#streams,
      onEvent: (event) => this.#onEvent(event),
    });

    this.adoption = new Adoption({
      manifest,
      engine,
      statistics: this.#statistics,
      log,
      find: (url) => this.#find(url),
    });
    this.#responder = new Responder({
      ...parts,
      engine,
      origin: this.#origin,
      requests,
      streams: this.#streams,
      adoption: this.adoption,
      statistics: this.#statistics,
      log,
      bandwidth: (playback) => this.#estimator.estimate ?? playback.line ?? this.bandwidth,
      onSegment: (segment) => {
        this.#predictor.requested(segment);
        this.#prefetch();
      },
    });
    this.#lookup = new Lookup({
      file,
      manifest,
      input,
      now,
      random: environment.random,
      problem: parts.problem,
      onReplaced: () => parts.onReplaced(this),
    });

    void parts.network.then((network) => this.#isClosed || network?.attach(this, this.#engine, signaling));
    this.#stopWatching = this.#watch();
    engine.start();
    if (earlier > 0) capacity.assume(earlier);
    const { live } = this.#lookup;
    if (live && manifest.live?.chain)
      parts.extension("chain").then(({ ChainRunner }) => {
        if (this.#isClosed) return;
        this.#chain = new ChainRunner(parts, this, input);
        live.chain = this.#chain;
      }, parts.problem);
  }

  /**
   * Serves a request from peers, the store or the origin; undefined for what the page has to fetch itself: it is not
   * listed, or no source delivered its first byte.
   */
  async fetch(request: PlainGet): Promise<Response | undefined> {
    const { now } = this.#parts.environment;
    const since = now();
    const index = await this.#lookup.find(request);
    // Playback continued while a live segment was looked up.
    const playback = request.playback && later(request.playback, now() - since);
    if (index === undefined) this.#parts.debug.toOrigin(request.url, "the manifest does not list it");
    // The page may have called `destroy` meanwhile.
    return index === undefined || this.#isClosed
      ? undefined
      : this.#responder.respond(index, { ...request, playback });
  }

  /** Prefetches from peers the segments that a player will request next, unless the visitor has to save data or battery. */
  #prefetch(): void {
    const runs = this.#parts.conditions.sharingLimit === "none" ? this.#predictor.runs : [];
    this.#engine.input({ type: "prefetch", content: this.manifest.content, runs });
  }

  /** The listed size of a resource in bytes; undefined when its URL is not listed. */
  sizeOf(url: string): number | undefined {
    const index = this.#find(url);
    return index === undefined ? undefined : this.manifest.resource(index).sizeBytes;
  }

  /** Whether all pieces of a listed resource are cached. */
  has(url: string): boolean {
    const index = this.#find(url);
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

  /** How many pieces of a resource are cached. */
  #countPieces(index: number): number {
    const { first, count } = this.manifest.geometry.piecesOf(index);
    let available = 0;
    for (let piece = first; piece < first + count; piece++) if (this.#engine.has(piece)) available++;
    return available;
  }

  /** The resource that a URL names; it may be relative to the page's. */
  #find(url: string): number | undefined {
    const { href } = parseUrl(url, this.#parts.environment.pageUrl) ?? {};
    return href === undefined ? undefined : this.manifest.find(href);
  }

  /** The bandwidth estimate; a default while all bytes have come from the store. */
  get bandwidth(): Line | undefined {
    return this.#estimator.estimate ?? (this.#statistics.storeBytes > 0 ? DEFAULT_BANDWIDTH : undefined);
  }

  /** Whether any peer is connected or being dialled; undefined while that is unknown. */
  get hasPeers(): boolean | undefined {
    return this.#engine.hasPeers;
  }

  get sharing(): Sharing {
    return sharingOf(this.#parts, this.#statistics.uploadedBytes);
  }

  get stats(): RivuletStats {
    const { peer, signaling } = this.#parts;
    return this.#statistics.report({
      peer,
      tracker: signaling.state,
      peers: this.#engine.peers(),
      manifest: this.manifest,
    });
  }

  async search(words: string, options?: SearchOptions): Promise<SearchHit[]> {
    const { search } = await this.#parts.extension("network");
    return search({ ...this.#parts, engine: this.#engine }, words, options);
  }

  /** False when a different manifest has been published. */
  async isCurrent(): Promise<boolean> {
    const { file } = this.#parts;
    const revalidate: ManifestFile["fetch"] = (url, init) => file.fetch(url, { ...init, cache: "no-cache" });
    const loaded = await loadManifest({ ...file, fetch: revalidate }).catch(() => undefined);
    return loaded === undefined || loaded.content === this.manifest.content;
  }

  get statistics(): Statistics {
    return this.#statistics;
  }

  /** Another session has taken over, with what is left of `maxUploadBytes`. */
  retire(): void {
    this.#engine.input({ type: "upload-allowed", allowed: false });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#stopWatching();
    this.#log.close();
    this.#requests.failAll(new RivuletError("destroyed", "Rivulet was destroyed."));
    const closing = this.#engine.close();
    this.#chain?.close();
    this.#parts.signaling.tracker.close();
    this.#origin.close();
    await closing;
  }

  /** Listens to the signaling server, the page and the visitor's conditions. The function that it returns stops that. */
  #watch(): () => void {
    const { conditions, emitter, problem, signaling, trackerGraceMs, unreachable } = this.#parts;
    const { input, connections, unsaved } = this.#engine;
    const timeoutWatch = new SignalingTimeoutWatch(unreachable);
    signaling.listen(
      trackerInputs({
        input,
        connections,
        onState: (state) => {
          timeoutWatch.onState(state);
          emitter.emit("tracker", { state });
        },
        onRefused: problem,
        timeoutMs: trackerGraceMs,
      }),
    );
    const unwatchPage = watchPageEnd({
      onEnd: () => connections.leave(),
      onHidden: () => void unsaved.flush(),
    });
    this.#limitSharing(conditions.sharingLimit);
    const unwatchConditions = conditions.onChange((sharingLimit) => this.#limitSharing(sharingLimit));
    return () => {
      timeoutWatch.close();
      unwatchConditions();
      unwatchPage();
    };
  }

  /** Applies the limit that follows from the visitor's conditions, such as data-saver mode. */
  #limitSharing(sharingLimit: SharingLimit): void {
    const { options, signaling } = this.#parts;
    this.#engine.input({ type: "upload-allowed", allowed: sharingLimit === "none" && options.upload });
    const mayHavePeers = sharingLimit !== "no-peers";
    // The tracker first, or the engine would request new peers from it when its own are gone.
    signaling.allow(mayHavePeers);
    this.#engine.connections.allow(mayHavePeers);
  }

  /** Turns the engine's events into the page's events and stats. */
  #onEvent(event: EngineEvent): void {
    const { emitter, problem, unreachable } = this.#parts;
    this.#chain?.onEvent(event);
    switch (event.type) {
      case "piece": {
        const { path } = this.manifest.resource(event.resource);
        return emitter.emit("piece", { path, bytes: event.bytes, source: event.source });
      }
      case "corrupt-piece":
        return this.#statistics.wasted(this.manifest.geometry.locate(event.piece).length);
      case "uploaded":
        return this.#statistics.uploaded(event.bytes);
      case "stale-resource": {
        const { error, resource } = event;
        this.#responder.originChanged(resource, error);
        if (this.#origin.isMismatchExpected(resource)) return;
        if (!this.#reportedProblems.has(error.message)) problem(error);
        this.#reportedProblems.add(error.message);
        return;
      }
      case "peers-unreachable":
        return unreachable?.set("peers", true);
      case "peer-connected":
        unreachable?.set("peers", false);
        return emitter.emit("peer-connected", { peer: event.peer });
      case "peer-banned":
      case "peer-disconnected":
        return emitter.emit(event.type, { peer: event.peer, reason: event.reason });
    }
  }
}
