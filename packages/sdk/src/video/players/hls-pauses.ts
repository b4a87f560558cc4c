import type Hls from "hls.js";
import type { Events } from "hls.js";

/**
 * hls.js has no event for `stopLoad` and `pauseBuffering`. It also calls them itself: for a new source, after a fatal error, and
 * when a ManagedMediaSource, as on an iPhone, wants the radio to sleep.
 */
export function onLoadingStopped(player: Hls, onStopped: () => void): void {
  for (const name of ["stopLoad", "pauseBuffering"] as const) {
    const stop = player[name];
    if (!stop) continue;
    player[name] = () => {
      stop.call(player);
      onStopped();
    };
  }
  // `destroy` detaches too.
  player.on("hlsMediaDetaching" as Events.MEDIA_DETACHING, onStopped);
  // A pause aborts nothing, so a request from just before it may have reached Rivulet after it.
  player.on("hlsFragLoaded" as Events.FRAG_LOADED, () => {
    if (player.bufferingEnabled === false) onStopped();
  });
}
