import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import type { Ffmpeg } from "../live/find-ffmpeg.ts";
import { readTracks, type Tracks } from "./probe.ts";
import { badVideo } from "./source.ts";

export const PLAYLIST_NAME = "index.m3u8";
const SEGMENT_SECONDS = 4;
/** A copy is cut only at key frames, and a player takes its first segment from the origin however long that is. */
const MAX_SEGMENT_SECONDS = 15;
/** Encoding a whole film would take many minutes. */
const MAX_ENCODED_SECONDS = 60;
/** In a shorter video, little is left after the segments that a player needs immediately. */
const MIN_USEFUL_SECONDS = 20;
const MAX_REPORT_LENGTH = 200_000;

const TRACKS = "-map 0:V:0 -map 0:a:0?".split(" ");
const COPY = "-c:v copy".split(" ");
/** At most 1280 pixels on the longer side, and even sizes, which 4:2:0 needs. */
const SCALE = "scale=min(iw\\,1280):min(ih\\,1280):force_original_aspect_ratio=decrease:force_divisible_by=2";
const ENCODE = [
  ..."-c:v libx264 -preset veryfast -pix_fmt yuv420p".split(" "),
  ...["-vf", SCALE, "-force_key_frames", `expr:gte(t,n_forced*${SEGMENT_SECONDS})`],
];
const HLS = `-hls_time ${SEGMENT_SECONDS} -hls_playlist_type vod -hls_segment_type fmp4`.split(" ");

export interface PackageJob {
  readonly path: string;
  /** Gets the playlist and the segments. */
  readonly folder: string;
  readonly ffmpeg: Ffmpeg;
  readonly signal?: AbortSignal | undefined;
  /** Called with a sentence for the person who runs the demo. */
  readonly tell: (sentence: string) => void;
}

export interface Packaged {
  /** ffmpeg's options between input and output, for the whole video. */
  readonly options: readonly string[];
  readonly mbit: number | undefined;
}

/** Packages a video file as HLS, by stream copy where browsers play that. @throws RivuletError `bad-option`. */
export async function packageFile(job: PackageJob): Promise<Packaged> {
  const { path, tell } = job;
  const { report } = await run(job, []);
  if (/Permission denied\s*$/.test(report)) throw badVideo(path, "cannot be read (EACCES).");
  const tracks = readTracks(report);
  if (!tracks) throw badVideo(path, "is not a video: ffmpeg finds no video track in it.");
  const audio = (tracks.audioCodec === "aac" ? "-c:a copy" : "-c:a aac -ac 2").split(" ");
  const name = JSON.stringify(basename(path));
  let whyEncoded = whyNotCopied(tracks);
  if (!whyEncoded) {
    tell(`Packaging ${name} as HLS …`);
    const options = [...TRACKS, ...COPY, ...audio, ...HLS];
    const seconds = await write(job, options);
    if (seconds.every((one) => one <= MAX_SEGMENT_SECONDS)) {
      warnIfShort(job, seconds);
      return { options, mbit: tracks.mbit };
    }
    whyEncoded = "Its key frames are too far apart";
  }
  tell(`Encoding up to ${MAX_ENCODED_SECONDS} s of ${name} as H.264. ${whyEncoded} …`);
  const options = [...TRACKS, ...ENCODE, ...audio, ...HLS];
  warnIfShort(job, await write(job, ["-t", String(MAX_ENCODED_SECONDS), ...options]));
  return { options, mbit: undefined };
}

/** Undefined if a stream copy plays as the file does. */
export function whyNotCopied({ videoCodec, rarePixels, isRotated }: Tracks): string | undefined {
  if (videoCodec !== "h264") return `Not all browsers play its ${videoCodec} video`;
  if (rarePixels) return `Not all browsers play its ${rarePixels} H.264, only 8-bit 4:2:0`;
  // Whether a copy keeps the rotation depends on ffmpeg's version. Encoding turns the frames themselves.
  return isRotated ? "It is stored rotated, and a copy might not play upright" : undefined;
}

function warnIfShort({ tell }: PackageJob, seconds: readonly number[]): void {
  const total = seconds.reduce((sum, one) => sum + one, 0);
  if (total < MIN_USEFUL_SECONDS)
    tell(
      `The video lasts ${Math.round(total)} s. Its first seconds never come from peers, so try a longer one.`,
    );
}

/** Resolves with the segments' durations. */
async function write(job: PackageJob, options: readonly string[]): Promise<number[]> {
  const { code, report } = await run(job, ["-loglevel", "error", "-y", ...options, PLAYLIST_NAME]);
  const playlist = await readFile(join(job.folder, PLAYLIST_NAME), "utf8").catch(() => "");
  const seconds = Array.from(playlist.matchAll(/^#EXTINF:([\d.]+)/gm), ([, duration]) => Number(duration));
  if (code === 0 && seconds.some((one) => one > 0)) return seconds;
  const said = report.trim().split("\n")[0] || "it wrote no segment";
  throw badVideo(job.path, `could not be packaged by ffmpeg: ${said}`);
}

/** Ends only after ffmpeg has, so that nothing writes to a folder that is being removed. */
async function run({ ffmpeg, path, folder, signal }: PackageJob, args: readonly string[]) {
  signal?.throwIfAborted();
  const child = spawn(ffmpeg.path, ["-hide_banner", "-nostdin", "-i", path, ...args], {
    cwd: folder,
    stdio: ["ignore", "ignore", "pipe"],
  });
  const stop = (): void => void child.kill("SIGKILL");
  signal?.addEventListener("abort", stop);
  let report = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    if (report.length < MAX_REPORT_LENGTH) report += text;
  });
  const [code] = await once(child, "close").finally(() => signal?.removeEventListener("abort", stop));
  signal?.throwIfAborted();
  return { code: code as number | null, report };
}
