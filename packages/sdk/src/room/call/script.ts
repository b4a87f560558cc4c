/** `rivulet-call.js`: calls for a script tag. */

import { guarded } from "../../platform/guard.ts";
import { capture, joinCall, RivuletError } from "./index.ts";

guarded(() => Object.assign(globalThis, { RivuletCall: { capture, joinCall, RivuletError } }));
