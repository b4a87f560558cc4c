/**
 * Rooms for Node.js, with the exports of `@rivulet/sdk/room`.
 * @module
 */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { openNodePlatform } from "../platform/node/peer-platform.ts";
import type { MemberState, PublicRoom, Room, RoomOptions } from "./api.ts";
import { openRoom, type RoomPlatform } from "./room.ts";

export * from "./index.ts";
export { loadMemberKey } from "./key-file.ts";

/**
 * Joins a room, which keeps the process alive until `leave`. It returns immediately, and never throws for network
 * errors. Without the package node-datachannel, `ready` rejects with `unsupported-browser`.
 * @throws RivuletError `bad-link`, `bad-option`, `message-too-large`.
 */
export function joinRoom<State extends object = MemberState>(
  link: string | PublicRoom,
  options: RoomOptions<State>,
): Room<State> {
  return openRoom(link, options, openPlatform);
}

/** After a room is left. The later ones are for connections that are slow to end. */
const COLLECT_AFTER_MS = [100, 2000, 20_000];
let collections: ReturnType<typeof setTimeout>[] = [];

/**
 * A closed channel of node-datachannel keeps the process alive until it is collected as garbage, which in an idle process
 * may never happen. The binding's `cleanup` would close the channels of the whole process.
 */
async function openPlatform(): Promise<RoomPlatform> {
  const platform = await openNodePlatform();
  return {
    ...platform,
    async close() {
      await platform.close();
      for (const timer of collections) clearTimeout(timer);
      collections = COLLECT_AFTER_MS.map((delayMs) => setTimeout(collectGarbage, delayMs).unref());
    },
  };
}

function collectGarbage(): void {
  if (globalThis.gc) return void globalThis.gc();
  setFlagsFromString("--expose-gc");
  runInNewContext("gc()");
  setFlagsFromString("--no-expose-gc");
}
