import { minute, second } from "#sdk/base/time.ts";
import { engineBufferMs, engineLoadMs, LAZY_START_MS, later } from "#sdk/client/deadlines.ts";
import { PlayedTrack } from "#sdk/client/media/playing.ts";
import { SegmentHistory } from "#sdk/client/media/segment-history.ts";
import { type Predictor, SegmentPredictor } from "#sdk/client/media/segment-predictor.ts";
import type { Playback } from "#sdk/client/playback.ts";
import { setupWaitMs } from "#sdk/client/setup-wait.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import { segmentLateMs } from "#sdk/engine/transfer/segment-deadline.ts";
import { bufferTarget } from "#sdk/video/players/segment-source.ts";
import type { EventQueue } from "../event-queue.ts";
import type { SimHost } from "../sim-host.ts";
import { type Playlist, type SegmentName, segmentBytes } from "./playlist.ts";

export interface PlayerOptions {
  /** It requests nothing while this much is buffered. */
  readonly maxBufferMs: number;
  /** It buffers beyond that while it has less than this. */
  readonly maxBufferBytes?: number;
  /** The highest rendition that its screen needs. */
  readonly maxRendition: number;
  /** False if it does not upload. */
  readonly shares: boolean;
  /** By default only a viewer who uploads does, as a metered connection turns off both. */
  readonly prefetches?: boolean | undefined;
  /** Loads the engine's scripts, once the player is ahead. Null: a page without Rivulet. By default the engine runs already. */
  readonly loadEngine?: ((then: () => void) => void) | null;
  /** The size of the audience, as the signaling server tells a waiting page. */
  readonly viewers?: () => number;
  /** When the page was opened, if its scripts took time. */
  readonly joinedAt?: number;
  /** The engine loads only after `wake`. */
  readonly waitsForPeer?: boolean;
  /** It has been playing since before the simulation began. */
  readonly resumes?: { readonly rendition: number; readonly bufferMs: number } | undefined;
  readonly onRequest?: (segment: SegmentName) => void;
  readonly onLoaded?: (segment: SegmentName) => void;
}

const DEFAULTS: PlayerOptions = {
  maxBufferMs: Number.POSITIVE_INFINITY,
  maxRendition: Number.POSITIVE_INFINITY,
  shares: true,
};

/** The share of the bandwidth estimate that a rendition may need: to switch up to it, and to stay. As in hls.js. */
export const UP_SHARE = 0.7;
const STAY_SHARE = 0.95;
const ABANDON_CHECK_MS = 250;
/** Playback starts with this much media. */
const START_BUFFER_MS = 1 * second;
/** hls.js's `maxMaxBufferLength`. */
const LONGEST_BUFFER_MS = 10 * minute;

/** How much a player buffers of a rendition with this rate. */
export function bufferTargetMs(
  { maxBufferMs, maxBufferBytes = 0 }: Pick<PlayerOptions, "maxBufferMs" | "maxBufferBytes">,
  bytesPerSecond: number,
): number {
  return Math.max(maxBufferMs, Math.min(LONGEST_BUFFER_MS, (maxBufferBytes * second) / bytesPerSecond));
}

/** What a player has done so far. */
export interface PlayerTotals {
  loadedBytes: number;
  loadedSegments: number;
  /** Of segments loaded without hashes: those came too late, or the viewer had no bandwidth to spare. */
  unlistedBytes: number;
  /** The duration of the segments that it loaded. */
  loadedMs: number;
  /** The same in the best rendition that its screen needs. */
  topMs: number;
  stalls: number;
  stalledMs: number;
}

/**
 * A model of hls.js on the client's real deadlines, prefetch and bandwidth estimate. It requests one segment after the
 * other, starts with the lowest rendition, and stalls when its buffer is empty.
 */
export class SimPlayer {
  readonly host: SimHost;
  /** The segment that is loaded next. */
  next: number;
  /** That segment has its hashes. */
  isListed = false;
  /** From joining to the first frame. */
  startMs: number | undefined;
  readonly #queue: EventQueue;
  readonly #playlist: Playlist;
  readonly #options: PlayerOptions;
  readonly #history: SegmentHistory;
  readonly #predictor: Predictor;
  readonly #track: PlayedTrack;
  readonly #totals: PlayerTotals = {
    loadedBytes: 0,
    loadedSegments: 0,
    unlistedBytes: 0,
    loadedMs: 0,
    topMs: 0,
    stalls: 0,
    stalledMs: 0,
  };
  readonly #joinedAt: number;
  readonly #joinedEnd: number;
  /** The rendition of each segment that it has loaded. */
  readonly renditions: number[] = [];
  #rendition = 0;
  /** The resource of the last segment that had its hashes. */
  #requested: number | undefined;
  #engine: "absent" | "loading" | "running" = "absent";
  #hasPeer: boolean;
  #mayLoadEngine = false;
  /** The buffer from which the engine loads, and what waits for it. */
  #engineLoadMs = 0;
  readonly #waiting: (() => void)[] = [];
  #isStopped = false;
  /** It plays as without Rivulet; see `Headroom`. */
  #isLow = false;
  /** When playback reaches the end of the buffer; undefined before it starts. */
  #emptyAt: number | undefined;

  constructor(queue: EventQueue, host: SimHost, playlist: Playlist, options: Partial<PlayerOptions> = {}) {
    this.#queue = queue;
    this.host = host;
    this.#playlist = playlist;
    this.#options = { ...DEFAULTS, ...options };
    this.#predictor = playlist.predictor ?? new SegmentPredictor(playlist.content.geometry);
    this.#track = new PlayedTrack(playlist.content.geometry);
    this.#history = new SegmentHistory({}, host.bandwidth);
    this.#joinedAt = options.joinedAt ?? queue.now;
    this.next = playlist.first;
    this.#joinedEnd = (playlist.newest ?? playlist.first) + 1;
    this.#hasPeer = !options.waitsForPeer;
    if (options.resumes) {
      this.#rendition = options.resumes.rendition;
      this.#emptyAt = queue.now + options.resumes.bufferMs;
    }
    if (options.loadEngine !== null) {
      host.bandwidth.onHeadroom = (isAnnounceDue) => this.#onHeadroom(isAnnounceDue);
      host.onHeadroom = () => this.#onHeadroom(false);
    }
    if (options.loadEngine) this.#onHeadroom(true);
    if (options.loadEngine === undefined) this.#startEngine();
    else queue.after(LAZY_START_MS, () => this.#loadEngineOnceStarted());
    this.#loadWhenDue();
  }

  get hasEnded(): boolean {
    return this.#isStopped || this.next >= this.#playlist.end;
  }

  get rendition(): number {
    return this.#rendition;
  }

  get uploads(): boolean {
    return this.#options.shares && this.#engine === "running" && !this.#isLow;
  }

  /** It is loading what its playlist had when it joined, or has no engine yet. */
  get isJoining(): boolean {
    return this.next < this.#joinedEnd || this.#engine !== "running";
  }

  get downSwitches(): number {
    return this.renditions.filter((one, at, all) => one < (all[at - 1] ?? 0)).length;
  }

  /** The page has learnt of another viewer. */
  wake(): void {
    this.#hasPeer = true;
    if (this.#mayLoadEngine) this.#loadEngine();
  }

  /** See `OpenManifest.playedUnlisted`. */
  playedUnlisted({ path, sizeBytes }: Pick<Resource, "path" | "sizeBytes">): void {
    const playing = this.#track.loaded(path, sizeBytes, this.host.now);
    if (playing) this.host.input({ type: "playing", content: this.#playlist.content.content, playing });
  }

  stop(): void {
    Object.assign(this.#totals, this.totals);
    this.#isStopped = true;
  }

  /** A stall that is going on counts too. */
  get totals(): PlayerTotals {
    const stalledMs = this.hasEnded ? 0 : this.#stalledMs;
    const { stalls, stalledMs: before } = this.#totals;
    return { ...this.#totals, stalls: stalls + Number(stalledMs > 0), stalledMs: before + stalledMs };
  }

  /** The media time that is being played, ms. */
  get positionMs(): number {
    return (
      this.next * this.#playlist.ladder.segmentMs - (this.#emptyAt ? this.bufferMs : this.#totals.loadedMs)
    );
  }

  get bufferMs(): number {
    return Math.max(0, (this.#emptyAt ?? 0) - this.#queue.now);
  }

  get #stalledMs(): number {
    return Math.max(0, this.#queue.now - (this.#emptyAt ?? this.#queue.now));
  }

  get #targetMs(): number {
    return bufferTargetMs(this.#options, this.#playlist.ladder.bytesPerSecond[this.#rendition] as number);
  }

  #loadWhenDue(): void {
    if (this.hasEnded) return;
    const waitMs = this.bufferMs - this.#targetMs;
    if (waitMs > 0) return this.#queue.after(Math.ceil(waitMs), () => this.#loadWhenDue());
    this.#playlist.whenPublished(this.next, () => this.#request());
  }

  #request(rendition = this.#chooseRendition()): void {
    if (this.hasEnded) return;
    this.#rendition = rendition;
    const playback = { dueInMs: this.bufferMs };
    const since = this.#queue.now;
    const { ladder } = this.#playlist;
    const targetMs = this.#reportedTargetMs();
    const segment = { rendition: this.#rendition, index: this.next };
    this.#options.onRequest?.(segment);
    const dueInMs = () => later(playback, this.#queue.now - since).dueInMs;
    let hasBegun = false;
    const begin = () => {
      if (hasBegun) return;
      hasBegun = true;
      if (this.#engine !== "running") return this.#loadUnlisted(segment);
      const isLow = this.#isLow;
      if (isLow && this.#playlist.newest !== undefined) return this.#loadUnlisted(segment);
      this.#playlist.lookUp(segment, isLow ? 0 : dueInMs(), (resource) => {
        if (resource === undefined || (isLow && !this.#has(resource))) this.#loadUnlisted(segment);
        else this.#load(resource, dueInMs(), targetMs);
      });
    };
    const buffering = { ...playback, targetMs, durationMs: ladder.segmentMs };
    const isAhead =
      playback.dueInMs > engineBufferMs(this.#engineLoadMs, buffering, this.#options.viewers?.() ?? 0);
    if (isAhead) this.#loadEngine();
    if (!isAhead || this.#engine !== "loading") return begin();
    this.#waiting.push(begin);
    this.#queue.after(setupWaitMs(playback), begin);
  }

  /** The buffer target that the engine is told. For a live stream, the players' adapters compute it. */
  #reportedTargetMs(): number {
    const { maxBufferMs } = this.#options;
    const { newest, advancedAt = this.#queue.now, ladder } = this.#playlist;
    if (newest === undefined) return maxBufferMs;
    const live = {
      newestStart: (this.bufferMs + (newest - this.next) * ladder.segmentMs) / second,
      age: (this.#queue.now - advancedAt) / second,
      window: 0,
    };
    const buffering = { duration: ladder.segmentMs / second, goal: maxBufferMs / second, live };
    return bufferTarget({ currentTime: 0, playbackRate: 1 }, buffering).targetMs ?? maxBufferMs;
  }

  /** A first segment that is still loading has yet to show the bandwidth. */
  #loadEngineOnceStarted(): void {
    if (this.#emptyAt !== undefined) this.#loadEngine();
    else if (!this.hasEnded) this.#queue.after(ABANDON_CHECK_MS, () => this.#loadEngineOnceStarted());
  }

  #loadEngine(): void {
    this.#mayLoadEngine = true;
    if (this.#engine !== "absent" || !this.#hasPeer || this.#isLow || !this.#options.loadEngine) return;
    this.#engine = "loading";
    this.#options.loadEngine(() => this.#startEngine());
  }

  #startEngine(): void {
    const { host } = this;
    const { content, stored, swarms } = this.#playlist;
    this.#engine = "running";
    if (!this.uploads) host.input({ type: "upload-allowed", allowed: false });
    host.add(content, stored);
    if (swarms) host.input({ type: "meet", content: content.content, swarms });
    host.onGrew = () => this.#prefetch();
    for (const then of this.#waiting.splice(0)) then();
  }

  #onHeadroom(isAnnounceDue: boolean): void {
    const { host } = this;
    const { content, swarms } = this.#playlist;
    const { isLow } = host.bandwidth.headroom;
    if (isAnnounceDue) host.announceAgain(swarms?.[0] ?? content.content);
    if (isLow === this.#isLow) return;
    this.#isLow = isLow;
    if (this.#engine === "running") {
      host.input({ type: "upload-allowed", allowed: this.uploads });
      this.#prefetch();
    } else if (this.#mayLoadEngine) this.#loadEngine();
  }

  #has(resource: number): boolean {
    const { content, geometry } = this.#playlist.content;
    const { first, count } = geometry.piecesOf(resource);
    const stored = this.host.stored(content);
    return Array.from({ length: count }, (_, at) => first + at).every((piece) => stored.has(piece));
  }

  /** What an adapter says of any segment. */
  get #stream(): Pick<Playback, "durationMs" | "partMs" | "topBitrate" | "live"> {
    const { segmentMs, bytesPerSecond } = this.#playlist.ladder;
    const partMs = segmentMs < second ? segmentMs : undefined;
    const live = this.#playlist.content.geometry.isBroadcast;
    return { durationMs: segmentMs, partMs, live, topBitrate: 8 * (bytesPerSecond[this.#top] as number) };
  }

  get #top(): number {
    return Math.min(this.#options.maxRendition, this.#playlist.ladder.bytesPerSecond.length - 1);
  }

  /** The page's own request. */
  #loadUnlisted(segment: SegmentName): void {
    const bytes = segmentBytes(this.#playlist.ladder, segment.rendition);
    const since = this.#queue.now;
    const keep = () => this.#playlist.keep?.(segment);
    this.isListed = false;
    this.#totals.unlistedBytes += bytes;
    const before = this.host.originBytes;
    const abort = this.host.fetchPlainly(bytes, () => {
      this.#engineLoadMs = engineLoadMs(bytes, this.#queue.now - since);
      if (this.#options.loadEngine !== null)
        this.host.bandwidth.segmentEnded({ ...this.#stream, dueInMs: this.bufferMs, lengthBytes: bytes });
      if (this.#engine === "running") keep();
      else this.#waiting.push(keep);
      this.#append(bytes);
    });
    this.#abandonIfLate(0, { loadedBytes: () => this.host.originBytes - before, abort });
  }

  #load(resource: number, dueInMs: number, targetMs: number): void {
    const { host } = this;
    const { content } = this.#playlist;
    const lengthBytes = content.geometry.resource(resource).sizeBytes;
    this.isListed = true;
    const { facts, took } = this.#history.next(
      host.bandwidth.origin,
      { dueInMs, lengthBytes, ...this.#stream, targetMs },
      host.now,
    );
    const onDone = (ms: number) => {
      took(ms);
      this.#append(lengthBytes);
    };
    const consumer = host.want(content, { resource, deadline: facts, playing: true, onDone });
    this.#abandonIfLate(segmentLateMs({ dueInMs }), {
      loadedBytes: () => consumer.received,
      abort: () => {
        host.cancel(consumer);
        took(host.now - consumer.startedAt, consumer.received);
      },
    });
    const segment = { resource, start: 0, end: lengthBytes };
    const playing = this.#track.requested(segment, host.now);
    if (playing) host.input({ type: "playing", content: content.content, playing });
    this.#predictor.requested(segment);
    this.#requested = resource;
    this.#prefetch();
  }

  /** As hls.js, which sees progress after `afterMs`: gives up a segment that would stall, if a lower rendition is much quicker. */
  #abandonIfLate(afterMs: number, load: { loadedBytes(): number; abort(): void }): void {
    const { ladder } = this.#playlist;
    const [since, index, rendition] = [this.#queue.now, this.next, this.#rendition];
    const check = (): void => {
      if (this.hasEnded || this.next !== index) return;
      const bytesPerMs = load.loadedBytes() / (this.#queue.now - since);
      const leftBytes = segmentBytes(ladder, rendition) - load.loadedBytes();
      const inTime = bytesPerMs * this.bufferMs;
      let lower = rendition - 1;
      while (lower > 0 && segmentBytes(ladder, lower) > inTime) lower--;
      if (bytesPerMs === 0 || leftBytes <= Math.max(inTime, 2 * segmentBytes(ladder, lower)))
        return this.#queue.after(ABANDON_CHECK_MS, check);
      load.abort();
      this.#request(lower);
    };
    if (rendition > 0) this.#queue.after(Math.max(afterMs, ladder.segmentMs / 2), check);
  }

  #append(bytes: number): void {
    const { now } = this.#queue;
    const { segmentMs } = this.#playlist.ladder;
    const totals = Object.assign(this.#totals, this.totals);
    totals.loadedBytes += bytes;
    totals.loadedSegments++;
    totals.loadedMs += segmentMs;
    if (this.#rendition === this.#top) totals.topMs += segmentMs;
    this.renditions.push(this.#rendition);
    this.#options.onLoaded?.({ rendition: this.#rendition, index: this.next });
    this.next++;
    this.#queue.after(0, () => this.#loadWhenDue());
    if (this.#emptyAt !== undefined) this.#emptyAt = Math.max(now, this.#emptyAt) + segmentMs;
    else if (totals.loadedMs >= START_BUFFER_MS) {
      this.startMs = now - this.#joinedAt;
      this.#emptyAt = now + totals.loadedMs;
    }
  }

  /** The highest rendition that the bandwidth sustains, and whose next segment arrives before the buffer is empty. */
  #chooseRendition(): number {
    const { ladder } = this.#playlist;
    if (this.#options.resumes && !this.host.bandwidth.estimate) return this.#rendition;
    const estimate = this.#emptyAt === undefined ? 0 : (this.host.bandwidth.estimate?.bytesPerSecond ?? 0);
    const fits = (bytesPerSecond: number, rendition: number) =>
      rendition <= this.#options.maxRendition &&
      bytesPerSecond <= estimate * (rendition > this.#rendition ? UP_SHARE : STAY_SHARE) &&
      (segmentBytes(ladder, rendition) * second) / estimate <= this.bufferMs;
    return Math.max(0, ladder.bytesPerSecond.map(fits).lastIndexOf(true));
  }

  #prefetch(): void {
    const { content } = this.#playlist.content;
    const { shares, prefetches = shares } = this.#options;
    const runs = this.#isLow ? [] : this.#predictor.runs;
    const ahead =
      this.#isLow || this.#requested === undefined
        ? undefined
        : this.#predictor.after?.(this.#requested, 1)[0];
    if (prefetches) this.host.input({ type: "prefetch", content, runs, ahead });
  }
}
