import type { PlayerState } from "../client/quality/measured-media.ts";
import { pageQuality } from "../client/quality/page-quality.ts";

/** For a player whose Rivulet may not have loaded yet: the page holds the figures until it has. */
export function measureInPage(media: HTMLMediaElement, player?: PlayerState): void {
  pageQuality()?.measure(media, player);
}
