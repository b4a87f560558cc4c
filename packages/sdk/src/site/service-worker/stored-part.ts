import { KIB, MIB, toHex } from "../../base/bytes.ts";
import { hashOf, matchesHash } from "../../bodies/piece-verifier.ts";
import type { BodyPart } from "../../bodies/resumable-body.ts";
import { readVerified, type WholeFile, wholeFilePart } from "../../bodies/whole-file.ts";
import type { ByteRange } from "../../client/response.ts";
import { DEADLINE_MS } from "../../platform/store/deadline.ts";
import {
  deleteWholeFile,
  fileKey,
  findPieces,
  readWholeFile,
  recordKeys,
  recordsWith,
} from "../../platform/store/whole-files.ts";
import { resultWithin } from "../../platform/timers.ts";
import type { ListedFile } from "./listed-files.ts";

/** How much is read from the store in one transaction. A small one ends sooner, and large ones cost less CPU. */
const MIN_BATCH_BYTES = 1 * MIB;
const MAX_BATCH_BYTES = 4 * MIB;

/** The pieces of a smaller file are read in one transaction too. */
export const MIN_JOINED_BYTES = MIN_BATCH_BYTES;

export interface StoredPart extends BodyPart {
  /** Set if the store has the file as one record. */
  readonly whole: WholeFile | undefined;
  /** Counts the rest as used: the page reads that record itself. */
  skip(): void;
}

/** Undefined if the store fails or is late. */
function inTime<Result>(reading: Promise<Result>): Promise<Result | undefined> {
  return resultWithin(DEADLINE_MS, reading).catch(() => undefined);
}

/** The pieces' keys in the store. By default, those of all. */
export function namesOf(
  listed: ListedFile,
  first = 0,
  count = Math.ceil(listed.sizeBytes / listed.pieceBytes),
): string[] {
  return Array.from({ length: count }, (_, at) => toHex(hashOf(listed, first + at)));
}

/** The stored ones of `count` pieces, unverified. */
async function readPieces(
  listed: ListedFile,
  first: number,
  count: number,
): Promise<(Uint8Array | undefined)[]> {
  return (await inTime(findPieces(namesOf(listed, first, count)))) ?? [];
}

async function wholeFileOf({
  root,
  sizeBytes,
  pieceBytes,
  hashes,
}: ListedFile): Promise<WholeFile | undefined> {
  const blob = sizeBytes >= MIN_JOINED_BYTES ? await inTime(readWholeFile(fileKey(root))) : undefined;
  return blob && { blob, sizeBytes, pieceBytes, hashes };
}

/** Ends at the first piece that is missing or damaged. */
export function piecesPart(listed: ListedFile, { start, end }: ByteRange): BodyPart {
  const { pieceBytes, sizeBytes } = listed;
  const endPiece = Math.ceil(end / pieceBytes);
  let position = start;
  let nextPiece = Math.floor(start / pieceBytes);
  let batch: (Uint8Array | undefined)[] = [];
  const batches: Promise<typeof batch>[] = [];
  /** The disk works ahead of the page, by as much as the page has taken, up to one batch. */
  const readAhead = () => {
    const aheadBytes = Math.min(MAX_BATCH_BYTES, position - start);
    if (nextPiece >= endPiece || nextPiece * pieceBytes > position + aheadBytes) return;
    const count = Math.ceil(Math.min(MAX_BATCH_BYTES, MIN_BATCH_BYTES + 2 * aheadBytes) / pieceBytes);
    batches.push(readPieces(listed, nextPiece, Math.min(count, endPiece - nextPiece)));
    nextPiece += count;
  };
  const read = async (): Promise<Uint8Array | undefined> => {
    const piece = Math.floor(position / pieceBytes);
    if (position >= end) return undefined;
    readAhead();
    if (batch.length === 0) batch = (await batches.shift()) ?? [];
    const bytes = batch.shift();
    const length = Math.min(pieceBytes, sizeBytes - piece * pieceBytes);
    // The engine deletes damaged pieces when it reads them itself.
    if (!bytes || bytes.byteLength !== length || !(await matchesHash(listed, piece, bytes))) return undefined;
    const wanted = bytes.subarray(position - piece * pieceBytes, Math.min(length, end - piece * pieceBytes));
    position += wanted.byteLength;
    return wanted;
  };
  return { read, cancel: () => undefined };
}

/**
 * What the store has of a range, from its first byte on; undefined when it does not have that. `onUsed` is called at the end,
 * with what was read.
 */
export async function storedPart(
  listed: ListedFile,
  range: ByteRange,
  onUsed: (used: ByteRange) => void,
): Promise<StoredPart | undefined> {
  const whole = await wholeFileOf(listed);
  const part = whole
    ? wholeFilePart(whole, range, (one) => readVerified(whole, one))
    : piecesPart(listed, range);
  const read = () =>
    part.read().catch(() => inTime(deleteWholeFile(fileKey(listed.root))).then(() => undefined));
  let first = await read();
  if (!first) return undefined;
  let position = range.start;
  let reportedEnd = position;
  const reportUsed = () => {
    if (position > reportedEnd) onUsed({ start: reportedEnd, end: position });
    reportedEnd = position;
  };
  return {
    whole,
    async read() {
      const bytes = first ?? (await read());
      first = undefined;
      if (bytes) position = Math.min(range.end, position + bytes.byteLength);
      else reportUsed();
      return bytes;
    },
    skip() {
      position = range.end;
      reportUsed();
    },
    cancel: reportUsed,
  };
}

/** Whether the store has the piece with this byte. */
export async function isStored(listed: ListedFile, at: number): Promise<boolean> {
  return (await storedPart(listed, { start: at, end: at + 1 }, () => undefined)) !== undefined;
}

/** A store that has the first and the last piece most likely has all. Their bytes are not read. */
export async function seemsStored(listed: ListedFile, { start, end }: ByteRange): Promise<boolean> {
  if (await wholeFileOf(listed)) return true;
  const ends = [start, end - 1].flatMap((at) => namesOf(listed, Math.floor(at / listed.pieceBytes), 1));
  return (await inTime(recordsWith(ends))) !== undefined;
}

/** Exact, because a player that has begun may have loaded just a file's two ends. */
export async function isAllStored(listed: ListedFile): Promise<boolean> {
  if (await wholeFileOf(listed)) return true;
  return (await isStored(listed, 0)) && (await storedStartBytes(listed)) === listed.sizeBytes;
}

/** How many bytes of a file the store has without a gap, from its first on. They are not read. */
export async function storedStartBytes(listed: ListedFile): Promise<number> {
  const keys = (await inTime(recordKeys(namesOf(listed)))) ?? [undefined];
  return keys.includes(undefined) ? keys.indexOf(undefined) * listed.pieceBytes : listed.sizeBytes;
}

/** How far ahead the store is searched for the end of a gap. */
const GAP_BYTES = 4 * MIB;
/** Fewer stored bytes in a row are not worth another request. */
const WORTH_SKIPPING_BYTES = 128 * KIB;

/** Where the store can resume a range whose first piece it lacks; the range's end when it cannot soon. */
export async function gapEnd(listed: ListedFile, { start, end }: ByteRange): Promise<number> {
  const { pieceBytes } = listed;
  const first = Math.floor(start / pieceBytes) + 1;
  const count = Math.ceil(Math.min(end, start + GAP_BYTES) / pieceBytes) - first;
  if (count <= 0) return end;
  const stored = await readPieces(listed, first, count);
  const inRow = Math.ceil(WORTH_SKIPPING_BYTES / pieceBytes);
  const at = stored.findIndex((_, i) => stored.slice(i, i + inRow).every(Boolean));
  return at < 0 ? end : (first + at) * pieceBytes;
}
