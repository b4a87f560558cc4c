import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import type { TestContext } from "node:test";
import { promisify } from "node:util";
import { type OwnVideo, openOwnVideo } from "#demo/server/video/own-video.ts";
import { findSource } from "#demo/server/video/source.ts";
import { program } from "../../../scripts/setup/programs.ts";
import type { TestOrigin } from "../../support/test-origin.ts";
import { withhold } from "../../support/withhold.ts";
import { makeViewersPatient } from "./clip.ts";
import { type DemoPage, type DemoStage, openDemo } from "./demo-stage.ts";

/** Markup, a shell's quotes, a URL's delimiters and a page's placeholder. */
export const AWKWARD_NAME = `-Zoë's "<b>clip" #1 50% $HOME {{signal}} 日本`;
export const H264 = "-c:v libx264 -preset ultrafast -pix_fmt yuv420p -g 10 -qp 12";

/** Writes 36 s of small video with a tone. Its segments are large enough to be shared. */
export async function makeVideo(folder: string, name: string, options = H264): Promise<void> {
  const inputs = "-f lavfi -i testsrc2=size=320x180:rate=5 -f lavfi -i sine=r=8000 -t 36";
  const args = `-loglevel error ${inputs} ${options}`.split(" ");
  await promisify(execFile)(program("ffmpeg"), [...args, `./${name}`], { cwd: folder });
}

/** Copies a video, and marks it as a phone does that was not held level. */
export async function rotate(folder: string, from: string, to: string, degrees = 90): Promise<void> {
  const run = (args: string) => promisify(execFile)(program("ffmpeg"), args.split(" "), { cwd: folder });
  // The first form is that of ffmpeg 6 and later.
  await run(`-display_rotation ${degrees} -i ${from} -c copy ${to}`).catch(() =>
    run(`-i ${from} -c copy -metadata:s:v rotate=${degrees} ${to}`),
  );
}

export async function openVideo(
  t: TestContext,
  folder: string,
  name: string,
  told: string[] = [],
): Promise<OwnVideo> {
  const ffmpeg = { path: program("ffmpeg"), version: "" };
  const video = await openOwnVideo(await findSource(name, folder), {
    ffmpeg,
    tell: (text) => told.push(text),
  });
  t.after(() => video.close());
  return video;
}

export async function demoOf(t: TestContext, video: OwnVideo): Promise<DemoStage> {
  const demo = await openDemo({ video, channel: undefined });
  t.after(() => demo.close());
  return demo;
}

/** Segments by their number from the start. */
export type SegmentName = (number: number) => string;

/**
 * Leaves the sixth segment to peers. The origin holds the second until the returned function is called, so
 * that a viewer can connect before it requests that.
 */
export function leaveToPeers(origin: TestOrigin, folder: string, nameOf: SegmentName): () => void {
  withhold(origin, (path) => path === folder + nameOf(5));
  return withhold(origin, (path) => path === folder + nameOf(1));
}

/** Opens a second viewer on a host of its own, which completes only with segments from `first`. */
export async function assertShared(demo: DemoStage, first: DemoPage, nameOf: SegmentName): Promise<void> {
  await first.complete();
  await first.pause();
  makeViewersPatient(demo.site);
  const release = leaveToPeers(demo.site.origin, demo.site.folders.video, nameOf);
  const second = await demo.open("/video.html", undefined, "2");
  await second.connected();
  release();
  // Video.js buffers only 30 s ahead, so it has to play on once it has the sixth segment.
  const hasSixth = () =>
    second.page.$eval("video", ({ buffered }) => buffered.length > 0 && buffered.end(0) > 26);
  await second.until(hasSixth, Boolean);
  await second.page.$eval("video", (video) => {
    video.playbackRate = 1;
  });
  await second.complete();
  await second.until(() => second.peerBytes(), Boolean);
  assert.deepEqual([...first.errors, ...second.errors], []);
  await second.context.close();
}
