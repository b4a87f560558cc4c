/** `rivulet-call.js`: calls for a script tag. */
import { capture, joinCall, RivuletError } from "./index.ts";

Object.assign(globalThis, { RivuletCall: { capture, joinCall, RivuletError } });
