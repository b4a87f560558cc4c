import { RivuletError } from "../base/errors.ts";
import { type ByeFrame, bye } from "./frames/bye.ts";
import { type ChainFrame, chain } from "./frames/chain.ts";
import { type ChunkFrame, chunk } from "./frames/chunk.ts";
import { type ExpectingFrame, expecting } from "./frames/expecting.ts";
import { type FetchingFrame, fetching } from "./frames/fetching.ts";
import { type FilesFrame, files } from "./frames/files.ts";
import { type GzipChunkFrame, gzipChunk } from "./frames/gzip-chunk.ts";
import { type HaveFrame, have } from "./frames/have.ts";
import { type HeaderOnlyFrame, headerOnly } from "./frames/header-only.ts";
import { type HelloFrame, hello } from "./frames/hello.ts";
import { type InterestedFrame, interested } from "./frames/interested.ts";
import { type IntroduceFrame, introduce } from "./frames/introduce.ts";
import { type OpenFrame, open } from "./frames/open.ts";
import { type PeersFrame, peers } from "./frames/peers.ts";
import { type ProofsFrame, proofs } from "./frames/proofs.ts";
import { type HitsFrame, hits, type QueryFrame, query } from "./frames/query.ts";
import { type RejectFrame, reject } from "./frames/reject.ts";
import { type RequestFrame, request } from "./frames/request.ts";
import { type RosterFrame, roster } from "./frames/roster.ts";
import { type SuggestFrame, suggest } from "./frames/suggest.ts";
import { checkSize, type FrameCodec, FrameReader, FrameWriter, malformed } from "./frames/wire.ts";
import { type WithheldFrame, withheld } from "./frames/withheld.ts";

/** Every frame that peers send over their data channel. Each type has a file in `frames/`, with its layout. */
export type Frame =
  | HelloFrame
  | OpenFrame
  | HaveFrame
  | WithheldFrame
  | InterestedFrame
  | FetchingFrame
  | ExpectingFrame
  | SuggestFrame
  | RequestFrame
  | ChunkFrame
  | GzipChunkFrame
  | RejectFrame
  | ByeFrame
  | PeersFrame
  | IntroduceFrame
  | RosterFrame
  | ChainFrame
  | ProofsFrame
  | FilesFrame
  | QueryFrame
  | HitsFrame
  | HeaderOnlyFrame<"close">
  | HeaderOnlyFrame<"choke">
  | HeaderOnlyFrame<"unchoke">
  | HeaderOnlyFrame<"cancel">
  | HeaderOnlyFrame<"ping">
  | HeaderOnlyFrame<"pong">;

const CODECS: { readonly [Type in Frame["type"]]: FrameCodec<Extract<Frame, { readonly type: Type }>> } = {
  hello,
  open,
  have,
  withheld,
  interested,
  fetching,
  expecting,
  suggest,
  request,
  chunk,
  "gzip-chunk": gzipChunk,
  reject,
  bye,
  peers,
  introduce,
  roster,
  chain,
  proofs,
  files,
  query,
  hits,
  close: headerOnly("close", 0x03),
  choke: headerOnly("choke", 0x06),
  unchoke: headerOnly("unchoke", 0x07),
  cancel: headerOnly("cancel", 0x09),
  ping: headerOnly("ping", 0x0c),
  pong: headerOnly("pong", 0x0d),
};

const BY_CODE = new Map(Object.values<FrameCodec<Frame>>(CODECS).map((codec) => [codec.code, codec]));

/** Writes one frame. Throws RivuletError `frame-too-large` for one that no peer would accept. */
export function encodeFrame(frame: Frame): Uint8Array {
  return writeFrame(frame).slice();
}

/** As `encodeFrame`, without a copy: the bytes are only valid until the next frame is written. */
export function writeFrame(frame: Frame): Uint8Array {
  const codec: FrameCodec<Frame> = CODECS[frame.type];
  const writer = new FrameWriter(codec.code, frame);
  codec.write(writer, frame);
  return writer.bytes;
}

/**
 * Reads one frame. Its data is a view into `bytes`, which the caller must not change afterwards.
 * @throws RivuletError `frame-too-large`, `frame-unknown-type` or `frame-malformed`.
 */
export function decodeFrame(bytes: Uint8Array): Frame {
  checkSize(bytes.byteLength);
  const reader = new FrameReader(bytes);
  const codec = BY_CODE.get(reader.code);
  if (!codec) throw new RivuletError("frame-unknown-type", `Unknown frame type ${reader.code}.`);
  const frame = { type: codec.type, ...reader.header, ...codec.read(reader) } as Frame;
  if (reader.left > 0) throw malformed("too long");
  return frame;
}
