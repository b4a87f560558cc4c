import type videojs from "video.js";
import { StallWatch } from "../../../../test/support/video/page/stall-watch.ts";

/** Video.js lists each segment that it has appended as a cue of this track. */
interface SegmentTrack extends EventTarget {
  readonly label: string;
  readonly cues: ArrayLike<SegmentCue>;
  readonly activeCues: ArrayLike<SegmentCue>;
}

interface SegmentCue {
  readonly value: { readonly uri: string };
}

const POLL_MS = 250;

const video = document.querySelector("video");
if (!video) throw new Error("The page lacks its video.");
const watch = new StallWatch(video);
const create: typeof videojs = Reflect.get(window, "videojs");
const player = create(video, { html5: { vhs: { overrideNative: true } } });
player.src({ src: new URLSearchParams(location.search).get("playlist"), type: "application/x-mpegURL" });

const [loaded, played] = [new Set<string>(), new Set<string>()];
const pathOf = ({ value }: SegmentCue): string => new URL(value.uri).pathname;
setInterval(() => {
  const tracks = Array.from(player.textTracks() as unknown as ArrayLike<SegmentTrack>);
  const track = tracks.find(({ label }) => label === "segment-metadata");
  for (const cue of Array.from(track?.cues ?? [])) loaded.add(pathOf(cue));
  for (const cue of Array.from(track?.activeCues ?? [])) played.add(pathOf(cue));
  window.loadedPaths = [...loaded];
  window.playedPaths = [...played];
}, POLL_MS);
Reflect.set(window, "bench", { report: () => watch.report() });
