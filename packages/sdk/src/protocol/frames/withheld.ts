import type { FrameCodec, FrameHeader } from "./wire.ts";

/*
 *   8                                 12
 *   +--------+--------+--------+--------+
 *   | a piece of a file (u32)           |
 *   +--------+--------+--------+--------+
 *
 * The sender will not upload that file, and withdraws its pieces of it. A later `have` offers them again.
 */
export interface WithheldFrame extends FrameHeader {
  readonly type: "withheld";
  readonly piece: number;
}

export const withheld: FrameCodec<WithheldFrame> = {
  type: "withheld",
  code: 0x16,
  write: (body, { piece }) => body.uint(4, piece),
  read: (body) => ({ piece: body.uint(4) }),
};
