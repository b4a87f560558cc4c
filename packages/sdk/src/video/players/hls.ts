import type Hls from "hls.js";
import { guarded } from "../../platform/guard.ts";
import { hlsConfig, installHls, type RivuletHlsConfig } from "./hls-adapter.ts";
import { type LazySegmentSource, lazySource } from "./lazy-source.ts";
import type { SegmentSource } from "./segment-source.ts";

export type { LazySegmentSource, RivuletHlsConfig, SegmentSource };

/**
 * The config for one player: `new Hls({ ...rivuletHls(rivulet) })`. Playlists, keys and per-visitor requests stay with
 * hls.js.
 */
export function rivuletHls(given: LazySegmentSource): RivuletHlsConfig {
  // With an empty config, hls.js keeps its defaults.
  return guarded(() => hlsConfig(lazySource(given))) ?? ({} as RivuletHlsConfig);
}

/** Attaches every hls.js player that is created from now on. */
export function installRivuletHls(player: typeof Hls, source: LazySegmentSource): void {
  guarded(() => installHls(player, hlsConfig(lazySource(source))));
}
