// The types of `@rivulet/sdk/rivulet.js`. tsconfig.json leaves this file out, so that no source can rely on the global.
import type { RivuletGlobal } from "../page/tag/global.ts";

export type { RivuletGlobal };

declare global {
  // A variable, since a member of `Window` would collide with the one that a site has declared for itself.
  var Rivulet: RivuletGlobal;
}
