import { MAX_FETCHING_RUNS } from "../limits.ts";
import type { PieceRun } from "../piece-run.ts";
import { type FrameCodec, type FrameHeader, readRuns, writeRuns } from "./wire.ts";

/*
 *   8                                 12                                  16
 *   +--------+--------+--------+--------+--------+--------+--------+--------+----
 *   | first piece (u32)                 | count (u32)                       | …   none to 16 runs
 *   +--------+--------+--------+--------+--------+--------+--------+--------+----
 *
 * What the sender is fetching from the origin now; replaces its last such frame. Neighbours that want the same
 * pieces, and can wait, leave them to the sender.
 */
export interface FetchingFrame extends FrameHeader {
  readonly type: "fetching";
  readonly runs: readonly PieceRun[];
}

export const fetching: FrameCodec<FetchingFrame> = {
  type: "fetching",
  code: 0x14,
  write: (body, { runs }) => writeRuns(body, runs),
  read: (body) => ({ runs: readRuns(body, MAX_FETCHING_RUNS) }),
};
