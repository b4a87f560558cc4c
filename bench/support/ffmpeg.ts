import { spawnSync } from "node:child_process";
import { program } from "../../scripts/setup/programs.ts";

/** Cache of encoded videos. */
export const MEDIA_CACHE = new URL("../../node_modules/.cache/rivulet-media/", import.meta.url);

/** H.264 that is padded to this rate, so that all segments have the same size. */
export function constantRate(bitsPerSecond: number, framesBetweenKeys: number): readonly string[] {
  const [rate, keyEvery] = [String(bitsPerSecond), String(framesBetweenKeys)];
  return [
    ...["-pix_fmt", "yuv420p", "-c:v", "libx264", "-preset", "veryfast", "-profile:v", "main"],
    ...["-b:v", rate, "-minrate", rate, "-maxrate", rate, "-bufsize", rate],
    ...["-x264-params", "nal-hrd=cbr", "-g", keyEvery, "-keyint_min", keyEvery, "-sc_threshold", "0"],
  ];
}

/** Runs ffmpeg, which prints nothing but errors. */
export function runFfmpeg(args: readonly string[]): void {
  const quietly = ["-hide_banner", "-loglevel", "error", "-y"];
  const { status, stderr, error } = spawnSync(program("ffmpeg"), [...quietly, ...args], { encoding: "utf8" });
  if (status !== 0) throw new Error(`ffmpeg failed: ${error?.message ?? stderr}`);
}
