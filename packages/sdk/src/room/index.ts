/**
 * Rooms: end-to-end encrypted group messaging among everyone who has the invite URL.
 *
 * room.ts is what the page holds. A message goes through messages.ts and parts.ts into mesh/: broadcast.ts to all,
 * unicast.ts to one. There dialler.ts finds neighbours, and roster.ts has the routes to all other members.
 * @module
 */
import type { MemberState, PublicRoom, Room, RoomOptions } from "./api.ts";
import { pagePlatform } from "./page-platform.ts";
import { openRoom } from "./room.ts";

export { type ErrorCode, RivuletError } from "../base/errors.ts";
export * from "./api.ts";
export { newMemberKey } from "./keys.ts";
export { newRoomLink, type RoomLink, readRoomLink } from "./link.ts";
export { pageRoomLink } from "./page-link.ts";

/**
 * Joins a room. It returns immediately, and never throws for network errors.
 * @throws RivuletError `bad-link`, `bad-option`, `message-too-large`, `insecure-context`, `unsupported-browser`.
 */
export function joinRoom<State extends object = MemberState>(
  link: string | PublicRoom,
  options: RoomOptions<State>,
): Room<State> {
  return openRoom(link, options, pagePlatform);
}
