import type { Rivulet } from "@rivulet/sdk";
import type HlsJs from "hls.js";
import { type PlayerReport, PlayerWatch } from "../../../../test/support/video/page/player-watch.ts";

/** Totals since the page opened. */
export interface TvReport extends PlayerReport {
  readonly frames: number;
  readonly droppedFrames: number;
  readonly uploadedBytes: number;
  /** How long a shortage of CPU has limited sharing. */
  readonly limitedMs: number;
  /** The durations of the tasks that took over 50 ms, from the first frame on. */
  readonly longTasksMs: readonly number[];
}

declare global {
  interface Window {
    tvReport(): TvReport;
  }
}

const LIMIT_EVERY_MS = 500;

const Hls: typeof HlsJs = Reflect.get(window, "Hls");
const rivulet: Rivulet | undefined = Reflect.get(window, "Rivulet")?.current;
const video = document.querySelector("video") as HTMLVideoElement;
// By default, what has been played stays in the browser's buffer, whose growth would hide a leak.
const hls = new Hls({ backBufferLength: 10 });
const watch = new PlayerWatch(Hls, hls, video);
hls.loadSource(video.dataset.playlist ?? "");
hls.attachMedia(video);

let limitedMs = 0;
setInterval(() => {
  if (rivulet?.sharing.because.includes("cpu")) limitedMs += LIMIT_EVERY_MS;
}, LIMIT_EVERY_MS);

const longTasksMs: number[] = [];
const observer = new PerformanceObserver((list) => {
  for (const { duration } of list.getEntries()) longTasksMs.push(duration);
});
video.requestVideoFrameCallback(() => observer.observe({ entryTypes: ["longtask"] }));

window.tvReport = () => {
  const { totalVideoFrames: frames, droppedVideoFrames: droppedFrames } = video.getVideoPlaybackQuality();
  const uploadedBytes = rivulet?.stats.uploadedBytes ?? 0;
  return { ...watch.report(undefined, []), frames, droppedFrames, uploadedBytes, limitedMs, longTasksMs };
};
