import type { SegmentQuery } from "../content/segment-query.ts";
import { pageShared } from "../platform/page-shared.ts";
import type { Advice, CauseName } from "../protocol/advice/causes.ts";
import type { Bypass } from "../protocol/advice/file-advice.ts";
import { playlistOrFolder } from "./media/canonical-names.ts";
import type { RivuletRequestInit } from "./playback.ts";

/** What a page's scripts tell each other about why it may save nothing. */
export interface PageNotes {
  /** The latest one that a player has requested through Rivulet. */
  segment?: { readonly url: string; readonly playback: RivuletRequestInit["playback"] };
  /** The playlist, or else the folder, of the latest title that was excluded. */
  excluded?: string;
  /** The latest segment that the manifest service may be told of. No other is named to it. */
  serviced?: PageNotes["segment"] & { readonly isMapped?: boolean | undefined };
  /** The first segments of a playlist. After a refusal the engine backs off, so the advice's probe takes them to the service. */
  opening?: Pick<SegmentQuery, "title" | "first"> & { readonly playlist: string };
  /** The first large file that has stayed with the origin because of its request or response. */
  bypassed?: { readonly url: string; readonly bypass: Bypass };
  /** What an adapter has said on the console. */
  advice?: Advice;
  /** What an adapter takes for the cause, should connected peers deliver nothing. */
  suspected?: Advice | undefined;
  /** When `rivulet-hls.js` became the default of the global hls.js, by `performance.now()`. */
  hlsAt?: number;
  /** The cause that the console has, while it holds. Reports pass it on. */
  cause?: CauseName | undefined;
}

/** Whether the page's player has gone on to an excluded title, which is meant to save nothing. */
export function playsExcluded(): boolean {
  const { segment, excluded } = pageNotes();
  return segment !== undefined && excluded === playlistOrFolder(segment.url, segment.playback);
}

export function pageNotes(): PageNotes {
  return pageShared("notes", {});
}
