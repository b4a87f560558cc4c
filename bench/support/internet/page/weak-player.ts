import type { Rivulet } from "@rivulet/sdk";
import type HlsJs from "hls.js";

declare global {
  interface Window {
    /** Totals since the page opened. */
    weakTotals(): Record<"frames" | "droppedFrames" | "stalls" | "uploadedBytes", number>;
  }
}

const Hls: typeof HlsJs = Reflect.get(window, "Hls");
const rivulet: Rivulet | undefined = Reflect.get(window, "Rivulet")?.current;
const video = document.querySelector("video") as HTMLVideoElement;
// A viewer who does not play downloads the whole video.
const hls = new Hls(video.autoplay ? {} : { maxBufferLength: 300 });
hls.loadSource(video.dataset.playlist ?? "");
hls.attachMedia(video);

let stalls = 0;
video.addEventListener("waiting", () => stalls++);
window.weakTotals = () => {
  const { totalVideoFrames: frames, droppedVideoFrames: droppedFrames } = video.getVideoPlaybackQuality();
  return { frames, droppedFrames, stalls, uploadedBytes: rivulet?.stats.uploadedBytes ?? 0 };
};
