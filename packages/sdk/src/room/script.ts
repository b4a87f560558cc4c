import { guarded } from "../platform/guard.ts";
import { joinRoom, newMemberKey, newRoomLink, pageRoomLink, RivuletError, readRoomLink } from "./index.ts";

/* `rivulet-room.js`: the functions of `@rivulet/sdk/room` for a script tag. */

const room = { joinRoom, newMemberKey, newRoomLink, pageRoomLink, readRoomLink, RivuletError };

declare global {
  /** Set by `rivulet-room.js`. */
  var RivuletRoom: typeof room;
}

guarded(() => Object.assign(globalThis, { RivuletRoom: room }));
