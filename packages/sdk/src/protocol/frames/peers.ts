import { PEER_ID_BYTES, type PeerId, parsePeerId } from "../../base/ids.ts";
import { MAX_EXCHANGED_PEERS } from "../limits.ts";
import { type FrameCodec, type FrameHeader, type FrameReader, malformed, readFlag } from "./wire.ts";

/*
 *   8        9        10                       26
 *   +--------+--------+--------   …   --------+--------+----   --------   …   --------+----
 *   | added  | dropped| peer id               | flags  | …   | peer id                 | …
 *   +--------+--------+--------   …   --------+--------+----   --------   …   --------+----
 *
 * Peer exchange (BEP 11): which peers the sender is connected to over this content, as changes since its last such
 * frame. At most 50 are added and 50 dropped, once a minute. Flags: 1 when that peer has every piece.
 */
export interface PeersFrame extends FrameHeader {
  readonly type: "peers";
  readonly added: readonly ExchangedPeer[];
  readonly dropped: readonly PeerId[];
}

export interface ExchangedPeer {
  readonly peer: PeerId;
  readonly complete: boolean;
}

export const peers: FrameCodec<PeersFrame> = {
  type: "peers",
  code: 0x10,
  write: (body, { added, dropped }) => {
    body.uint(1, added.length).uint(1, dropped.length);
    for (const { peer, complete } of added) body.id(peer).uint(1, Number(complete));
    for (const peer of dropped) body.id(peer);
  },
  read: (body) => {
    const [added, dropped] = [readCount(body), readCount(body)];
    const readPeer = () => body.id(PEER_ID_BYTES, parsePeerId);
    return {
      added: Array.from({ length: added }, () => ({ peer: readPeer(), complete: readFlag(body) })),
      dropped: Array.from({ length: dropped }, readPeer),
    };
  },
};

function readCount(body: FrameReader): number {
  const count = body.uint(1);
  if (count > MAX_EXCHANGED_PEERS) throw malformed("too many peers");
  return count;
}
