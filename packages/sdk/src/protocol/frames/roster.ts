import { PEER_ID_BYTES, type PeerId, parsePeerId } from "../../base/ids.ts";
import { MAX_ROSTER_ENTRIES } from "../limits.ts";
import { type FrameCodec, type FrameHeader, malformed } from "./wire.ts";

/*
 *   8                                24       25
 *   +--------+--------   …   --------+--------+----
 *   | peer id                        | age    | …      one to 24 entries
 *   +--------+--------   …   --------+--------+----
 *
 * The content's origin fetchers, and the next in rank, as far as the sender knows. The age is the time
 * since a member's last heartbeat, in units of 250 ms, rounded up, with one more for each hop. An age of 255 about
 * the sender itself withdraws it.
 */
export interface RosterFrame extends FrameHeader {
  readonly type: "roster";
  readonly entries: readonly RosterEntry[];
}

export interface RosterEntry {
  readonly peer: PeerId;
  readonly age: number;
}

export const roster: FrameCodec<RosterFrame> = {
  type: "roster",
  code: 0x12,
  write: (body, { entries }) => {
    for (const { peer, age } of entries) body.id(peer).uint(1, age);
  },
  read: (body) => {
    const entries = body.list(PEER_ID_BYTES + 1, MAX_ROSTER_ENTRIES, () => ({
      peer: body.id(PEER_ID_BYTES, parsePeerId),
      age: body.uint(1),
    }));
    if (entries.length === 0) throw malformed("empty roster");
    return { entries };
  },
};
