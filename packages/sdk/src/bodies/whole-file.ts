import { KIB, MIB } from "../base/bytes.ts";
import type { ByteRange } from "../client/response.ts";
import { type Hashed, matchesHashes } from "./piece-verifier.ts";
import type { BodyPart } from "./resumable-body.ts";

/** A complete file from the store. A disk may return other bytes than it was given, without an error. */
export interface WholeFile extends Hashed {
  readonly blob: Blob;
}

/** A small read ends sooner, and large ones cost less CPU. */
const MIN_READ_BYTES = 128 * KIB;
/** Also how much is hashed in one task, since browsers copy what they hash. No piece is larger. */
const MAX_READ_BYTES = 4 * MIB;

/** @throws if the bytes are damaged, or cannot be read. */
export async function readVerified(
  file: WholeFile,
  { start, end }: ByteRange,
): Promise<Uint8Array<ArrayBuffer>> {
  const { blob, pieceBytes, sizeBytes } = file;
  const from = start - (start % pieceBytes);
  const to = Math.min(sizeBytes, Math.ceil(end / pieceBytes) * pieceBytes);
  const bytes = new Uint8Array(await blob.slice(from, to).arrayBuffer());
  const batchBytes = Math.ceil(MAX_READ_BYTES / pieceBytes) * pieceBytes;
  let isIntact = bytes.byteLength === to - from;
  for (let at = 0; isIntact && at < bytes.byteLength; at += batchBytes)
    isIntact = await matchesHashes(file, from + at, bytes.subarray(at, at + batchBytes));
  if (!isIntact) throw new TypeError("The stored file is damaged.");
  return bytes.subarray(start - from, end - from);
}

/** The bytes of a range, from `read`. Once the reader has come back for more, the disk works one read ahead of it. */
export function wholeFilePart(
  { pieceBytes }: Pick<Hashed, "pieceBytes">,
  range: ByteRange,
  read: (range: ByteRange) => Promise<Uint8Array>,
): BodyPart {
  let start = range.start;
  let ahead: Promise<Uint8Array> | undefined;
  const readNext = () => {
    if (start >= range.end) return undefined;
    const wantedBytes = Math.min(MAX_READ_BYTES, MIN_READ_BYTES + 2 * (start - range.start));
    const end = Math.min(range.end, Math.ceil((start + wantedBytes) / pieceBytes) * pieceBytes);
    const reading = read({ start, end });
    // The reader may never ask for it.
    reading.catch(() => undefined);
    start = end;
    return reading;
  };
  return {
    async read() {
      const isFirst = start === range.start;
      const reading = ahead ?? readNext();
      ahead = isFirst ? undefined : readNext();
      return reading;
    },
    cancel: () => undefined,
  };
}
