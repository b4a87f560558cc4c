/**
 * Rooms: people who have one link talk to each other, and no server can listen.
 *
 * room.ts is what the page holds. A message goes through messages.ts and parts.ts into mesh/: broadcast.ts to all,
 * unicast.ts to one. There dialler.ts finds neighbours, and roster.ts knows the way to everybody else.
 * @module
 */
import type { MemberState, PublicRoom, Room, RoomOptions } from "./api.ts";
import { pagePlatform } from "./page-platform.ts";
import { openRoom } from "./room.ts";

export { type ErrorCode, RivuletError } from "../base/errors.ts";
export type {
  AskOptions,
  Library,
  LibraryEntry,
  LibraryShare,
  Member,
  MemberId,
  MemberState,
  MessageOptions,
  MessageProgress,
  PublicRoom,
  Room,
  RoomEvents,
  RoomOptions,
  RoomServers,
  RoomStatus,
  Topic,
} from "./api.ts";
export { newMemberKey } from "./keys.ts";
export { newRoomLink, type RoomLink, readRoomLink } from "./link.ts";

/**
 * Joins the room of a link. It returns at once, and never throws for the network.
 * @throws RivuletError `bad-link`, `bad-option`, `message-too-large`, `insecure-context`, `unsupported-browser`.
 */
export function joinRoom<State extends object = MemberState>(
  link: string | PublicRoom,
  options: RoomOptions<State>,
): Room<State> {
  return openRoom(link, options, pagePlatform);
}
