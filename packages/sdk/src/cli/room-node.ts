/**
 * Rooms for Node.js, with the exports of `@rivulet/sdk/room`.
 * @module
 */
import type { MemberState, PublicRoom, Room, RoomOptions } from "../room/api.ts";
import { openRoom } from "../room/room.ts";
import { openNodeWorld } from "./node-client.ts";

export * from "../room/index.ts";

/**
 * Joins the room of a link, which keeps the process alive until `leave`. It returns at once, and never throws for the
 * network. Without the package node-datachannel, `ready` rejects with `unsupported-browser`.
 * @throws RivuletError `bad-link`, `bad-option`, `message-too-large`.
 */
export function joinRoom<State extends object = MemberState>(
  link: string | PublicRoom,
  options: RoomOptions<State>,
): Room<State> {
  return openRoom(link, options, openNodeWorld);
}
