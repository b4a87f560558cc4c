import { second } from "../base/time.ts";
import type { Client } from "../client/client.ts";
import type { CallerInit } from "../client/http.ts";
import { readRange } from "../client/response.ts";
import { sleep } from "../platform/timers.ts";
import { keyOf } from "../platform/urls.ts";

/** A player with less than this buffered waits for nothing, in seconds of its media. */
const AMPLE_SECONDS = 15;
const CHECK_EVERY_MS = second / 10;

/**
 * Adapts the Service Worker's request for a file to the `<video>` or `<audio>` of this document that plays it.
 *
 * A player that peers have served quickly goes on to request what they lack, which the visitor may never watch. That request
 * waits for up to `mayWaitMs`, while the player has enough.
 */
export async function forPlayer(
  url: string,
  init: CallerInit,
  engine: Pick<Client, "sizeOf" | "availability">,
): Promise<CallerInit> {
  const players = [...document.querySelectorAll<HTMLMediaElement>("video, audio")];
  const player = players.find(({ currentSrc }) => currentSrc && keyOf(currentSrc) === keyOf(url));
  const sizeBytes = engine.sizeOf(url);
  if (!player || !sizeBytes || !Number.isFinite(player.duration)) return init;
  const bytesPerSecond = sizeBytes / player.duration;
  const isWaiting = () => player.readyState < player.HAVE_FUTURE_DATA;
  const range = readRange(new Headers(init.headers).get("range") ?? "", sizeBytes);
  const until = performance.now() + (init.mayWaitMs ?? 0);
  while (typeof range === "object" && performance.now() < until && !init.signal?.aborted) {
    const isAmple = !isWaiting() && range.start / bytesPerSecond > player.currentTime + AMPLE_SECONDS;
    if (!isAmple || (await engine.availability(url, range.start, range.end)) === "all") break;
    await sleep(CHECK_EVERY_MS);
  }
  const played = isWaiting() ? Number.POSITIVE_INFINITY : bytesPerSecond * Math.max(1, player.playbackRate);
  return { ...init, rates: { played } };
}
