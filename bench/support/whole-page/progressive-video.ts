import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Asset } from "../../../test/support/pages/page-with-assets.ts";
import { constantRate, MEDIA_CACHE, runFfmpeg } from "../ffmpeg.ts";

const CACHE = fileURLToPath(MEDIA_CACHE);
/** Part of the file name, so that the output of other ffmpeg commands is not reused. */
const VERSION = 1;
const SECONDS = 60;
/** 20 MB in a minute; the video track is padded to it. */
const BITS_PER_SECOND = 2_670_000;

/** A one-minute, 20 MB MP4 with its index at the front (faststart); encoded once, by ffmpeg. */
export function progressiveVideo(): Asset {
  const file = join(CACHE, `whole-film-${VERSION}.mp4`);
  if (!existsSync(file)) encode(file);
  const bytes = readFileSync(file);
  const sha256 = createHash("sha256").update(bytes).digest("hex");
  return { path: "/assets/film.mp4", kind: "video", bytes, sha256 };
}

/** Writes a temporary file first, so that an interrupted encoding is never used. */
function encode(file: string): void {
  console.error("Encoding a video with ffmpeg …");
  mkdirSync(CACHE, { recursive: true });
  const draft = `${file}.${process.pid}.mp4`;
  runFfmpeg([
    ...["-f", "lavfi", "-i", "testsrc2=size=640x360:rate=24,noise=alls=24:allf=t", "-t", String(SECONDS)],
    ...constantRate(BITS_PER_SECOND, 48),
    ...["-movflags", "+faststart", draft],
  ]);
  renameSync(draft, file);
}
