import type Hls from "hls.js";
import type { HandedSegment } from "./hash-segments.ts";
import { type Stalls, StallWatch } from "./stall-watch.ts";

/** An engine's peer stats. */
export interface Traffic {
  readonly peers: number;
  readonly peerBytes: number;
  readonly originBytes: number;
  readonly uploadedBytes: number;
  readonly wastedBytes: number;
}

/** How one viewer fared so far. */
export interface PlayerReport extends Stalls {
  /** How often hls.js itself reported a stall. */
  readonly reportedStalls: number;
  readonly bufferedToEnd: boolean;
  readonly position: number;
  readonly bufferedSeconds: number;
  /** Behind the live edge, ms, mean since the first frame; null on demand. */
  readonly latencyMs: number | null;
  readonly errors: readonly string[];
  readonly traffic: Traffic | undefined;
  readonly segments: readonly HandedSegment[];
}

const LATENCY_EVERY_MS = 500;

/** Watches a player from its making on; changes nothing. */
export class PlayerWatch {
  readonly #video: HTMLVideoElement;
  readonly #errors: string[] = [];
  readonly #latencies: number[] = [];
  readonly #stalls: StallWatch;
  #reportedStalls = 0;
  #bufferedToEnd = false;

  constructor(library: typeof Hls, hls: Hls, video: HTMLVideoElement) {
    this.#video = video;
    this.#stalls = new StallWatch(video);
    video.requestVideoFrameCallback(() => {
      if (hls.latestLevelDetails?.live)
        setInterval(() => this.#latencies.push(hls.latency), LATENCY_EVERY_MS);
    });
    const { Events, ErrorDetails } = library;
    hls.on(Events.BUFFERED_TO_END, () => {
      this.#bufferedToEnd = true;
    });
    hls.on(Events.ERROR, (_, { details, fatal }) => {
      if (details === ErrorDetails.BUFFER_STALLED_ERROR && this.#stalls.report().firstFrameMs !== null)
        this.#reportedStalls++;
      else this.#errors.push(fatal ? `fatal ${details}` : details);
    });
  }

  report(traffic: Traffic | undefined, segments: readonly HandedSegment[]): PlayerReport {
    const { buffered, currentTime } = this.#video;
    const end = buffered.length > 0 ? buffered.end(buffered.length - 1) : 0;
    return {
      ...this.#stalls.report(),
      reportedStalls: this.#reportedStalls,
      bufferedToEnd: this.#bufferedToEnd,
      position: currentTime,
      bufferedSeconds: end - currentTime,
      latencyMs: this.#latencies.length > 0 ? mean(this.#latencies) * 1000 : null,
      errors: this.#errors,
      traffic: traffic && { ...traffic },
      segments,
    };
  }
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / Math.max(1, values.length);
}
