import { PEER_ID_BYTES, type PeerId, parsePeerId } from "../../base/ids.ts";
import type { FrameCodec, FrameHeader } from "./wire.ts";

/*
 *   8                 10                               26
 *   +--------+--------+--------+--------   …   --------+
 *   | version (u16)   | peer id                        |
 *   +--------+--------+--------+--------   …   --------+
 *
 * The first frame that each side sends. The other side disconnects if it does not support the version. The header's
 * `request` holds the sender's capabilities; see capabilities.ts.
 */
export interface HelloFrame extends FrameHeader {
  readonly type: "hello";
  readonly version: number;
  readonly peer: PeerId;
}

export const hello: FrameCodec<HelloFrame> = {
  type: "hello",
  code: 0x01,
  write: (body, { version, peer }) => void body.uint(2, version).id(peer),
  read: (body) => ({ version: body.uint(2), peer: body.id(PEER_ID_BYTES, parsePeerId) }),
};
