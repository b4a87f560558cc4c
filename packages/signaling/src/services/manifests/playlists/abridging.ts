import { lenientText } from "@rivulet/sdk/protocol";
import type { ManifestOptions } from "../../../config/options.ts";
import type { ByteRange } from "../common/section.ts";

/** A shorter playlist costs less to read again than to remember. */
export const LONG_PLAYLIST_BYTES = 32 * 1024;
/** A `Middle` serves until the window has slid or grown by so much. */
const SLACK_BYTES = 16 * 1024;
/** So much of a playlist's start has the start of its `Middle`. */
export const HEAD_BYTES = 2 * SLACK_BYTES;
const ANCHOR_LENGTH = 1024;
/** Several times those of a `LiveEdge`, as some may be gaps or adverts. */
const SPARE_SEGMENTS = 256;

/** Each begins with a literal, which is many times faster to find than the start of a line. */
const EXTINF = /#EXTINF(?<=[\r\n][^\S\r\n]*#EXTINF)(?=:|[^\S\r\n]*([\r\n]|$))/g;
/** Tags that concern more than the next segment. */
const LASTING =
  /#EXT-X-(?=KEY|SESSION-KEY|MAP|DEFINE|MEDIA|PLAYLIST-TYPE|ENDLIST|PART:|STREAM-INF)(?<=[\r\n][^\S\r\n]*#EXT-X-)[^\r\n]*/g;
/** These depend on their place among the segments, or make it a multivariant playlist. */
const IMMOVABLE = /^#EXT-X-(PART:|STREAM-INF|MEDIA:)/m;
const URI_LINE = /[\r\n][^\S\r\n]*[^#\s][^\r\n]*/g;
const RANGE_WITHOUT_OFFSET = /#EXT-X-BYTERANGE:[^@\r\n]*[\r\n]/;

/**
 * The bulk of a long playlist. A packager changes only the ends (RFC 8216 §6.2.1), so a version that has both anchors at the same
 * distance has the same lines between them.
 */
export interface Middle {
  readonly first: Buffer;
  readonly last: Buffer;
  readonly sizeBytes: number;
  readonly maxTailBytes: number;
  /** See `summaryOf`. */
  readonly summary: Buffer;
}

/** An HLS media playlist without its older segments. The newest ones parse as they do in the whole. */
export interface Abridged {
  readonly bytes: Buffer;
  readonly middle: Middle;
}

/** Undefined for any other document, and if it is short or cannot be cut. */
export function abridge(whole: Buffer, options: ManifestOptions): Abridged | undefined {
  if (whole.length < LONG_PLAYLIST_BYTES) return undefined;
  const text = lenientText(whole);
  const [start, end] = [afterUri(text, SLACK_BYTES), beforeNewest(text, newestOf(options) + 2)];
  if (end - start < ANCHOR_LENGTH) return undefined;
  const [head, lines, tail] = [text.slice(0, start), text.slice(start, end), text.slice(end)];
  const middle = {
    first: Buffer.from(lines.slice(0, ANCHOR_LENGTH)),
    last: Buffer.from(lines.slice(-ANCHOR_LENGTH)),
    sizeBytes: Buffer.byteLength(lines),
    maxTailBytes: Buffer.byteLength(tail) + SLACK_BYTES,
    summary: Buffer.from(summaryOf(lines)),
  };
  return join({ head, middle, tail }, options);
}

/** As `abridge`, from the two ends of a later version. Undefined if that lacks the middle, as after an encoder's restart. */
export async function abridgeEnds(
  middle: Middle,
  version: { readonly head: Buffer; read(range: ByteRange): Promise<Buffer | undefined> },
  options: ManifestOptions,
): Promise<Abridged | undefined> {
  const { first, last, sizeBytes, maxTailBytes } = middle;
  const head = version.head.subarray(0, HEAD_BYTES);
  const start = head.indexOf(first);
  if (start < 0 || start !== head.lastIndexOf(first)) return undefined;
  const offset = start + sizeBytes - last.length;
  const mostBytes = Math.min(last.length + maxTailBytes, options.manifestMaxPlaylistBytes - offset);
  const end = mostBytes > 0 ? await version.read({ offset, sizeBytes: mostBytes }) : undefined;
  if (!end || end.length === mostBytes || !last.equals(end.subarray(0, last.length))) return undefined;
  return join(
    { head: lenientText(head.subarray(0, start)), middle, tail: end.toString("utf8", last.length) },
    options,
  );
}

export function memoryOfMiddle(middle: Middle | undefined): number {
  return middle ? middle.first.length + middle.last.length + middle.summary.length : 0;
}

function join(
  { head, middle, tail }: { readonly head: string; readonly middle: Middle; readonly tail: string },
  options: ManifestOptions,
): Abridged | undefined {
  const cut = beforeNewest(tail, newestOf(options));
  const first = tail.slice(cut, afterUri(tail, cut));
  if (cut === 0 || !first.match(EXTINF) || RANGE_WITHOUT_OFFSET.test(first)) return undefined;
  const older = [summaryOf(head), middle.summary.toString(), summaryOf(tail.slice(0, cut))].join("\n");
  if (!/^[^\S\r\n]*#EXTM3U\s/.test(head) || IMMOVABLE.test(older)) return undefined;
  return { bytes: Buffer.from(`#EXTM3U\n${older}${tail.slice(cut)}`), middle };
}

function newestOf({ manifestLiveSegments }: ManifestOptions): number {
  return SPARE_SEGMENTS + manifestLiveSegments;
}

/** Lines that do to later segments what these do. `readHlsPlaylist` adds up media sequence tags. */
function summaryOf(lines: string): string {
  let count = 0;
  while (EXTINF.test(lines)) count++;
  return [...(lines.match(LASTING) ?? []), `#EXT-X-MEDIA-SEQUENCE:${count}`].join("\n");
}

/** Where the tags of the last `count` segments begin; 0 unless there are more. */
function beforeNewest(text: string, count: number): number {
  let from = text.length;
  for (let left = count; left >= 0 && from > 0; left--) from = text.lastIndexOf("#EXTINF", from - 1);
  return from > 0 ? afterUri(text, from) : 0;
}

/** The end of the next URI line. */
function afterUri(text: string, from: number): number {
  URI_LINE.lastIndex = from;
  return URI_LINE.test(text) ? URI_LINE.lastIndex : text.length;
}
