import type { EngineEvent } from "../engine/io.ts";
import { ENGINE_DEFAULTS } from "../engine/options.ts";
import { isPageEnding, watchPageEnd } from "../platform/page-lifecycle.ts";
import { abortable, within } from "../platform/timers.ts";
import type { SearchHit } from "../protocol/network-frame.ts";
import { performInPage, trackerInputs } from "../runtime/engine-runner.ts";
import type { RunningEngine } from "../runtime/running-engine.ts";
import type { Counts } from "./account.ts";
import { BandwidthEstimator } from "./bandwidth/bandwidth-estimator.ts";
import { OriginCapacity } from "./bandwidth/origin-capacity.ts";
import {
  connectTimeoutMs,
  later,
  manifestTimeoutMs,
  minDiscoveryStepMs,
  setupWaitMs,
  superPeerTimeoutMs,
} from "./deadlines.ts";
import { enforceLimits } from "./enforce-limits.ts";
import { isSegment, type PlainGet } from "./http.ts";
import { Manifests } from "./manifests.ts";
import { OpenContents } from "./open-contents.ts";
import { OpenManifest } from "./open-manifest.ts";
import type { SearchOptions } from "./options.ts";
import type { Line, LoadedSegment } from "./playback.ts";
import { titleOf } from "./plugins/admission/titles.ts";
import { FollowedChain } from "./plugins/chain/index.ts";
import { startPrefetcher } from "./plugins/prefetch/index.ts";
import type { Prefetcher } from "./plugins/prefetch/prefetcher.ts";
import { ManifestsSource } from "./plugins/prefetch/source.ts";
import { Streams } from "./plugins/streams/streams.ts";
import type { Cause } from "./reasons/cause.ts";
import { Situation } from "./reasons/fallback-classifier.ts";
import { OriginLedger } from "./reasons/ledger.ts";
import { OpenStreams } from "./responses/response.ts";
import type { SessionParts } from "./session-parts.ts";
import { maySeed, type Sharing, sharingOf } from "./sharing.ts";
import { type RivuletStats, statsOf } from "./statistics.ts";
import { reportedTitle } from "./streams/reported-title.ts";
import { SignalingTimeoutWatch } from "./unreachable.ts";

/**
 * Above this rate, in bytes per second, pacing is left to the data channels: a receiver whose page is busy looks like a
 * slow uplink, and would be throttled needlessly.
 */
export const UNPACED_UPLINK = 3_000_000;

/** hls.js assumes at most 5 Mbit/s before it has measured the connection. */
const DEFAULT_BANDWIDTH: Line = { bytesPerSecond: 625_000, firstByteMs: 0 };

/** What a page's manifests share: the engine with its connections, the signaling server, the bandwidth estimate and stats. */
export class Session {
  readonly manifests: Manifests;
  readonly streams: Streams;
  readonly prefetcher: Prefetcher;
  readonly #parts: SessionParts;
  readonly #situation: Situation;
  readonly #ledger: OriginLedger;
  readonly #estimator: BandwidthEstimator;
  readonly #engine: RunningEngine;
  readonly #contents: OpenContents;
  readonly #chain: FollowedChain;
  readonly #stopWatching: () => void;
  #closing: Promise<void> | undefined;

  constructor(parts: SessionParts) {
    this.#parts = parts;
    const { options, environment, signaling, unreachable } = parts;
    const { now, random } = environment;
    const { maxConnections, uploadSlots, uploadBytesPerSecond, maxUploadBytes } = options;
    const mayStore = options.store === "indexeddb";
    this.#situation = new Situation({
      now,
      unreachable,
      restriction: () =>
        parts.conditions.sharingLimit === "no-peers" ? "visitor-policy" : parts.policy.reason,
      isUnpaired: () => parts.nat.limitsPairing && parts.policy.audience.size > 1,
    });
    this.#ledger = new OriginLedger(parts.account, (cause) => this.#situation.judge(cause));

    const engineOptions = {
      maxConnections,
      targetConnections: Math.min(8, maxConnections),
      uploadSlots,
      uploadBytesPerSecond,
      maxUploadBytes,
      uplinkFreeBytesPerSecond: UNPACED_UPLINK,
      announceTimeoutMs:
        options.superPeers.length > 0
          ? superPeerTimeoutMs(options)
          : Math.max(ENGINE_DEFAULTS.announceTimeoutMs, minDiscoveryStepMs(options)),
      guarded: parts.guard !== undefined,
      minConnectTimeoutMs: connectTimeoutMs(options),
      peersUnreachable: unreachable?.has("peers") ?? false,
    };
    const engine = parts.createEngine(
      { self: parts.peer, options: engineOptions },
      { perform: (effect) => perform(effect), onChunk: (bytes) => this.#estimator.peersSent(bytes) },
    );
    this.#engine = engine;
    const history = environment.bandwidthHistory;
    const stored = mayStore ? history : undefined;
    const capacity = new OriginCapacity((speed) => {
      engine.input({ type: "origin-measured", speed });
      if (speed.trustedMs > 0) stored?.write(speed.bytesPerSecond);
    });
    this.#estimator = new BandwidthEstimator(now, capacity);
    const streams = new OpenStreams(engine.unsaved, () => engine.isBusy);
    const shared = {
      ...parts,
      streams,
      ledger: this.#ledger,
      estimator: this.#estimator,
      bandwidth: () => this.bandwidth,
      onPlayed: (open: OpenManifest) => this.#chain.played(open),
      onReplaced: (open: OpenManifest) => {
        this.manifests.renew(open);
        this.streams.renew(open);
      },
    };
    this.#chain = new FollowedChain(parts, this);
    const contents: OpenContents = new OpenContents({
      engine,
      create: (source, content) => {
        const isFirst = contents.all.length === 0;
        const earlier = isFirst
          ? Math.max(history?.ofPage(source.manifest.base) ?? 0, stored?.read() ?? 0)
          : 0;
        if (earlier > 0) capacity.assume(earlier);
        return new OpenManifest({
          ...shared,
          ...source,
          prefetcher: this.prefetcher,
          engine: content,
        });
      },
      onChange: () => this.#chain.choose(contents.all),
    });
    this.#contents = contents;
    this.manifests = new Manifests({
      ...parts,
      open: (source) => contents.open(source),
      waitMs: manifestTimeoutMs(options),
      drop: (open) => contents.drop(open),
      now,
      random,
      recent: mayStore ? environment.recentParts : undefined,
    });
    this.streams = new Streams({
      ...parts,
      contents,
      manifests: this.manifests,
      ledger: this.#ledger,
      // A dry run, and a page below `minViewers`, must find their swarms to learn of others.
      mayDownload: () => parts.conditions.sharingLimit !== "no-peers" && parts.policy.announces,
      mayUpload: () => maySeed(parts),
      peerCount: () => engine.peers().length,
    });
    this.prefetcher = startPrefetcher(parts, new ManifestsSource(this.manifests, engine));
    const perform = performInPage({
      origin: {
        start: (effect) => contents.get(effect.content)?.origin.start(effect),
        cancel: (fetch) => {
          for (const { origin } of contents.all) origin.cancel(fetch);
        },
      },
      tracker: this.#situation.watchAnnounces(signaling.tracker),
      streams,
      onEvent: (event) => this.#onEvent(event),
    });

    parts.guard?.attach({
      input: engine.input,
      peers: () => engine.peers(),
      titleOf: (swarm) => titleOf(swarm, contents.all, parts),
    });
    void parts.network.then((network) => this.#closing ?? network?.attach(this, engine, signaling));
    this.#stopWatching = this.#watch();
    parts.reporter.start((isEnd) => {
      parts.dials.settle(isEnd);
      this.#totals();
    });
  }

  /** See `OpenManifest.fetch`. A manifest that may list the URL and is still loading gets as long as the first one did. */
  async fetch(request: PlainGet): Promise<Response | undefined> {
    const { environment, debug } = this.#parts;
    const { url, signal } = request;
    let { playback } = request;
    this.#played(isSegment(request) ? playback?.playlist : playback && url);
    // Hashes are worth no wait where no peer may send.
    if (playback && !this.#parts.policy.connects) playback = { ...playback, dueInMs: 0 };
    const loading = this.manifests.need(url);
    if (loading) {
      const since = environment.now();
      const waiting = abortable(loading, signal);
      await (playback ? within(setupWaitMs(playback), waiting) : waiting);
      playback &&= later(playback, environment.now() - since);
    }
    if (playback && isSegment(request)) return this.streams.fetch({ ...request, playback });
    const open = this.manifests.listing(url, !!playback) ?? (playback && this.manifests.liveFor(url));
    if (!open) debug.toOrigin(url, "the manifest does not list it");
    return open?.fetch({ ...request, playback });
  }

  /** See `Rivulet.keep`. */
  async keep(segment: LoadedSegment): Promise<void> {
    this.#played(segment.playback?.playlist);
    if (segment.timing) this.#estimator.originLoaded(segment.bytes.byteLength, segment.timing);
    await this.streams.keep(segment);
    if (!segment.isCounted) await this.#ledger.counted();
  }

  bypassed(bytes: number, cause: Cause): void {
    this.#ledger.addUnlisted(bytes, cause);
  }

  pausePrefetch(playlist: string | undefined): void {
    for (const open of this.#contents.all) open.pausePrefetch(playlist);
  }

  /** The bandwidth estimate; a default while all bytes have come from the store. */
  get bandwidth(): Line | undefined {
    return (
      this.#estimator.estimate ?? (this.#parts.account.totals.storeBytes ? DEFAULT_BANDWIDTH : undefined)
    );
  }

  /** Whether any peer is connected or being dialled; undefined while that is unknown. */
  get hasPeers(): boolean | undefined {
    return this.#contents.all.some(({ hasSwarm }) => hasSwarm) && this.#engine.hasPeers;
  }

  get sharing(): Sharing {
    return sharingOf(this.#parts);
  }

  /** True for the moment in which reading `stats` would fix the reason of some bytes by a guess. */
  get isJudging(): boolean {
    return this.#ledger.wouldGuess;
  }

  #totals(): Counts {
    // This may be the last beacon or report.
    if (isPageEnding()) this.#ledger.flush();
    return this.#ledger.read();
  }

  get stats(): RivuletStats {
    const { peer, signaling } = this.#parts;
    const report = {
      ...statsOf(this.#totals()),
      peer,
      tracker: signaling.state,
      peers: this.#engine.peers(),
      resources: this.#contents.all.flatMap(({ statistics }) => statistics.report()),
    };
    const { kind: nat } = this.#parts.nat;
    return { ...report, group: this.#parts.policy.group, ...(nat && { nat }), ...this.prefetcher.stats };
  }

  async search(words: string, options?: SearchOptions): Promise<SearchHit[]> {
    const { search } = await this.#parts.extension("network");
    return search({ network: this.#parts.network, manifests: this.manifests }, words, options);
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    this.#ledger.flush();
    this.#parts.reporter.close();
    this.#stopWatching();
    this.prefetcher.close();
    this.streams.close();
    this.manifests.close();
    this.#contents.close();
    const closing = this.#engine.close();
    this.#chain.close();
    this.#parts.signaling.tracker.close();
    await closing;
  }

  /** `video`: the URL of a playlist, or of a media element's file. */
  #played(video: string | undefined): void {
    if (video) this.#parts.reporter.played(video, () => reportedTitle(video, this.#parts));
  }

  /** Listens to the signaling server, the page and the visitor's conditions. The function that it returns stops that. */
  #watch(): () => void {
    const { emitter, problem, offer, signaling, trackerGraceMs, unreachable } = this.#parts;
    const { input, connections, unsaved } = this.#engine;
    const timeoutWatch = new SignalingTimeoutWatch(unreachable);
    signaling.listen(
      this.#situation.watchResponses(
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
      ),
    );
    const unwatchPage = watchPageEnd({
      onEnd: () => connections.leave(),
      onHidden: () => void unsaved.flush(),
    });
    const unwatchLimits = enforceLimits(this.#parts, this.#engine);
    return () => {
      timeoutWatch.close();
      unwatchLimits();
      unwatchPage();
    };
  }

  /** Turns the engine's events into the page's events and stats. */
  #onEvent(event: EngineEvent): void {
    const { emitter, unreachable } = this.#parts;
    if ("content" in event) return this.#contents.get(event.content)?.onEvent(event);
    this.#situation.onEvent(event);
    this.#chain.onEvent(event);
    switch (event.type) {
      case "uploaded":
        return this.#parts.account.add("uploadedBytes", event.bytes);
      case "peers-unreachable":
        return unreachable?.set("peers", true);
      case "peer-connected":
        unreachable?.set("peers", false);
        this.#parts.nat.connected();
        this.#parts.dials.connected(event.peer);
        return emitter.emit("peer-connected", { peer: event.peer });
      case "peer-banned":
      case "peer-disconnected":
        return emitter.emit(event.type, { peer: event.peer, reason: event.reason });
    }
  }
}
