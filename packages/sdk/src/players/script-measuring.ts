import type { measureInPage as inModules } from "./measuring.ts";
import type { SegmentSource } from "./segment-source.ts";

declare const window: { readonly Rivulet?: { readonly current?: SegmentSource } };

/** Replaces `measuring.ts` in the players' scripts, which need no second copy of the code that `rivulet.js` has. */
export const measureInPage: typeof inModules = (media, player) =>
  window.Rivulet?.current?.measure?.(media, player);
