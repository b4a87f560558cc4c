import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { promisify } from "node:util";
import { root } from "../../scripts/root.ts";
import { program } from "../../scripts/setup/programs.ts";
import { waitFor } from "./wait-for.ts";

const PLATFORM = process.platform === "darwin" ? "osx" : process.platform;
/** The binary itself: the package's launcher hides its exit code, and would leave it running when it is killed. */
const PACKAGER = join(root, `node_modules/shaka-packager/bin/packager-${PLATFORM}-${process.arch}`);
const FFMPEG = program("ffmpeg");

type Command = readonly [program: string, ...args: string[]];

const words = (text: string) => text.trim().split(/\s+/);
const shaka = (args: string): Command => [
  PACKAGER,
  ...words(`${args} --segment_duration 2 --mpd_output a.mpd`),
];

/** The fixtures (8 s in segments of 2 s) as input, repeated `loops` times. */
function ffmpeg(loops: number, output: string, pace: readonly string[] = []): Command {
  const inputs = ["video", "audio"].flatMap((name) => [
    ...pace,
    "-stream_loop",
    String(loops),
    "-i",
    join(root, `test/support/media/${name}.mp4`),
  ]);
  return [
    FFMPEG,
    "-loglevel",
    "error",
    "-nostdin",
    "-y",
    ...inputs,
    ...words(`-map 0 -map 1 -c copy ${output}`),
  ];
}

const DASH = "-f dash -seg_duration 2";
const streams = (input: string, output: string) =>
  ["video", "audio"].map((name) => `in=${input},stream=${name},${output.replaceAll("NAME", name)}`).join(" ");
const templated = (input: string, identifier: string) =>
  streams(input, `init_segment=NAME-init.mp4,segment_template=NAME-$${identifier}$.m4s`);
const byShaka = (args: string) => (loops: number) => [ffmpeg(loops, "source.mp4"), shaka(args)];
// Cut short, or the last audio frames would get a segment beyond the MPD's rounded duration, which no player requests.
const byFfmpeg = (args: string) => (loops: number) => [
  ffmpeg(loops, `-t ${8 * loops + 7.5} ${DASH} ${args} a.mpd`),
];
const HLS = "--hls_master_playlist_output a.m3u8";
const STATIC = "--generate_static_live_mpd";

/** Each writes `a.mpd`; those "with HLS" also `a.m3u8`, of the same files. */
export const ON_DEMAND = {
  "Shaka Packager's SegmentBase, with HLS": byShaka(`${streams("source.mp4", "output=NAME.mp4")} ${HLS}`),
  "ffmpeg's $Number$ with a duration": byFfmpeg("-use_timeline 0"),
  "ffmpeg's $Time$": byFfmpeg("-media_seg_name $RepresentationID$-$Time$.m4s"),
  "ffmpeg's SegmentList of files": byFfmpeg("-use_template 0"),
  "ffmpeg's SegmentList of ranges": byFfmpeg("-single_file 1"),
  "Shaka Packager's $Number$ with a timeline, with HLS": byShaka(
    `${templated("source.mp4", "Number")} ${STATIC} ${HLS}`,
  ),
  "Shaka Packager's $Time$": byShaka(`${templated("source.mp4", "Time")} ${STATIC}`),
  "Shaka Packager's SegmentList": byShaka(
    `${streams("source.mp4", "output=NAME.mp4")} --dash_force_segment_list`,
  ),
  "Shaka Packager's WebM": (loops: number) => [
    ffmpeg(
      loops,
      "-s 192x108 -c:v libvpx -deadline realtime -cpu-used 16 -b:v 400k -g 50 -keyint_min 50 -c:a libopus -compression_level 0 source.webm",
    ),
    shaka(streams("source.webm", "output=NAME.webm")),
  ],
} satisfies Record<string, (loops: number) => readonly Command[]>;

const liveFfmpeg = (output: string) => ffmpeg(-1, output, ["-re"]);

export const LIVE = {
  "ffmpeg's $Number$ by the clock": [liveFfmpeg(`${DASH} -use_timeline 0 -window_size 15 a.mpd`)],
  "Shaka Packager's $Time$": [
    liveFfmpeg("-f mpegts source.pipe"),
    shaka(
      `${templated("source.pipe", "Time")} --io_block_size 16384 --time_shift_buffer_depth 30 --minimum_update_period 2`,
    ),
  ],
} satisfies Record<string, readonly Command[]>;

const run = promisify(execFile);

/** Packages a video of `8 * (loops + 1)` seconds. Returns its folder, which lasts as long as the test. */
export async function packageVideo(t: TestContext, name: keyof typeof ON_DEMAND, loops = 0): Promise<string> {
  return runAll(t, ON_DEMAND[name](loops));
}

/** As `packageVideo`, with Common Encryption by a key and its id, both in hex. */
export function packageEncrypted(
  t: TestContext,
  key: { id: string; value: string },
  loops: number,
): Promise<string> {
  const keys = `--enable_raw_key_encryption --keys key_id=${key.id}:key=${key.value} --clear_lead 0`;
  return runAll(t, byShaka(`${templated("source.mp4", "Number")} ${STATIC} ${keys}`)(loops));
}

async function runAll(t: TestContext, commands: readonly Command[]): Promise<string> {
  const cwd = await mkdtemp(join(tmpdir(), "rivulet-packaged-"));
  t.after(() => rm(cwd, { recursive: true }));
  for (const [command, ...args] of commands) await run(command, args, { cwd });
  return cwd;
}

/** Packages a live stream until the test ends. Returns its folder. */
export function broadcast(t: TestContext, name: keyof typeof LIVE): Promise<string> {
  return spawnAll(t, LIVE[name]);
}

/** A small live stream without audio or a timeline, as `index.mpd`. `options`: further ones of ffmpeg's DASH muxer. */
export async function broadcastNoise(t: TestContext, options = ""): Promise<string> {
  const input = "-re -f lavfi -i color=gray:s=128x72:r=5:d=600,noise=alls=60:allf=t";
  const encoding = "-c:v libx264 -preset ultrafast -tune zerolatency -pix_fmt yuv420p -g 10 -b:v 250k";
  const folder = await spawnAll(t, [
    [FFMPEG, ...words(`${input} ${encoding} ${DASH} -use_timeline 0 -window_size 15 ${options} index.mpd`)],
  ]);
  await waitFor(() => existsSync(join(folder, "chunk-stream0-00005.m4s")), { seconds: 60 });
  return folder;
}

async function spawnAll(t: TestContext, commands: readonly Command[]): Promise<string> {
  const cwd = await mkdtemp(join(tmpdir(), "rivulet-packaged-"));
  await run("mkfifo", ["source.pipe"], { cwd });
  const children = commands.map(([command, ...args]) => spawn(command, args, { cwd, stdio: "ignore" }));
  const exits = children.map((child) => once(child, "exit"));
  t.after(async () => {
    for (const child of children) child.kill("SIGKILL");
    await Promise.all(exits);
    await rm(cwd, { recursive: true });
  });
  return cwd;
}
