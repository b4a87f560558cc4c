import type { EngineEvent } from "../../engine/io.ts";
import { ANNOUNCE_TIMEOUT_MS } from "../../engine/options.ts";
import { watchPageEnd } from "../../platform/page-lifecycle.ts";
import { performInPage, trackerInputs } from "../../runtime/engine-runner.ts";
import type { RunningEngine } from "../../runtime/running-engine.ts";
import { BandwidthEstimator } from "../bandwidth/bandwidth-estimator.ts";
import { OriginCapacity } from "../bandwidth/origin-capacity.ts";
import { connectTimeoutMs, manifestTimeoutMs, minDiscoveryStepMs, superPeerTimeoutMs } from "../deadlines.ts";
import { isSegment, type PlainGet } from "../http.ts";
import { isVideoSegment, type Line, type LoadedSegment, type Playback } from "../playback.ts";
import { type Sharing, sharingOf } from "../policy/sharing.ts";
import { OpenStreams } from "../response.ts";
import { afterSetup, waitForSetup } from "../setup-wait.ts";
import { OriginLedger } from "../stats/ledger.ts";
import { type RivuletStats, statsOf } from "../stats/statistics.ts";
import { SignalingTimeoutWatch } from "../unreachable.ts";
import type { ConfirmedHead } from "../validation/confirmation.ts";
import { RecentRecords } from "../validation/recent-records.ts";
import { checksFiles } from "../validation/upload-checks.ts";
import { HeadroomWatch } from "./headroom-watch.ts";
import type { ManifestSources } from "./manifest-sources.ts";
import { Manifests, type ManifestsPorts } from "./manifests.ts";
import { OpenContents } from "./open-contents.ts";
import { OpenManifest } from "./open-manifest.ts";
import { type Hooks, type PluginSession, provided, type SegmentServer } from "./plugin.ts";
import type { PluginHost } from "./plugin-host.ts";
import type { SessionParts } from "./session-parts.ts";

/**
 * Above this rate, in bytes per second, pacing is left to the data channels: a receiver whose page is busy looks like a
 * slow uplink, and would be throttled needlessly.
 */
export const UNPACED_UPLINK = 3_000_000;

/** hls.js assumes at most 5 Mbit/s before it has measured the connection. */
const DEFAULT_BANDWIDTH: Line = { bytesPerSecond: 625_000, firstByteMs: 0 };

/** What a page's manifests share: the engine with its connections, the signaling server, the bandwidth estimate and stats. */
export class Session implements PluginSession {
  readonly parts: SessionParts;
  readonly hooks: readonly Hooks[];
  readonly engine: RunningEngine;
  readonly contents: OpenContents;
  readonly manifests: Manifests;
  readonly ledger: OriginLedger;
  readonly #plugins: PluginHost;
  readonly #estimator: BandwidthEstimator;
  readonly #headroom: HeadroomWatch;
  /** See `Line.isDirect`. */
  #isDirect = false;
  #isAtUploadRatio = false;
  readonly #stopWatching: () => void;
  #closing: Promise<void> | undefined;

  constructor(parts: SessionParts, plugins: PluginHost) {
    const { hooks } = plugins;
    this.hooks = hooks;
    this.#plugins = plugins;
    this.parts = parts;
    const { options, environment, discovery, unreachable } = parts;
    const { now } = environment;
    const { maxConnections, uploadSlots, uploadBytesPerSecond, maxUploadBytes, maxUploadRatio } = options;
    const mayStore = options.store === "indexeddb";
    this.ledger = new OriginLedger(parts.account, (cause) => provided(hooks, "reasons").judge(cause));

    const engineOptions = {
      maxConnections,
      targetConnections: Math.min(8, maxConnections),
      uploadSlots,
      uploadBytesPerSecond,
      maxUploadBytes,
      maxUploadRatio,
      uplinkFreeBytesPerSecond: UNPACED_UPLINK,
      announceTimeoutMs:
        options.superPeers.length > 0
          ? superPeerTimeoutMs(options)
          : Math.max(ANNOUNCE_TIMEOUT_MS, minDiscoveryStepMs(options)),
      guarded: options.authHeaders !== undefined,
      checksFiles: checksFiles(options),
      minConnectTimeoutMs: connectTimeoutMs(options),
      peersUnreachable: unreachable?.has("peers") ?? false,
    };
    const engine = parts.createEngine(
      { self: parts.peer, options: engineOptions },
      { perform: (effect) => perform(effect), onChunk: (bytes) => this.#estimator.peersSent(bytes) },
    );
    this.engine = engine;
    const history = environment.bandwidthHistory;
    const stored = mayStore ? history : undefined;
    const capacity = new OriginCapacity((speed) => {
      engine.input({ type: "origin-measured", speed });
      if (speed.trustedMs > 0) stored?.write(speed.bytesPerSecond);
    });
    this.#estimator = new BandwidthEstimator(now, capacity);
    this.#headroom = new HeadroomWatch(this.#estimator.headroom, parts);
    this.#estimator.onHeadroom = (isAnnounceDue) => this.#headroom.played(isAnnounceDue);
    hooks.push(this.#headroom);
    const streams = new OpenStreams();
    const shared = {
      ...parts,
      streams,
      confirmed: new RecentRecords<ConfirmedHead>(parts.storage, "confirmed files"),
      playedTracks: new RecentRecords<true>(parts.storage, "played tracks"),
      ledger: this.ledger,
      estimator: this.#estimator,
      bandwidth: () => this.bandwidth,
      hooks,
    };
    const contents: OpenContents = new OpenContents({
      engine,
      create: (source, content) => {
        const isFirst = contents.all.length === 0;
        const earlier = isFirst
          ? Math.max(history?.ofPage(source.manifest.base) ?? 0, stored?.read() ?? 0)
          : 0;
        if (earlier > 0) capacity.assume(earlier);
        const open = new OpenManifest({ ...shared, ...source, engine: content });
        if (source.manifest.mayChange) open.live = provided(hooks, "follow")(open);
        return open;
      },
      onChange: () => {
        for (const hook of hooks) hook.onContents?.(contents.all);
      },
    });
    this.contents = contents;
    this.manifests = this.#createManifests(parts);
    hooks.push({ onReplaced: (open) => this.manifests.renew(open) });
    const perform = performInPage({
      origin: {
        start: (effect) => contents.get(effect.content)?.origin.start(effect),
        cancel: (fetch) => {
          for (const { origin } of contents.all) origin.cancel(fetch);
        },
      },
      tracker: discovery,
      streams,
      onEvent: (event) => this.#onEvent(event),
    });

    this.#stopWatching = this.#watch();
    plugins.start(this);
  }

  privateManifests(sources: ManifestSources): Manifests {
    return this.#createManifests({ sources, storage: undefined });
  }

  get segments(): SegmentServer {
    return provided(this.hooks, "segments");
  }

  /** See `OpenManifest.fetch`. A manifest that may list the URL and is still loading gets as long as the first one did. */
  async fetch(request: PlainGet): Promise<Response | undefined> {
    const { playback } = request;
    if (!playback || !isSegment(request)) return this.#fetch(request);
    this.#headroom.played();
    const { isBandwidthLow } = this.parts.conditions;
    const response = await (isBandwidthLow ? this.#fetchStored(request, playback) : this.#fetch(request));
    if (isVideoSegment(playback)) this.#isDirect = isBandwidthLow && !response;
    return response;
  }

  /** Without bandwidth to spare, only the store is of use. Looking up a live segment would cost a request. */
  async #fetchStored(request: PlainGet, playback: Playback): Promise<Response | undefined> {
    if (playback.live) return undefined;
    return this.#fetch({ ...request, playback: afterSetup(playback, playback.dueInMs), isStoreOnly: true });
  }

  async #fetch(request: PlainGet): Promise<Response | undefined> {
    const { environment, debug } = this.parts;
    const { url, signal } = request;
    let { playback } = request;
    this.#played(isSegment(request) ? playback?.playlist : playback && url, url);
    // Hashes are worth no wait where no peer may send.
    if (playback && !this.parts.policy.connects) playback = afterSetup(playback, playback.dueInMs);
    const loading = this.manifests.need(url);
    if (loading) ({ playback } = await waitForSetup({ playback, signal }, loading, environment.now));
    if (playback && isSegment(request)) return this.segments.fetch({ ...request, playback });
    const open = this.manifests.listing(url, !!playback) ?? (playback && this.manifests.liveFor(url));
    if (!open) debug.toOrigin(url, "the manifest does not list it");
    return open?.fetch({ ...request, playback });
  }

  /** See `Rivulet.keep`. */
  async keep(segment: LoadedSegment): Promise<void> {
    const { playback, timing, bytes } = segment;
    this.#played(playback?.playlist, segment.url);
    if (timing && !segment.hashed) {
      this.#estimator.originLoaded(bytes.byteLength, timing, segment.ageMs);
      if (playback) this.#estimator.segmentEnded({ ...playback, lengthBytes: bytes.byteLength });
    }
    await this.segments.keep(segment);
    if (!segment.isCounted) await this.ledger.counted();
  }

  /** See `Rivulet.seedTrack`. */
  seedTrack(url: string, playback: Playback | undefined): Promise<void> {
    this.#played(playback?.playlist, url);
    return this.segments.seed(url, playback);
  }

  pausePrefetch(playlist: string | undefined): void {
    for (const open of this.contents.all) open.pausePrefetch(playlist);
  }

  /** The bandwidth estimate; a default while all bytes have come from the store. */
  get bandwidth(): Line | undefined {
    const { estimate } = this.#estimator;
    if (estimate && this.#isDirect) return { ...estimate, isDirect: true };
    return estimate ?? (this.parts.account.totals.storeBytes ? DEFAULT_BANDWIDTH : undefined);
  }

  /** Whether any peer is connected or being dialled; undefined while that is unknown. */
  get hasPeers(): boolean | undefined {
    return this.contents.all.some(({ hasSwarm }) => hasSwarm) && this.engine.hasPeers;
  }

  get sharing(): Sharing {
    return sharingOf(this.parts, this.#isAtUploadRatio);
  }

  get stats(): RivuletStats {
    const { peer, discovery, policy } = this.parts;
    const stats: RivuletStats = {
      ...statsOf(this.ledger.read()),
      peer,
      tracker: discovery.state,
      group: policy.group,
      peers: this.engine.peers(),
      resources: this.contents.all.flatMap(({ statistics }) => statistics.report()),
    };
    return Object.assign(stats, ...this.hooks.map((hook) => hook.stats?.()));
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.ledger.flush();
    this.#plugins.close();
    this.#stopWatching();
    this.manifests.close();
    this.contents.close();
    const closing = this.engine.close();
    this.parts.discovery.close();
    await closing;
  }

  #createManifests(own: Pick<ManifestsPorts, "sources" | "storage" | "emitter">): Manifests {
    const { options, environment, problem } = this.parts;
    return new Manifests({
      ...own,
      problem,
      now: environment.now,
      random: environment.random,
      open: (source) => this.contents.open(source),
      openParts: (ports) => provided(this.hooks, "openParts")(ports),
      drop: (open) => this.contents.drop(open),
      waitMs: manifestTimeoutMs(options),
    });
  }

  #played(video: string | undefined, url: string): void {
    if (video) for (const hook of this.hooks) hook.onVideo?.(video, url);
  }

  /** Listens to the signaling server, the sharing limit and the page. The function that it returns stops that. */
  #watch(): () => void {
    const { emitter, problem, offer, discovery, trackerGraceMs } = this.parts;
    const { input, connections } = this.engine;
    const timeoutWatch = new SignalingTimeoutWatch(this.parts.unreachable);
    discovery.listen(
      trackerInputs({
        input,
        connections,
        onState: (state) => {
          timeoutWatch.onState(state);
          if (state === "down") offer.expectNone();
          emitter.emit("tracker", { state });
        },
        onRefused: problem,
        timeoutMs: trackerGraceMs,
      }),
    );
    const unwatchLimit = this.parts.conditions.onChange(() => {
      for (const open of this.contents.all) open.prefetch();
    });
    const unwatchPage = watchPageEnd({
      onEnd: () => connections.leave(),
      onHidden: () => void this.engine.flush(),
    });
    return () => {
      timeoutWatch.close();
      unwatchLimit();
      unwatchPage();
    };
  }

  /** Turns the engine's events into the page's events and stats. */
  #onEvent(event: EngineEvent): void {
    const { emitter, unreachable } = this.parts;
    for (const hook of this.hooks) hook.onEvent?.(event);
    this.#estimator.onEvent(event);
    if ("content" in event) return this.contents.get(event.content)?.onEvent(event);
    switch (event.type) {
      case "uploaded":
        return this.parts.account.add("uploadedBytes", event.bytes);
      case "upload-ratio":
        this.#isAtUploadRatio = event.isReached;
        return;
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
