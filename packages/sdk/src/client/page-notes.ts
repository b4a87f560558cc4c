import type { SegmentQuery } from "../content/segment-query.ts";
import type { Advice, CauseName } from "../protocol/advice/causes.ts";
import type { RivuletRequestInit } from "./segments/playback.ts";

/** What a page's scripts tell each other about why it may save nothing. They may be of different releases, so names stay. */
export interface PageNotes {
  /** The latest one that a player has requested through Rivulet. */
  segment?: { readonly url: string; readonly playback: RivuletRequestInit["playback"] };
  /** An engine of the page gets hashes from the manifest service. */
  hasService?: boolean;
  /** The first segments of a playlist. After a refusal the engine backs off, so the advice's probe takes them to the service. */
  opening?: Pick<SegmentQuery, "title" | "first"> & { readonly playlist: string };
  /** What an adapter has said on the console. */
  advice?: Advice;
  /** When `rivulet-hls.js` became the default of the global hls.js, by `performance.now()`. */
  hlsAt?: number;
  /** The cause that the console has, while it holds. Reports pass it on. */
  cause?: CauseName | undefined;
}

export function pageNotes(): PageNotes {
  const page = globalThis as unknown as Record<symbol, PageNotes>;
  const key = Symbol.for("rivulet.notes");
  page[key] ??= {};
  return page[key];
}
