import { SHARED } from "../../platform/page-shared.ts";
import { EarlyMedia } from "./early-media.ts";
import type { PlayerState } from "./measured-media.ts";

/** A page's scripts share the objects under these keys. */
export const QUALITY = Symbol.for(`${SHARED}quality`);
export const WAITING_PLAYERS = Symbol.for(`${SHARED}waitingPlayers`);

export interface MeasuredPage<Quality = Pick<EarlyMedia, "measure">> {
  [QUALITY]?: Quality;
  /** The starts of players whose Rivulet is still loading. The page's `PageQuality` continues them. */
  [WAITING_PLAYERS]?: EarlyMedia;
}

/** Measures the element of a player that has no Rivulet yet: only its start, unless another one measures the page. */
export function measureWaiting(media: HTMLMediaElement, player?: PlayerState): void {
  const page = document as MeasuredPage;
  if (page[QUALITY]) return page[QUALITY].measure(media, player);
  page[WAITING_PLAYERS] ??= new EarlyMedia();
  const early = page[WAITING_PLAYERS];
  // A Rivulet may never come, while players come and go.
  for (const seen of early.seen.keys()) if (seen !== media && !seen.isConnected) early.seen.delete(seen);
  early.measure(media, player);
  for (const type of ["loadstart", "play", "playing"]) media.addEventListener(type, onMediaEvent);
}

function onMediaEvent({ target }: Event): void {
  (document as MeasuredPage)[WAITING_PLAYERS]?.measure(target as HTMLMediaElement);
}
