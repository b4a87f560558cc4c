import { attempt } from "../../base/attempt.ts";
import type { EarlyStart, PlayerState } from "./measured-media.ts";

/** Notes when videos start, while the script that measures them is not loaded. */
export class EarlyMedia {
  readonly seen = new Map<HTMLMediaElement, EarlyStart>();

  measure(media: HTMLMediaElement, player?: PlayerState): void {
    const start = this.seen.get(media) ?? {};
    if (player) start.player = { ...start.player, ...player };
    this.seen.set(media, start);
    if (start.playingMs) return;
    // A player may be attached long before it has a source.
    if (media.paused && !(attempt(() => start.player?.autoplay?.()) ?? media.autoplay)) delete start.sinceMs;
    else if (media.played.length === 0) start.sinceMs ??= performance.now();
    if (!media.paused && media.readyState >= media.HAVE_FUTURE_DATA) start.playingMs = performance.now();
  }
}
