import { isPlaylist } from "./media-urls.ts";

/** URLs of what the document's players have started to load. */
export function startedMedia(): string[] {
  const { NETWORK_LOADING } = HTMLMediaElement;
  const sources = [...document.querySelectorAll<HTMLMediaElement>("video, audio")]
    .filter(({ networkState, readyState }) => networkState === NETWORK_LOADING || readyState > 0)
    .map(({ currentSrc }) => currentSrc)
    .filter((url) => url !== ""); // A camera's stream has no URL.
  // Those of players in shadow roots, or outside the document.
  const loaded = (performance.getEntriesByType("resource") as PerformanceResourceTiming[])
    .filter(({ initiatorType, workerStart }) => /^(video|audio)$/.test(initiatorType) && workerStart === 0)
    .map(({ name }) => name)
    // Posters have this initiator too.
    .filter(isPlaylist);
  return [...new Set([...sources, ...loaded])];
}
