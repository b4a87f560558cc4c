import type { EarlyStart, PlayerState } from "./measured-media.ts";

/** Notes when videos start, while the script that measures them is not loaded. */
export class EarlyMedia {
  readonly seen = new Map<HTMLMediaElement, EarlyStart>();

  measure(media: HTMLMediaElement, player?: PlayerState): void {
    const start = this.seen.get(media) ?? {};
    start.player = { ...start.player, ...player };
    this.seen.set(media, start);
    if (media.played.length === 0 && (!media.paused || media.autoplay)) start.sinceMs ??= performance.now();
    if (!media.paused && media.readyState >= media.HAVE_FUTURE_DATA) start.playingMs ??= performance.now();
  }
}
