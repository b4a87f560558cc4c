import { second } from "#sdk/base/time.ts";
import { later, SegmentDeadlines } from "#sdk/client/deadlines.ts";
import { PlayedTrack } from "#sdk/client/playing.ts";
import { SegmentPredictor } from "#sdk/client/segment-predictor.ts";
import type { EventQueue } from "../event-queue.ts";
import type { SimHost } from "../sim-host.ts";
import { type Playlist, segmentBytes } from "./playlist.ts";

export interface PlayerOptions {
  /** It requests nothing while this much is buffered. */
  readonly maxBufferMs: number;
  /** The highest rendition that its screen needs. */
  readonly maxRendition: number;
  /** False on a metered connection, where Rivulet neither uploads nor prefetches. */
  readonly shares: boolean;
}

const DEFAULTS: PlayerOptions = {
  maxBufferMs: Number.POSITIVE_INFINITY,
  maxRendition: Number.POSITIVE_INFINITY,
  shares: true,
};

/** The share of the bandwidth estimate that a rendition may need: to switch up to it, and to stay. As in hls.js. */
const UP_SHARE = 0.7;
const STAY_SHARE = 0.95;
/** Playback starts with this much media. */
const START_BUFFER_MS = 1 * second;

/** What a player has done so far. */
export interface PlayerTotals {
  loadedBytes: number;
  /** Of segments whose hashes came too late. */
  unlistedBytes: number;
  /** The duration of the segments that it loaded. */
  loadedMs: number;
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
  /** From joining to the first frame. */
  startMs: number | undefined;
  readonly #queue: EventQueue;
  readonly #playlist: Playlist;
  readonly #options: PlayerOptions;
  readonly #deadlines = new SegmentDeadlines({});
  readonly #predictor: SegmentPredictor;
  readonly #track: PlayedTrack;
  readonly #totals: PlayerTotals = { loadedBytes: 0, unlistedBytes: 0, loadedMs: 0, stalls: 0, stalledMs: 0 };
  readonly #joinedAt: number;
  #rendition = 0;
  #isStopped = false;
  /** When playback reaches the end of the buffer; undefined before it starts. */
  #emptyAt: number | undefined;

  constructor(queue: EventQueue, host: SimHost, playlist: Playlist, options: Partial<PlayerOptions> = {}) {
    this.#queue = queue;
    this.host = host;
    this.#playlist = playlist;
    this.#options = { ...DEFAULTS, ...options };
    this.#predictor = new SegmentPredictor(playlist.content.geometry);
    this.#track = new PlayedTrack(playlist.content.geometry);
    this.#joinedAt = queue.now;
    this.next = playlist.first;
    if (!this.#options.shares) host.input({ type: "upload-allowed", allowed: false });
    host.add(playlist.content, playlist.stored);
    if (playlist.swarms)
      host.input({ type: "meet", content: playlist.content.content, swarms: playlist.swarms });
    host.onGrew = () => this.#prefetch();
    this.#loadWhenDue();
  }

  get hasEnded(): boolean {
    return this.#isStopped || this.next >= this.#playlist.end;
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
      this.next * this.#playlist.ladder.segmentMs - (this.#emptyAt ? this.#bufferMs : this.#totals.loadedMs)
    );
  }

  get #bufferMs(): number {
    return Math.max(0, (this.#emptyAt ?? 0) - this.#queue.now);
  }

  get #stalledMs(): number {
    return Math.max(0, this.#queue.now - (this.#emptyAt ?? this.#queue.now));
  }

  #loadWhenDue(): void {
    if (this.hasEnded) return;
    const waitMs = this.#bufferMs - this.#options.maxBufferMs;
    if (waitMs > 0) return this.#queue.after(Math.ceil(waitMs), () => this.#loadWhenDue());
    this.#playlist.whenPublished(this.next, () => this.#request());
  }

  #request(): void {
    if (this.hasEnded) return;
    this.#rendition = this.#chooseRendition();
    const playback = { dueInMs: this.#bufferMs };
    const since = this.#queue.now;
    const segment = { rendition: this.#rendition, index: this.next };
    this.#playlist.lookUp(segment, playback.dueInMs, (resource) => {
      if (resource === undefined) this.#loadUnlisted();
      else this.#load(resource, later(playback, this.#queue.now - since).dueInMs);
    });
  }

  /** The page's own request. Unlike the real client, this one does not share the segment once it is listed. */
  #loadUnlisted(): void {
    const bytes = segmentBytes(this.#playlist.ladder, this.#rendition);
    this.#totals.unlistedBytes += bytes;
    this.host.fetchPlainly(bytes, () => this.#append(bytes));
  }

  #load(resource: number, dueInMs: number): void {
    const { host } = this;
    const { content } = this.#playlist;
    const lengthBytes = content.geometry.resource(resource).sizeBytes;
    const { deadline, took } = this.#deadlines.next(host.bandwidth.estimate, { dueInMs, lengthBytes });
    const onDone = (ms: number) => {
      took(ms);
      this.#append(lengthBytes);
    };
    host.want(content, { resource, deadline, playing: true, onDone });
    const segment = { resource, start: 0, end: lengthBytes };
    const playing = this.#track.requested(segment, host.now);
    const bytesPerSecond = host.bandwidth.estimate?.bytesPerSecond;
    const partBytes = this.#playlist.ladder.segmentMs < second ? lengthBytes : undefined;
    if (playing)
      host.input({ type: "playing", content: content.content, playing, bytesPerSecond, partBytes });
    this.#predictor.requested(segment);
    this.#prefetch();
  }

  #append(bytes: number): void {
    const { now } = this.#queue;
    const { segmentMs } = this.#playlist.ladder;
    const totals = Object.assign(this.#totals, this.totals);
    totals.loadedBytes += bytes;
    totals.loadedMs += segmentMs;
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
    const estimate = this.#emptyAt === undefined ? 0 : (this.host.bandwidth.estimate?.bytesPerSecond ?? 0);
    const fits = (bytesPerSecond: number, rendition: number) =>
      rendition <= this.#options.maxRendition &&
      bytesPerSecond <= estimate * (rendition > this.#rendition ? UP_SHARE : STAY_SHARE) &&
      (segmentBytes(ladder, rendition) * second) / estimate <= this.#bufferMs;
    return Math.max(0, ladder.bytesPerSecond.map(fits).lastIndexOf(true));
  }

  #prefetch(): void {
    const { content } = this.#playlist.content;
    if (this.#options.shares) this.host.input({ type: "prefetch", content, runs: this.#predictor.runs });
  }
}
