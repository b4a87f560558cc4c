export interface Stalls {
  /** From navigation to the first frame that was shown, ms; null before that. */
  readonly firstFrameMs: number | null;
  /** How often playback stood still after the first frame, and for how long together. */
  readonly stalls: number;
  readonly stallMs: number;
}

/** Watches a video element, whatever player feeds it. */
export class StallWatch {
  readonly #video: HTMLVideoElement;
  #firstFrameMs: number | null = null;
  #stalls = 0;
  #stallMs = 0;
  #stalledSince: number | null = null;

  constructor(video: HTMLVideoElement) {
    this.#video = video;
    video.requestVideoFrameCallback((now) => {
      this.#firstFrameMs = now;
    });
    video.addEventListener("waiting", () => this.#stalled());
    video.addEventListener("playing", () => this.#moving());
  }

  report(): Stalls {
    const standing = this.#stalledSince === null ? 0 : performance.now() - this.#stalledSince;
    return { firstFrameMs: this.#firstFrameMs, stalls: this.#stalls, stallMs: this.#stallMs + standing };
  }

  #stalled(): void {
    if (this.#firstFrameMs === null || this.#video.seeking || this.#video.ended) return;
    if (this.#stalledSince !== null) return;
    this.#stalls++;
    this.#stalledSince = performance.now();
  }

  #moving(): void {
    if (this.#stalledSince === null) return;
    this.#stallMs += performance.now() - this.#stalledSince;
    this.#stalledSince = null;
  }
}
