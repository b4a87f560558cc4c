import { createCipheriv, createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LABEL_BYTES, labelOf } from "./segment-label.ts";

/** A VOD title without audio, as HLS and as DASH. All renditions show the same tiny frames, and padding gives them their bit rates. */
export interface Title {
  readonly name: string;
  /** The renditions' bit rates, ascending. */
  readonly kbits: readonly number[];
  /** A further rendition that only the playlists have. No player may choose it. */
  readonly unusedKbit?: number;
  readonly segments: number;
  /** The sizes of successive segments, as multiples of what the bit rate gives. The list repeats. */
  readonly weights?: readonly number[];
}

const TINY = readFileSync(new URL("../media/tiny.mp4", import.meta.url));
export const SEGMENT_SECONDS = 4;
const CODEC = "avc1.42c00a";
const FRAGMENT_AT = TINY.indexOf("moof") - 4;
/** ISO 14496-12: in an `mdhd` of version 0. */
const TIMESCALE = TINY.readUint32BE(TINY.indexOf("mdhd") + 16);

/** Returns a temporary folder with each title's `NAME/master.m3u8`, `NAME/index.mpd` and `NAME/KBIT/NUMBER.m4s`. Numbers start at 1. */
export function writeTitles(titles: readonly Title[]): string {
  const root = mkdtempSync(join(tmpdir(), "rivulet-abr-"));
  for (const title of titles) writeTitle(root, title);
  return root;
}

function writeTitle(root: string, title: Title): void {
  const { name, kbits, unusedKbit, segments } = title;
  const ladder = unusedKbit ? [...kbits, unusedKbit] : kbits;
  const numbers = Array.from({ length: segments }, (_, at) => at + 1);
  const write = (path: string, data: string | Uint8Array) => writeFileSync(join(root, name, path), data);
  for (const kbit of ladder) {
    mkdirSync(join(root, name, `${kbit}`), { recursive: true });
    write(`${kbit}/init.mp4`, TINY.subarray(0, FRAGMENT_AT));
    write(`${kbit}/index.m3u8`, mediaPlaylist(numbers));
  }
  for (const kbit of kbits)
    for (const number of numbers) write(`${kbit}/${number}.m4s`, segment(title, kbit, number));
  write("master.m3u8", masterPlaylist(ladder));
  write("index.mpd", mpd(ladder, title));
}

function segment({ name, weights = [1] }: Title, kbit: number, number: number): Buffer {
  const fragment = Buffer.from(TINY.subarray(FRAGMENT_AT));
  fragment.writeBigUint64BE(BigInt((number - 1) * SEGMENT_SECONDS * TIMESCALE), fragment.indexOf("tfdt") + 8);
  const label = labelOf({ title: name, kbit, number });
  const bytes = Math.round(125 * kbit * SEGMENT_SECONDS * (weights[number % weights.length] ?? 1));
  // No piece occurs twice, so a viewer takes none from its own store.
  const noise = createCipheriv("aes-256-ctr", createHash("sha256").update(label).digest(), Buffer.alloc(16));
  const free = noise.update(Buffer.alloc(bytes - fragment.length));
  free.writeUint32BE(free.length);
  free.write("free", 4);
  free.write(label, free.length - LABEL_BYTES);
  return Buffer.concat([fragment, free]);
}

function mediaPlaylist(numbers: readonly number[]): string {
  return `#EXTM3U
#EXT-X-VERSION:7
#EXT-X-TARGETDURATION:${SEGMENT_SECONDS}
#EXT-X-PLAYLIST-TYPE:VOD
#EXT-X-MAP:URI="init.mp4"
${numbers.map((number) => `#EXTINF:${SEGMENT_SECONDS},\n${number}.m4s\n`).join("")}#EXT-X-ENDLIST
`;
}

/** Without a resolution, no player caps the ladder by its size. */
function masterPlaylist(ladder: readonly number[]): string {
  const variant = (kbit: number) =>
    `#EXT-X-STREAM-INF:BANDWIDTH=${1000 * kbit},CODECS="${CODEC}"\n${kbit}/index.m3u8\n`;
  return `#EXTM3U\n#EXT-X-INDEPENDENT-SEGMENTS\n${ladder.map(variant).join("")}`;
}

function mpd(ladder: readonly number[], { segments }: Title): string {
  const representation = (kbit: number) =>
    `<Representation id="${kbit}" bandwidth="${1000 * kbit}" width="64" height="36"/>`;
  return `<?xml version="1.0"?>
<MPD xmlns="urn:mpeg:dash:schema:mpd:2011" type="static" profiles="urn:mpeg:dash:profile:isoff-live:2011"
  minBufferTime="PT2S" mediaPresentationDuration="PT${segments * SEGMENT_SECONDS}S"><Period id="0" start="PT0S">
  <AdaptationSet contentType="video" mimeType="video/mp4" codecs="${CODEC}" segmentAlignment="true" startWithSAP="1">
    <SegmentTemplate initialization="$RepresentationID$/init.mp4" media="$RepresentationID$/$Number$.m4s"
      startNumber="1" duration="${SEGMENT_SECONDS}" timescale="1"/>
    ${ladder.map(representation).join("")}
  </AdaptationSet>
</Period></MPD>`;
}
