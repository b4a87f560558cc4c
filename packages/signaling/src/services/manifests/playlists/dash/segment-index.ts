import { ifValid } from "../../../../json/read.ts";
import type { ByteRange } from "../../common/section.ts";

/**
 * Reads the `sidx` box (ISO/IEC 14496-12 §8.16.3) among the boxes in `bytes`, which begin at `offset` of their file.
 * Undefined if there is none, or it is truncated or refers to further indexes.
 */
export function readSidx(bytes: Buffer, offset: number): readonly ByteRange[] | undefined {
  return ifValid(() => {
    let box = 0;
    while (bytes.toString("latin1", box + 4, box + 8) !== "sidx") box += Math.max(8, bytes.readUInt32BE(box));
    const isLarge = bytes.readUInt32BE(box) === 1;
    const boxBytes = isLarge ? Number(bytes.readBigUInt64BE(box + 8)) : bytes.readUInt32BE(box);
    const body = bytes.subarray(box + (isLarge ? 16 : 8));
    const width = body.readUInt8(0) === 0 ? 4 : 8;
    const firstOffset = width === 4 ? body.readUInt32BE(16) : Number(body.readBigUInt64BE(20));
    let next = offset + box + boxBytes + firstOffset;
    const references = 16 + 2 * width;
    const found: ByteRange[] = [];
    for (let index = 0; index < body.readUInt16BE(references - 2); index++) {
      const sizeBytes = body.readInt32BE(references + 12 * index);
      // The sign bit marks a reference to another index.
      if (sizeBytes <= 0) return undefined;
      found.push({ offset: next, sizeBytes });
      next += sizeBytes;
    }
    return Number.isSafeInteger(next) ? found : undefined;
  });
}

/** EBML element ids (RFC 9559 §5.1). */
const ID = {
  segment: 0x18538067,
  cues: 0x1c53bb6b,
  cuePoint: 0xbb,
  cueTrackPositions: 0xb7,
  cueClusterPosition: 0xf1,
} as const;

/** Reads the `Cues` of a WebM file. `head`: the start of the file. The last subsegment ends with the `Segment` element. */
export function readCues(bytes: Buffer, head: Buffer): readonly ByteRange[] | undefined {
  return ifValid(() => {
    const segment = child(head, ID.segment);
    const positions: number[] = [];
    for (const { id, data } of elements(child(bytes, ID.cues).data)) {
      if (id !== ID.cuePoint) continue;
      const position = integer(child(child(data, ID.cueTrackPositions).data, ID.cueClusterPosition).data);
      if (position > (positions.at(-1) ?? -1)) positions.push(position);
    }
    return positions.flatMap((position, index) => {
      const end = positions[index + 1] ?? segment.sizeBytes;
      const isValid = end > position && Number.isSafeInteger(segment.offset + end);
      return isValid ? { offset: segment.offset + position, sizeBytes: end - position } : [];
    });
  });
}

interface EbmlElement {
  readonly id: number;
  /** Of its data. */
  readonly offset: number;
  readonly sizeBytes: number;
  /** As much as was loaded. */
  readonly data: Buffer;
}

function* elements(bytes: Buffer): Generator<EbmlElement> {
  // The leading zeros of a variable-size integer give its width (RFC 8794 §4).
  const widthAt = (at: number) => Math.clz32(bytes.readUInt8(at)) - 23;
  for (let at = 0; at < bytes.length;) {
    const sizeAt = at + widthAt(at);
    const width = widthAt(sizeAt);
    const offset = sizeAt + width;
    const sizeBytes = integer(bytes.subarray(sizeAt + 1, offset), bytes.readUInt8(sizeAt) & (0xff >> width));
    yield {
      id: integer(bytes.subarray(at, sizeAt)),
      offset,
      sizeBytes,
      data: bytes.subarray(offset, offset + sizeBytes),
    };
    at = offset + sizeBytes;
  }
}

function child(bytes: Buffer, id: number): EbmlElement {
  for (const element of elements(bytes)) if (element.id === id) return element;
  throw new RangeError("An EBML element is missing.");
}

function integer(bytes: Buffer, high = 0): number {
  return bytes.reduce((value, byte) => value * 256 + byte, high);
}
