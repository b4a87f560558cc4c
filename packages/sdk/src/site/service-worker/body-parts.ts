import { concatBytes, KIB, MIB, toHex } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import { hashOf, matchesHash, PieceVerifier } from "../../bodies/piece-verifier.ts";
import type { BodyPart } from "../../bodies/resumable-body.ts";
import type { ByteRange } from "../../client/response.ts";
import { DEADLINE_MS } from "../../platform/store/deadline.ts";
import { hasPieces, readPieces } from "../../platform/store/listed-files.ts";
import { resultWithin } from "../../platform/timers.ts";
import type { ListedFile } from "./listed-files.ts";

/** How much is read from the store in one transaction. A small one ends sooner, and large ones cost less CPU. */
const MIN_BATCH_BYTES = 1 * MIB;
const MAX_BATCH_BYTES = 4 * MIB;

/** The stored ones of `count` pieces, unverified; none if the store fails or is late. */
async function readInTime(
  listed: ListedFile,
  first: number,
  count: number,
): Promise<(Uint8Array | undefined)[]> {
  const reading = readPieces(namesOf(listed, first, count));
  return (await resultWithin(DEADLINE_MS, reading).catch(() => undefined)) ?? [];
}

function namesOf(listed: ListedFile, first: number, count: number): string[] {
  return Array.from({ length: count }, (_, at) => toHex(hashOf(listed, first + at)));
}

/**
 * What the store has of a range, from its first byte on; undefined when it does not have that. `onUsed` is called at the end,
 * with what was read.
 */
export async function storedPart(
  listed: ListedFile,
  { start, end }: ByteRange,
  onUsed: (used: ByteRange) => void,
): Promise<BodyPart | undefined> {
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
    batches.push(readInTime(listed, nextPiece, Math.min(count, endPiece - nextPiece)));
    nextPiece += count;
  };
  const readPiece = async (): Promise<Uint8Array | undefined> => {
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
  let first = await readPiece();
  if (!first) return undefined;
  let reportedEnd = start;
  const reportUsed = () => {
    // The first piece is read before the origin has confirmed the file, and may never reach the page.
    if (first) return;
    if (position > reportedEnd) onUsed({ start: reportedEnd, end: position });
    reportedEnd = position;
  };
  return {
    read: async () => {
      const bytes = first ?? (await readPiece());
      first = undefined;
      if (!bytes) reportUsed();
      return bytes;
    },
    cancel: reportUsed,
  };
}

/** Whether the store has the piece with this byte. */
export async function isStored(listed: ListedFile, at: number): Promise<boolean> {
  return (await storedPart(listed, { start: at, end: at + 1 }, () => undefined)) !== undefined;
}

/** A store that has the first and the last piece most likely has all. */
export async function seemsStored(listed: ListedFile, { start, end }: ByteRange): Promise<boolean> {
  return (await isStored(listed, start)) && isStored(listed, end - 1);
}

/** Exact, because a player that has begun may have loaded just a file's two ends. */
export async function isAllStored(listed: ListedFile): Promise<boolean> {
  if (!(await isStored(listed, 0))) return false;
  const looking = hasPieces(namesOf(listed, 0, Math.ceil(listed.sizeBytes / listed.pieceBytes)));
  return (await resultWithin(DEADLINE_MS, looking).catch(() => false)) === true;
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
  const stored = await readInTime(listed, first, count);
  const inRow = Math.ceil(WORTH_SKIPPING_BYTES / pieceBytes);
  const at = stored.findIndex((_, i) => stored.slice(i, i + inRow).every(Boolean));
  return at < 0 ? end : (first + at) * pieceBytes;
}

export interface NetworkPart extends BodyPart {
  /** False when bytes were sent that may belong to another version than the listed one, whose bytes must not follow them. */
  canBeContinued(): boolean;
  /** True when the response broke off, or ended without a byte of the range. */
  hasFailed(): boolean;
  /** The bytes that were sent of a piece that is not complete, and so not verified. */
  unverified(): Uint8Array;
  /** `listed`: everything was sent, and each piece matched its hash. `other`: some piece did not. */
  match(): "listed" | "other" | "unknown";
}

/** What the network brings of a range, through a `PieceVerifier`. It ends after a piece as soon as peers can continue. */
export function networkPart(parts: {
  readonly listed: ListedFile;
  readonly response: Response;
  /** The response's first byte within the file. With `strict` this is the first byte of a piece. */
  readonly from: number;
  readonly range: ByteRange;
  /**
   * True for the rest of a response that has begun: pieces are sent only after they matched their hashes. Otherwise bytes are
   * sent as they arrive.
   */
  readonly strict: boolean;
  readonly adopt: (offset: number, bytes: Uint8Array) => void;
  /** Called with the size of each chunk of the response. */
  readonly onRead?: ((bytes: number) => void) | undefined;
  /** Called at the first byte of each piece, with the origin's rate: `Infinity` while that is unknown. */
  readonly canPeersContinue: (start: number, bytesPerSecond: number) => boolean;
}): NetworkPart {
  const { listed, range, strict, from } = parts;
  const { pieceBytes, sizeBytes } = listed;
  const reader = parts.response.body?.getReader();
  const verifier = new PieceVerifier(listed, from, parts.adopt);
  let sentEnd = range.start;
  let unread = new Uint8Array();
  let hasThrown = false;
  let isOver = false;
  /** Only the time spent waiting for the origin: a player reads more slowly than it sends. */
  let waitedMs = 0;
  const canPeersContinue = () =>
    verifier.position % pieceBytes === 0 &&
    verifier.isRight &&
    parts.canPeersContinue(sentEnd, (Math.max(1, verifier.position - from) * second) / waitedMs);
  /** The next bytes of the current piece; none at the end of the response. */
  const readChunk = async (): Promise<Uint8Array> => {
    const { position } = verifier;
    if (unread.byteLength === 0) {
      const since = performance.now();
      const { value } = (await reader?.read()) ?? {};
      waitedMs += performance.now() - since;
      isOver = !value;
      if (!value) return unread;
      parts.onRead?.(value.byteLength);
      unread = value;
    }
    const chunk = unread.subarray(0, Math.min(pieceBytes - (position % pieceBytes), sizeBytes - position));
    unread = unread.subarray(chunk.byteLength);
    return chunk;
  };
  const read = async (): Promise<Uint8Array | undefined> => {
    while (sentEnd < range.end && !canPeersContinue()) {
      const chunk = await readChunk();
      if (chunk.byteLength === 0) break;
      const end = verifier.position + chunk.byteLength;
      const isComplete = end % pieceBytes === 0 || end === sizeBytes;
      const bytes = strict && isComplete ? concatBytes([verifier.unverified, chunk]) : chunk;
      await verifier.add(chunk);
      if (strict && !verifier.isRight) throw new TypeError(`${listed.url} does not match the manifest.`);
      if (strict && !isComplete) continue;
      const start = end - bytes.byteLength;
      const wanted = bytes.subarray(Math.max(0, sentEnd - start), Math.max(0, range.end - start));
      // An origin that ignores ranges sends the file from its first byte on.
      if (wanted.byteLength === 0) continue;
      sentEnd += wanted.byteLength;
      return wanted;
    }
    return undefined;
  };
  return {
    read: () =>
      read().catch((error: unknown) => {
        hasThrown = true;
        throw error;
      }),
    hasFailed: () => hasThrown || (isOver && sentEnd === range.start),
    unverified: () => (strict || sentEnd === range.start ? new Uint8Array() : verifier.unverified),
    cancel() {
      verifier.end();
      reader?.cancel().catch(() => undefined);
    },
    canBeContinued: () => strict || sentEnd === range.start || verifier.hasMatched,
    match() {
      if (verifier.isWrong) return "other";
      return verifier.hasMatched && sentEnd >= range.end ? "listed" : "unknown";
    },
  };
}
