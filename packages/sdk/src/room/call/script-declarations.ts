// The types of `@rivulet/sdk/rivulet-call.js`.
import type { capture, joinCall, RivuletError } from "./index.ts";

declare global {
  /** Set by `rivulet-call.js`. */
  var RivuletCall: { capture: typeof capture; joinCall: typeof joinCall; RivuletError: typeof RivuletError };
}
