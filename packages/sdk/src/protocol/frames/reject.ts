import { type FrameCodec, type FrameHeader, readOneOf, writeOneOf } from "./wire.ts";

/*
 *   8        9
 *   +--------+
 *   | reason |    1 choked   2 not had, or no longer   3 busy: too many requests are queued
 *   +--------+
 *
 * The request with the same number will get no chunk.
 */
export interface RejectFrame extends FrameHeader {
  readonly type: "reject";
  readonly reason: RejectReason;
}

const REASONS = ["choked", "not-had", "busy"] as const;
export type RejectReason = (typeof REASONS)[number];

export const reject: FrameCodec<RejectFrame> = {
  type: "reject",
  code: 0x0b,
  write: (body, frame) => writeOneOf(body, REASONS, frame.reason),
  read: (body) => ({ reason: readOneOf(body, REASONS) }),
};
