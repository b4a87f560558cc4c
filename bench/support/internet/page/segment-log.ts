import type Hls from "hls.js";
import type { Fragment } from "hls.js";
import type { Playhead } from "../audience-results.ts";

declare global {
  interface Window {
    /** The path of each media segment that the player has loaded, once for each load. */
    loadedPaths: string[];
    /** The path of each one that it has begun to play. */
    playedPaths: string[];
    /** Samples of a live stream's playhead, also during stalls. */
    playheads?: Playhead[];
  }
}

const SAMPLE_MS = 500;

export function logSegments<Player extends Hls>(hls: Player): Player {
  const { Events } = window.Hls;
  window.loadedPaths = [];
  window.playedPaths = [];
  hls.on(Events.FRAG_LOADED, (_, { frag }) => window.loadedPaths.push(new URL(frag.url).pathname));
  hls.on(Events.FRAG_CHANGED, (_, { frag }) => window.playedPaths.push(new URL(frag.url).pathname));
  samplePlayhead(hls);
  return hls;
}

/** Not `hls.latency`, which misses the time that a playlist takes to arrive. */
function samplePlayhead(hls: Hls): void {
  const playheads: Playhead[] = [];
  window.playheads = playheads;
  let playing: Fragment | undefined;
  const sample = (): void => {
    if (!playing || !hls.media) return;
    const { sn, start } = playing;
    playheads.push({ at: Date.now(), segment: Number(sn), offsetSeconds: hls.media.currentTime - start });
  };
  hls.on(window.Hls.Events.FRAG_CHANGED, (_, { frag }) => {
    if (!playing && hls.latestLevelDetails?.live) setInterval(sample, SAMPLE_MS);
    playing = frag;
  });
}
