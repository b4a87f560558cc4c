import { unescape as percentDecoded } from "node:querystring";
import { pieceBytesFor } from "@rivulet/sdk/content";
import { type Failure, failed } from "../common/failure.ts";
import { stripQuery, withoutQuery } from "../common/quoting.ts";

/*
 * A hash discloses its bytes to whoever can guess them, and overlapping ranges disclose a file byte by byte. So the service
 * hashes only media where it can read more than the public can: in an origin map, or with its own credentials.
 */

const DOTFILE = /(^|[/\\])\.(?!well-known\/|\.)/;
/** Some servers drop what follows one of these characters. */
const KEY = /\.(key|keyinfo|pem|der|p12|pfx|env)($|[;/?#\s])/i;
const PLAYLIST = /\.(m3u8?|mpd)($|[;?#\s])/i;
const MEDIA =
  /\.(m?2?ts[av]?|mp[34][av]?|m4[afistv]|fmp4|cmf[atv]|ism[av]|dash|mov|aac|[ae]c3|opus|flac|ogg|web[am])$/i;
const SUBTITLES = /^\s*(WEBVTT|(<\?xml[^>]*>\s*)?<tt[\s>:])/;
/** What a file or a fragment begins with: a box of ISO BMFF, an ID3 tag, or an element of WebM. */
const CONTAINER = /^(.{4}(ftyp|styp|sidx|moof|emsg|prft)|ID3)/s;
const WEBM_IDS: ReadonlySet<string> = new Set(["1a45dfa3", "1f43b675"]);
const TS_PACKET_BYTES = 188;
const TS_SYNC = 0x47;

/** How much of a response `notMedia` needs. Encrypted media has a control character in so many bytes, and text has none. */
export const SNIFFED_BYTES = 256;
/** Peers never exchange less, so nothing is lost by withholding it. */
const MIN_UNGUESSABLE_BYTES = 1024;
const MIN_LAST_PIECE_BYTES = 32;
/** Of a script or a configuration with a media extension, such as `.ts`, most may be known. */
export const MAX_SHORT_TEXT_BYTES = 16 * 1024;

/** Set for a dotfile or a key, and for a playlist that is named as a segment. `path`: percent-encoded. */
export function privateName(path: string, isSegment: boolean): Failure | undefined {
  const plain = percentDecoded(percentDecoded(stripQuery(path)));
  if (!DOTFILE.test(plain) && !KEY.test(plain) && !(isSegment && PLAYLIST.test(plain))) return undefined;
  return failed(
    "resource-withheld",
    `${withoutQuery(path)} is a key, a dotfile or a playlist, which is never hashed.`,
  );
}

/**
 * Set unless a file or a range that begins with these bytes is media. Encrypted segments show that only by their names.
 * `mayBeText`: the name is enough, because the hash is of a whole file that is too long to guess.
 */
export function notMedia(start: Buffer, name: string, mayBeText = false): Failure | undefined {
  const path = stripQuery(name);
  if (start.length === 0 || SUBTITLES.test(start.toString()) || isContainer(start)) return undefined;
  const isText = start.every((byte) => byte >= 0x20 || (byte >= 0x09 && byte <= 0x0d));
  if (MEDIA.test(path) && (mayBeText || !isText)) return undefined;
  return failed(
    "resource-withheld",
    `${withoutQuery(name)} is not recognized as media, so it is not hashed. If it is a segment, give it an extension such as .ts or .m4s.`,
  );
}

/** Whether so many bytes, or their last piece, could be found by trying. */
export function isGuessable(sizeBytes: number): boolean {
  const lastPieceBytes = sizeBytes % pieceBytesFor(sizeBytes);
  return sizeBytes < MIN_UNGUESSABLE_BYTES || (lastPieceBytes > 0 && lastPieceBytes < MIN_LAST_PIECE_BYTES);
}

/** For a file that the owner's token allows, but that may be a password. */
export function tooShort(sizeBytes: number, name: string): Failure | undefined {
  if (sizeBytes >= MIN_UNGUESSABLE_BYTES) return undefined;
  return failed("resource-withheld", `${withoutQuery(name)} is so short that its hash could disclose it.`);
}

function isContainer(start: Buffer): boolean {
  const isTransportStream = start[0] === TS_SYNC && start[TS_PACKET_BYTES] === TS_SYNC && start.includes(0);
  const isBinary = start.includes(0) && CONTAINER.test(start.toString("latin1", 0, 8));
  return isTransportStream || isBinary || WEBM_IDS.has(start.toString("hex", 0, 4));
}
