import { concatBytes } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import { PieceVerifier } from "../../bodies/piece-verifier.ts";
import type { BodyPart } from "../../bodies/resumable-body.ts";
import type { ByteRange } from "../../client/response.ts";
import type { ListedFile } from "./listed-files.ts";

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
