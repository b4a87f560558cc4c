import { MAX_CHUNK_BYTES } from "../limits.ts";
import type { Payload } from "../payload.ts";
import { chunk } from "./chunk.ts";
import { type FrameCodec, type FrameHeader, malformed } from "./wire.ts";

/*
 *   8                 12                16
 *   +--------+--------+--------+--------+--------   …   --------+
 *   | piece (u32)     | offset (u32)    | gzip member           |
 *   +--------+--------+--------+--------+--------   …   --------+
 *
 * A chunk whose data is one gzip member (RFC 1952), which is shorter than the data. Only between peers that announced
 * `CAN_GZIP`.
 */
export interface GzipChunkFrame extends FrameHeader {
  readonly type: "gzip-chunk";
  readonly piece: number;
  readonly offset: number;
  readonly data: Payload;
}

/** A header, an empty block and a trailer. */
const MIN_GZIP_BYTES = 20;

export const gzipChunk: FrameCodec<GzipChunkFrame> = {
  type: "gzip-chunk",
  code: 0x1c,
  write: (body, frame) => chunk.write(body, { ...frame, type: "chunk" }),
  read: (body) => {
    const [piece, offset, data] = [body.uint(4), body.uint(4), body.raw(body.left)];
    const length = data.byteLength < MIN_GZIP_BYTES ? 0 : inflatedLength(data);
    if (length <= data.byteLength || length > MAX_CHUNK_BYTES) throw malformed("bad chunk length");
    return { piece, offset, data };
  },
};

/** The length that a gzip member claims for its data: its last four bytes, little-endian. */
export function inflatedLength({ buffer, byteOffset, byteLength }: Uint8Array): number {
  return new DataView(buffer, byteOffset + byteLength - 4, 4).getUint32(0, true);
}
