import { mkdir, open, readFile, rename, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { GIB } from "#sdk/base/bytes.ts";
import { buildManifest } from "#sdk/cli/manifest-builder.ts";
import { constantRate, MEDIA_CACHE, runFfmpeg } from "./ffmpeg.ts";

const SIZE_BYTES = Math.round(1.1 * GIB);
export const FILM_SECONDS = 60;
const BITS_PER_SECOND = 1_500_000;

/**
 * One video in three sparse files of 1.1 GiB, whose pieces have 1 MiB, with their manifest: `ranges.m4s` with `ranges.m3u8`,
 * and `front.mp4` and `back.mp4`, named by where their index is. Returns their folder.
 */
export async function largeFiles(): Promise<string> {
  const folder = fileURLToPath(new URL("large-files-2", MEDIA_CACHE));
  if (await stat(folder).catch(() => undefined)) return folder;
  const draft = `${folder}-${process.pid}`;
  await mkdir(draft, { recursive: true });
  const [back, front, ranges, playlist] = ["back.mp4", "front.mp4", "ranges.m4s", "ranges.m3u8"].map((name) =>
    join(draft, name),
  ) as [string, string, string, string];
  const source = [
    "-f",
    "lavfi",
    "-i",
    `testsrc2=size=320x180:rate=25:duration=${FILM_SECONDS},noise=alls=24:allf=t`,
  ];
  runFfmpeg([...source, ...constantRate(BITS_PER_SECOND, 50), back]);
  runFfmpeg(["-i", back, "-c", "copy", "-movflags", "+faststart", front]);
  runFfmpeg([
    ...["-i", back, "-c", "copy", "-f", "hls", "-hls_time", "2", "-hls_playlist_type", "vod"],
    ...["-hls_segment_type", "fmp4", "-hls_flags", "single_file", "-hls_segment_filename", ranges, playlist],
  ]);
  await pad(back, (bytes) => bytes.lastIndexOf("moov") - 4);
  for (const file of [front, ranges]) await pad(file, ({ length }) => length);
  await writeFile(join(draft, "rivulet.json"), (await buildManifest({ directory: draft })).text);
  await rename(draft, folder);
  return folder;
}

/** Inserts an empty `free` box, which players skip. */
async function pad(path: string, offsetIn: (bytes: Buffer) => number): Promise<void> {
  const bytes = await readFile(path);
  const offset = offsetIn(bytes);
  const length = SIZE_BYTES - bytes.length;
  const header = Buffer.from("0000free");
  header.writeUInt32BE(length);
  const file = await open(path, "r+");
  await file.truncate(offset);
  await file.truncate(SIZE_BYTES);
  await file.write(header, 0, header.length, offset);
  await file.write(bytes, offset, bytes.length - offset, offset + length);
  await file.close();
}
