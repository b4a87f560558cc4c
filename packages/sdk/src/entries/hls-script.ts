import type Hls from "hls.js";
import { pageNotes } from "../client/page-notes.ts";
import { guarded } from "../platform/guard.ts";
import { hlsConfig, installHls, type RivuletHlsConfig } from "../video/players/hls-adapter.ts";
import { type LazySegmentSource, lazySource } from "../video/players/lazy-source.ts";
import { pageSource } from "../video/players/page-source.ts";

/*
 * `rivulet-hls.js`. Between hls.js's script and the page's own, it needs no change to that. For players that bring their
 * own hls.js it sets the global `rivuletHls`.
 */

declare const window: {
  readonly Hls?: typeof Hls;
  rivuletHls?: (source?: LazySegmentSource) => RivuletHlsConfig;
};

guarded(() => {
  window.rivuletHls = (source) => hlsConfig(source ? lazySource(source) : pageSource);
  if (window.Hls) {
    installHls(window.Hls, hlsConfig(pageSource));
    pageNotes().hlsAt = performance.now();
  }
});
