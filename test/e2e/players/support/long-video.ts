import { audio, type IndexedTrack, master, mpd, playlist, video } from "./player-page-media.ts";

/** They fit into a player's default buffer of 30 s, so it loads them all without playing. */
const SEGMENTS = 14;
const SEGMENT_SECONDS = 2;
export const LONG_SECONDS = SEGMENTS * SEGMENT_SECONDS;

/** The last six segments of each track. The ones before them leave the manifest service time to hash these. */
export const ENDING = ["video", "audio"].flatMap((name) =>
  Array.from({ length: 6 }, (_, back) => `${name}-${SEGMENTS - back}.m4s`),
);

/** The bytes of `ENDING` among these files. */
export function endingBytes(files: Readonly<Record<string, Uint8Array>> = longFiles()): number {
  return ENDING.reduce((sum, name) => sum + (files[name]?.byteLength ?? 0), 0);
}

/** The short video, repeated. No piece occurs twice, so a viewer takes none from its own store. */
export function longFiles(segments = SEGMENTS): Record<string, Uint8Array> {
  const files: Record<string, Uint8Array> = {};
  for (const [name, track] of Object.entries({ video, audio })) {
    files[`${name}-head.mp4`] = track.cut(track.head);
    for (let index = 0; index < segments; index++)
      files[`${name}-${index + 1}.m4s`] = segmentAt(track, index);
  }
  return files;
}

export function longPlaylists(segments = SEGMENTS): Record<string, string> {
  const media = (name: string) =>
    playlist(
      `"${name}-head.mp4"`,
      Array.from({ length: segments }, (_, index) => `${name}-${index + 1}.m4s`),
    );
  const template = (name: string) =>
    `<SegmentTemplate initialization="${name}-head.mp4" media="${name}-$Number$.m4s" startNumber="1" duration="${SEGMENT_SECONDS}" timescale="1"/>`;
  return {
    "master.m3u8": master("long"),
    "long-video.m3u8": media("video"),
    "long-audio.m3u8": media("audio"),
    "index.mpd": mpd(template, segments * SEGMENT_SECONDS),
  };
}

/** ISO 14496-12: `mdhd` of version 0 has the timescale, and `tfdt` of version 1 the segment's start. */
function segmentAt(track: IndexedTrack, index: number): Uint8Array {
  const head = Buffer.from(track.cut(track.head));
  const timescale = head.readUint32BE(head.indexOf("mdhd") + 16);
  const loop = 4;
  const part = track.segments[index % loop];
  if (!part) throw new Error("The short video has too few segments.");
  const segment = Buffer.from(track.cut(part));
  const at = segment.indexOf("tfdt") + 8;
  const laterBy = (index - (index % loop)) * SEGMENT_SECONDS * timescale;
  segment.writeBigUint64BE(segment.readBigUint64BE(at) + BigInt(laterBy), at);
  // The timestamp makes the first piece unique, and a `free` box the last.
  return Buffer.concat([segment, Buffer.from(`\0\0\0\x0cfree${String(index).padStart(4)}`)]);
}
