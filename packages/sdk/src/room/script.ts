import { joinRoom, newMemberKey, newRoomLink, RivuletError, readRoomLink } from "./index.ts";

/* `rivulet-room.js`: the functions of `@rivulet/sdk/room` for a script tag. */

const room = { joinRoom, newMemberKey, newRoomLink, readRoomLink, RivuletError };

declare global {
  /** Set by `rivulet-room.js`. */
  var RivuletRoom: typeof room;
}

globalThis.RivuletRoom = room;
