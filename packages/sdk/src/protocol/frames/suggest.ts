import { MAX_SUGGESTED_PIECES } from "../limits.ts";
import type { FrameCodec, FrameHeader } from "./wire.ts";

/*
 *   8                                 12
 *   +--------+--------+--------+--------+----
 *   | piece (u32)                       | …      none to 256 pieces
 *   +--------+--------+--------+--------+----
 *
 * Pieces that the sender prefers to upload to this peer (BEP 6: Suggest Piece), in addition to those of earlier frames.
 * An empty list withdraws all suggestions.
 */
export interface SuggestFrame extends FrameHeader {
  readonly type: "suggest";
  readonly pieces: readonly number[];
}

export const suggest: FrameCodec<SuggestFrame> = {
  type: "suggest",
  code: 0x13,
  write: (body, { pieces }) => {
    for (const piece of pieces) body.uint(4, piece);
  },
  read: (body) => ({ pieces: body.list(4, MAX_SUGGESTED_PIECES, () => body.uint(4)) }),
};
