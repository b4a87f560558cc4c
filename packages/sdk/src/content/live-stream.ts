import { fromBase64Url } from "../base/bytes.ts";
import { isNonNegativeInteger, malformed, record } from "./manifest-fields.ts";

/**
 * The `live` field of a manifest. Such a manifest lists the current part of a stream. Each piece of the stream keeps
 * its number in all later manifests, and no other piece ever gets it.
 */
export interface LiveStream {
  /** The same in all manifests of the stream: 16 random bytes in base64url, 22 characters. */
  readonly stream: string;
  /** The number of the next new piece; when absent, the one after the last piece that is listed. */
  readonly nextPiece?: number | undefined;
  /** Names the signed chain, if there is one. Not validated here: only the chain's followers read it. */
  readonly chain?: unknown;
}

export const STREAM_ID_BYTES = 16;

/** Frames have 32 bits for the number of a piece, so a stream ends before this one. */
export const MAX_STREAM_PIECES = 2 ** 32;

export function formatLiveStream({ stream, nextPiece, chain }: LiveStream): string {
  return JSON.stringify({ stream, next: nextPiece, chain });
}

/** @throws RivuletError `manifest-malformed` */
export function parseLiveStream(value: unknown): LiveStream {
  const { stream, next, chain } = record(value, `"live"`);
  if (typeof stream !== "string" || fromBase64Url(stream)?.byteLength !== STREAM_ID_BYTES)
    throw malformed(`"live.stream" must be ${STREAM_ID_BYTES} bytes in base64url without padding`);
  if (next === undefined) return { stream };
  if (!isNonNegativeInteger(next) || next > MAX_STREAM_PIECES)
    throw malformed(`"live.next" must be a piece number`);
  return { stream, nextPiece: next, ...(chain !== undefined && { chain }) };
}
