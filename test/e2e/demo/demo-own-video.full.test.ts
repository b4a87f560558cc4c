import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { RECIPE_PORTS } from "#demo/server/video/recipe.ts";
import { quoted } from "#sdk/cli/printed-command.ts";
import { root } from "../../../scripts/root.ts";
import { program } from "../../../scripts/setup/programs.ts";
import type { DemoPage } from "../../demo/support/demo-stage.ts";
import {
  AWKWARD_NAME,
  assertShared,
  demoOf,
  H264,
  leaveToPeers,
  makeVideo,
  openVideo,
  rotate,
  type SegmentName,
} from "../../demo/support/own-video-stage.ts";
import { SLOW_MOTION } from "../../demo/support/slow-motion.ts";
import { smallGallery } from "../../demo/support/small-site.ts";
import { keepRunning, visit } from "../../install/support/running.ts";
import { filesIn, plant } from "../../support/cli/run-cli.ts";
import { freePort } from "../../support/free-port.ts";
import { typeIn, USER_ENV } from "../../support/project.ts";
import { startTestOrigin } from "../../support/test-origin.ts";
import { waitFor } from "../../support/wait-for.ts";

const HLS = "-hls_time 4 -hls_playlist_type vod";
const DASH = "-seg_duration 4 -f dash";

/** Runs `npm start` in the user's folder, and ends it once it has said `enough`. `left`: its temporary videos. */
async function npmStart(
  t: TestContext,
  cwd: string,
  video: string,
  enough = /Stop: Ctrl-C/,
  gallery?: string,
) {
  const temp = plant(t);
  const args = ["--silent", "--prefix", root, "start", "--", "--port", "0", "--video", video];
  const child = spawn("npm", args, {
    cwd,
    env: {
      ...USER_ENV,
      FFMPEG_PATH: program("ffmpeg"),
      TMPDIR: temp,
      RIVULET_DEMO_GENERATED: gallery ?? (await smallGallery()),
    },
    detached: true,
  });
  let output = "";
  let isTold = false;
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (data) => {
      output += data;
      // As a terminal does for Ctrl-C.
      if (!isTold && child.pid && enough.test(output)) isTold = process.kill(-child.pid, "SIGINT");
    });
  const [code] = await once(child, "close");
  return { code, output, left: readdirSync(temp).filter((name) => name.startsWith("rivulet-video-")) };
}

test("npm start finds a file in the user's folder, changes nothing there, and cleans up", async (t) => {
  const folder = plant(t);
  await makeVideo(folder, "my clip.mp4");
  const before = readFileSync(join(folder, "my clip.mp4"));
  for (const enough of [/Stop: Ctrl-C/, /Packaging/]) {
    const { output, left } = await npmStart(t, folder, "my clip.mp4", enough);
    assert.match(output, enough);
    assert.doesNotMatch(output, /Encoding|Error/);
    assert.deepEqual([left, filesIn(folder)], [[], ["my clip.mp4"]]);
  }
  assert.deepEqual(readFileSync(join(folder, "my clip.mp4")), before);
});

test("a first start plays a video before the gallery is there, and leaves no half of that", async (t) => {
  const [folder, parent] = [plant(t, { "a.m3u8": "#EXTM3U\n" }), plant(t)];
  const { output } = await npmStart(t, folder, ".", /Stop: Ctrl-C/, join(parent, "generated"));
  assert.match(output, /in the background.*video\.html.*It starts once the gallery/s);
  assert.doesNotMatch(output, /could not|Error/);
  assert.deepEqual(
    readdirSync(parent).filter((name) => name !== "generated"),
    [],
  );
});

test("npm start says in one line why it cannot play a file", async (t) => {
  const folder = plant(t, { "notes.mp4": "no video" });
  for (const [name, says] of [
    ["notes.mp4", /^--video: .* is not a video.*\n$/],
    ["absent.mp4", /^--video: .* does not exist\.\n$/],
  ] as const) {
    const { code, output, left } = await npmStart(t, folder, name);
    assert.match(output, says);
    assert.deepEqual([code, left], [2, []]);
  }
});

test("a file in a codec that browsers lack is encoded again, and plays in segments", async (t) => {
  const folder = plant(t);
  await makeVideo(folder, "a.mp4", "-c:v mpeg4 -c:a ac3 -ar 48000");
  const told: string[] = [];
  const demo = await demoOf(t, await openVideo(t, folder, "a.mp4", told));
  assert.match(told.join("\n"), /Not all browsers play its mpeg4/);
  const viewer = await demo.open("/video.html");
  await viewer.complete();
  assert.ok((await viewer.segments()).length >= 9);
  assert.equal((await viewer.video()).height, 180);
});

test("a phone's portrait video plays upright", async (t) => {
  const folder = plant(t);
  await makeVideo(folder, "wide.mp4");
  await rotate(folder, "wide.mp4", "phone.mov");
  const viewer = await (await demoOf(t, await openVideo(t, folder, "phone.mov"))).open("/video.html");
  await viewer.complete();
  assert.equal((await viewer.video()).height, 320);
});

test("a file without audio plays, and is shared", async (t) => {
  const { demo, viewer } = await openFirstViewer(t, "silent.mp4", `${H264} -an`);
  await assertShared(demo, viewer, (number) => `index${number}.m4s`);
});

test("a file with one key frame is encoded again, in segments", async (t) => {
  const folder = plant(t);
  await makeVideo(folder, "a.mp4", `${H264} -g 1000`);
  const told: string[] = [];
  const video = await openVideo(t, folder, "a.mp4", told);
  assert.match(told.join("\n"), /key frames are too far apart/);
  assert.ok(filesIn(video.folder).filter((name) => name.endsWith(".m4s")).length >= 9);
});

/** Opens the demo's page for a video in a folder with an awkward name. */
async function openFirstViewer(t: TestContext, name: string, options: string) {
  const folder = join(plant(t), AWKWARD_NAME.replace("50%", ""));
  mkdirSync(folder);
  await makeVideo(folder, name, options);
  const demo = await demoOf(t, await openVideo(t, folder, name.endsWith(".mp4") ? name : "."));
  return { demo, viewer: await demo.open("/video.html", undefined, "1") };
}

test("a file is shared in the demo, and with the tags and commands that the page shows", async (t) => {
  const nameOf: SegmentName = (number) => `index${number}.m4s`;
  const { demo, viewer } = await openFirstViewer(t, `${AWKWARD_NAME}.mp4`, H264);
  await assertShared(demo, viewer, nameOf);
  assert.equal(await viewer.text("h1"), `${AWKWARD_NAME}.mp4`);
  const { origin, folders } = demo.site;
  const headers = { origin: "https://www.example" };
  assert.equal((await fetch(`${origin.url}${folders.video}index.m3u8`, { headers })).status, 403);
  await followRecipe(t, viewer, nameOf);
});

test("a folder of HLS plays in the demo, and is shared with the tags and commands that the page shows", async (t) => {
  const { viewer } = await openFirstViewer(t, "a b.m3u8", `${H264} ${HLS} -hls_segment_filename s%d.ts`);
  await viewer.complete();
  await followRecipe(t, viewer, (number) => `s${number}.ts`);
});

test("a folder of DASH is shared in the demo, and with the tags and commands that the page shows", async (t) => {
  const nameOf: SegmentName = (number) => `chunk-stream0-0000${number + 1}.m4s`;
  const { demo, viewer } = await openFirstViewer(t, "a.mpd", `${H264} ${DASH}`);
  await assertShared(demo, viewer, nameOf);
  await followRecipe(t, viewer, nameOf);
});

/** Types the page's snippets, but with free ports, the repository's packages, and origins that can hold a response. */
async function followRecipe(t: TestContext, viewer: DemoPage, nameOf: SegmentName): Promise<void> {
  const snippets = await viewer.page.$$eval(".how pre", (all) => all.map((one) => one.textContent ?? ""));
  await viewer.context.close();
  const project = plant(t, { "package.json": "{}" });
  symlinkSync(join(root, "node_modules"), join(project, "node_modules"));
  const ports = { page: await freePort(), video: await freePort(), signal: await freePort() };
  const command = (name: string): string => `node ${quoted(join(root, "packages", name, "dist/cli.js"))} `;
  const [page = "", signal = "", files = "", serve = ""] = snippets.map((text) =>
    text
      .replace("npx rivulet ", command("sdk"))
      .replace("npx rivulet-signal ", command("signaling"))
      .replaceAll(`:${RECIPE_PORTS.video}`, `:${ports.video}`)
      .replace(new RegExp(`(?<=localhost:|--port )${RECIPE_PORTS.signal}`), `${ports.signal}`),
  );
  await typeIn(project, files.replace(/^npm install .*\n/, "").replace(/^ffmpeg/m, program("ffmpeg")));
  writeFileSync(join(project, "public/index.html"), page);
  const served = await typeIn(project, serve.replace(/^npx --yes http-server (.*) -a .*$/gm, "realpath $1"));
  const [pageDir = "", videoDir = ""] = served.trim().split("\n");
  const site = await startTestOrigin({ root: pageDir, port: ports.page });
  t.after(() => site.close());
  const cdn = await startTestOrigin({ root: videoDir, port: ports.video });
  t.after(() => cdn.close());
  await keepRunning(t, project, signal, /ws:\/\//);

  const open = async (script?: string) => {
    const { page } = await visit(t, `http://localhost:${ports.page}/`, script);
    const sees = (condition: string) =>
      waitFor(() => page.evaluate(condition), { seconds: 60, otherwise: condition });
    return { sees, pause: () => page.$eval("video", (video) => video.pause()) };
  };
  const buffered =
    "(({ buffered }) => buffered.length > 0 && buffered.end(0) > 28)(document.querySelector('video'))";
  const first = await open();
  await first.sees(buffered);
  await first.pause();
  const release = leaveToPeers(cdn, "/", nameOf);
  const second = await open(SLOW_MOTION);
  await second.sees("Rivulet.current.stats.peers.length > 0");
  release();
  await second.sees(buffered);
}

for (const [name, options] of [
  ["a.m3u8", `${HLS} -hls_segment_type fmp4`],
  ["a.mpd", DASH],
] as const)
  test(`the page names the codec of ${name} that the browser lacks, and its command converts the video`, async (t) => {
    const folder = plant(t);
    // Chromium decodes HEVC only with a GPU.
    await makeVideo(
      folder,
      name,
      `-t 8 -c:v libx265 -preset ultrafast -pix_fmt yuv420p -tag:v hvc1 ${options}`,
    );
    const viewer = await (await demoOf(t, await openVideo(t, folder, "."))).open("/video.html");
    await viewer.page.waitForSelector("#codec-fix", { visible: true });
    assert.match(await viewer.text("#failure strong"), /^This browser lacks the codec hvc1/);
    const command = (await viewer.text("#codec-fix code")).replace(/\nnpm start.*/, "");
    await typeIn(folder, command.replace("ffmpeg", `${program("ffmpeg")} -nostdin`));
    const told: string[] = [];
    await openVideo(t, folder, "h264.mp4", told);
    assert.match(told[0] ?? "", /^Packaging/);
  });
