/**
 * Microphone, camera and screen among the members of a room. `call.ts` keeps a `pair.ts` for each member in the call;
 * a pair exchanges `signals.ts` through the room, and media through its `connection.ts`.
 */
export { RivuletError } from "../../base/errors.ts";
export * from "./api.ts";
export { joinCall } from "./call.ts";
export { capture } from "./capture.ts";
