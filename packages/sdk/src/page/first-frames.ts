import { listen } from "../platform/abort.ts";
import { within } from "../platform/timers.ts";

/** A hidden or paused video presents no further frame. */
const PRESENT_MS = 100;
/** After each of these a video may have its frame, or no longer be starting. */
const EVENTS = ["loadeddata", "error", "emptied", "pause"];

/** Settles when those of these videos that are starting have shown a frame, or have stopped. */
export function firstFrames(elements: Iterable<HTMLMediaElement>): Promise<unknown> {
  return Promise.all([...elements].filter(isStarting).map(firstFrame));
}

function isStarting(media: HTMLMediaElement): boolean {
  const { readyState, networkState, autoplay, paused, played, error } = media;
  const hasSource = networkState === media.NETWORK_LOADING || readyState > 0;
  return hasSource && !error && played.length === 0 && (autoplay || !paused);
}

async function firstFrame(media: HTMLMediaElement): Promise<void> {
  const stop = new AbortController();
  const presented = new Promise((resolve) =>
    (media as HTMLVideoElement).requestVideoFrameCallback?.(resolve),
  );
  while (isStarting(media) && media.readyState < media.HAVE_CURRENT_DATA)
    await new Promise((resolve) => {
      for (const type of EVENTS) listen(media, type, resolve, { until: stop.signal });
    });
  stop.abort();
  await within(PRESENT_MS, presented);
}
