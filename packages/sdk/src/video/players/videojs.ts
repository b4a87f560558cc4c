import { guarded } from "../../platform/guard.ts";
import { type LazySegmentSource, lazySource } from "./lazy-source.ts";
import type { SegmentSource } from "./segment-source.ts";
import { attachVideojs, installVideojs } from "./videojs-adapter.ts";
import type { VideojsLibrary, VideojsPlayer } from "./videojs-api.ts";

export type { LazySegmentSource, SegmentSource, VideojsLibrary, VideojsPlayer };

/**
 * Attaches a player, at any time. The returned function detaches it; segments in flight complete.
 * @throws RivuletError `bad-option` when `player` is no player, or is attached already.
 */
export function rivuletVideojs(player: VideojsPlayer, given: LazySegmentSource): () => void {
  return guarded(() => attachVideojs(player, lazySource(given))) ?? (() => undefined);
}

/** Attaches all Video.js players, present and future. */
export function installRivuletVideojs(videojs: VideojsLibrary, given: LazySegmentSource): void {
  guarded(() => installVideojs(videojs, lazySource(given)));
}
