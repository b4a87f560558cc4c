import { second } from "../../base/time.ts";
import { sentAtOf } from "../../client/media/origin-request-time.ts";
import type { Line, Playback, RivuletRequestInit } from "../../client/playback.ts";
import { NAMED_SEGMENTS } from "../../content/segment-query.ts";
import { listen, throwIfAborted } from "../../platform/abort.ts";
import { abortable, sleep } from "../../platform/timers.ts";
import type { PageAccess, PlayingElement } from "./page-access.ts";
import type { Segment, Stream, Track } from "./playlists.ts";

/** The part of a Rivulet that loads segments. */
export interface SegmentFetcher {
  fetch(url: string, init: RivuletRequestInit): Promise<Response>;
  readonly line: Line | undefined;
}

/** Players skip gaps of this length in the buffer, s. */
const SKIPPED_GAP = 0.5;
/** A stalled player may have this much left in its buffer, s. */
const STALLED_BUFFER = 0.5;

/**
 * A native player's ABR sees how long each segment took, the wait for peers included. Due this early, a segment arrives at
 * more than twice its bitrate, which is enough for the next rendition of a usual ladder.
 */
const ADAPTIVE_DUE_SHARE = 0.8;

/** Loads the segments of one stream through Rivulet, each by the time that its player needs it. */
export class SegmentLoads {
  readonly #stream: Stream;
  readonly #rivulet: SegmentFetcher;
  readonly #page: Pick<PageAccess, "elements">;
  /** What to abort when the player has left their position, with their durations, ms. */
  readonly #open = new Map<AbortController, number>();
  readonly #watched = new WeakSet<PlayingElement>();
  #hadElement = false;
  /** The sequence numbers of the latest requests, of all tracks. */
  #recent: readonly number[] = [];

  constructor(stream: Stream, rivulet: SegmentFetcher, page: Pick<PageAccess, "elements">) {
    this.#stream = stream;
    this.#rivulet = rivulet;
    this.#page = page;
  }

  /** A player requests a segment. Returns when it needs it, ms from now: 0 at startup, after a seek and in a stall. */
  requested({ sequence, durationMs }: Segment): number {
    const elements = this.#page.elements(this.#stream.url);
    for (const element of elements) this.#watch(element);
    // The run of a removed element says nothing about the next player.
    const recent = this.#hadElement ? [] : this.#recent;
    this.#hadElement = elements.length > 0;
    this.#recent = [...recent.slice(-5), sequence];
    // Without an element, only a run of requests shows that there is a buffer.
    const isRun = recent.includes(sequence - 1) && recent.includes(sequence - 2);
    // A request does not tell which element sent it.
    const dueInMs = elements.length > 0 ? Math.min(...elements.map(bufferedMs)) : isRun ? durationMs : 0;
    return this.#stream.isAdaptive ? Math.min(dueInMs, durationMs * ADAPTIVE_DUE_SHARE) : dueInMs;
  }

  /**
   * The segment, or the status of an error response.
   * @throws what `fetch` throws. With `isOptional`, `abort` is also aborted when a player seeks away, or gets another source.
   */
  async load(request: {
    readonly url: string;
    readonly track: Track;
    readonly dueInMs: number;
    readonly credentials: RequestCredentials;
    readonly abort: AbortController;
    /** The network may respond instead. */
    readonly isOptional: boolean;
  }): Promise<Blob | number> {
    const { url, track, dueInMs, credentials, abort, isOptional } = request;
    const { signal } = abort;
    const since = performance.now();
    if (isOptional) this.#open.set(abort, track.segments.get(url)?.durationMs ?? 0);
    try {
      throwIfAborted(signal);
      const playback = { dueInMs, playlist: this.#stream.url, live: track.isLive, ...placeIn(track, url) };
      const response = await abortable(this.#rivulet.fetch(url, { playback, credentials, signal }), signal);
      if (response.status !== 200) {
        void response.body?.cancel().catch(() => undefined);
        return response.status;
      }
      const blob = await abortable(response.blob(), signal);
      const { line } = this.#rivulet;
      // A segment that was prefetched or stored would suggest an infinite bandwidth.
      if (this.#stream.isAdaptive && line && sentAtOf(response) === undefined)
        await sleep(
          Math.min((blob.size * second) / line.bytesPerSecond, dueInMs / 2) - (performance.now() - since),
        );
      return blob;
    } finally {
      this.#open.delete(abort);
    }
  }

  /** A Service Worker does not learn that a player has cancelled a request. */
  #watch(element: PlayingElement): void {
    if (this.#watched.has(element)) return;
    this.#watched.add(element);
    const listening = new AbortController();
    const { signal } = listening;
    const onSeeking = () => {
      for (const [abort, durationMs] of this.#open)
        if (bufferEnd(element, durationMs / second) === undefined) abort.abort();
    };
    const onEmptied = () => {
      for (const abort of this.#open.keys()) abort.abort();
      listening.abort();
      this.#watched.delete(element);
    };
    listen(element, "seeking", onSeeking, { until: signal });
    listen(element, "emptied", onEmptied, { until: signal });
  }
}

/** A native player does not say which tracks are audio, so each is a group of its own. */
function placeIn({ segments, id }: Track, url: string): Pick<Playback, "group" | "segments"> {
  const all = Array.from(segments, ([url, { sequence }]) => ({ url, sequence }));
  const at = all.findIndex((one) => one.url === url);
  if (at < 0) return { group: "init" };
  return { group: id, segments: all.slice(at, at + NAMED_SEGMENTS) };
}

/** How long the element can play on. */
function bufferedMs(element: PlayingElement): number {
  const end = element.seeking ? undefined : bufferEnd(element, 0);
  const seconds = end === undefined ? 0 : end - element.currentTime;
  return seconds < STALLED_BUFFER ? 0 : (seconds * second) / Math.max(1, element.playbackRate);
}

/** The end of the buffered range that has the playhead, or that ends less than `beyond` seconds before it. */
function bufferEnd({ buffered, currentTime }: PlayingElement, beyond: number): number | undefined {
  for (let at = 0; at < buffered.length; at++) {
    const end = buffered.end(at);
    if (currentTime >= buffered.start(at) - SKIPPED_GAP && currentTime < end + beyond) return end;
  }
  return undefined;
}
