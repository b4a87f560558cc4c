import { warnOfOtherVersion } from "../platform/console.ts";
import { measureInPage } from "./measuring.ts";
import type { SegmentSource } from "./segment-source.ts";

declare const window: {
  readonly Rivulet?: { readonly version?: string; readonly current?: SegmentSource };
};

/** The instance of the page's `rivulet.js`. That may be loaded later or never: segments then come from the origin. */
export const PAGE_SOURCE: SegmentSource = {
  fetch(url, init) {
    if (!window.Rivulet?.current) return fetch(url, init);
    warnOfOtherVersion("rivulet.js", window.Rivulet.version);
    return window.Rivulet.current.fetch(url, init);
  },
  bypassed: (bytes) => window.Rivulet?.current?.bypassed?.(bytes),
  pausePrefetch: (playlist) => window.Rivulet?.current?.pausePrefetch?.(playlist),
  measure: measureInPage,
  get authHeaders() {
    return window.Rivulet?.current?.authHeaders;
  },
  get line() {
    return window.Rivulet?.current?.line;
  },
};
