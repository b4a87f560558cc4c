import { second } from "../../base/time.ts";
import { sentAtOf } from "../../client/media/origin-request-time.ts";
import type { Line, RivuletRequestInit } from "../../client/playback.ts";
import { segmentLateMs } from "../../engine/transfer/segment-deadline.ts";
import type { SegmentSource } from "./segment-source.ts";

/** When a load began, when its first byte came, and when it ended, ms by `performance.now()`. */
interface LoadTimes {
  readonly start: number;
  readonly first: number;
  readonly end: number;
}

/**
 * What a player's ABR learns of one load. The origin's own response has its real times. Any other counts as the origin would have
 * delivered it: by its real times a prefetched segment would suggest an infinite bandwidth, and one that waited for peers a bad connection.
 */
export class LoadClock {
  /** For the origin's own response, this leaves out a wait for hashes. */
  start: number = performance.now();
  readonly #source: SegmentSource;
  readonly #lateAt: number;
  #isDirect = false;

  constructor(source: SegmentSource, { playback = { dueInMs: 0 } }: RivuletRequestInit) {
    this.#source = source;
    this.#lateAt = this.start + segmentLateMs(playback);
  }

  responded(response: Response): void {
    const sentAt = sentAtOf(response);
    this.#isDirect = sentAt !== undefined;
    this.start = sentAt ?? this.start;
  }

  /** The estimate that replaces the real times, if any. */
  get line(): Line | undefined {
    return this.#isDirect ? undefined : this.#source.line;
  }

  /** A player gives a segment up by its progress. A wait for peers is no reason, unless the rest will be late even from the origin. */
  showsProgress(leftBytes: number): boolean {
    const { line } = this;
    if (!line || line.hasPeers === false) return true;
    return performance.now() + (Math.max(0, leftBytes) * second) / line.bytesPerSecond >= this.#lateAt;
  }

  /** For these bytes. Without a peer nothing has waited, so a body that was slower than the estimate keeps its time. */
  times(real: LoadTimes, bytes: number): LoadTimes {
    const { line } = this;
    if (!line) return real;
    const { end } = real;
    const estimated = end - (bytes * second) / line.bytesPerSecond;
    const first = line.hasPeers === false ? Math.min(real.first, estimated) : estimated;
    return { start: first - line.firstByteMs, first, end };
  }
}
