import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { build, transform } from "esbuild";
import { plant } from "#test/support/cli/run-cli.ts";
import { launchChromium69 } from "#test/support/old-chromium/chromium-69.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { root } from "../../../scripts/root.ts";
import { program } from "../../../scripts/setup/programs.ts";

const DIST = join(root, "packages/sdk/dist");
const SCRIPTS = ["", "-early", "-hls", "-videojs", "-share", "-room", "-call"].map(
  (end) => `rivulet${end}.js`,
);
const PLAY = `hls.loadSource("/video/index.m3u8"); hls.attachMedia(document.querySelector("video"));`;

/** Notes uncaught errors, and all that a script could add to the page or replace. */
const WATCH = `
  var uncaught = [];
  addEventListener("error", (event) => uncaught.push(event.error.name));
  addEventListener("unhandledrejection", (event) => uncaught.push(String(event.reason)));
  const describe = () => [Reflect.ownKeys(window).length, fetch, XMLHttpRequest.prototype.send, Element.prototype.attachShadow,
    Hls.DefaultConfig.fLoader, Hls.DefaultConfig.fpsController, customElements.get("rivulet-share")];
  const before = describe();
  const isUnchanged = () => describe().every((one, at) => one === before[at]);`;

/** Plays a VP9 video to its end in Chromium 69. Nothing else may be requested. */
async function play(t: TestContext, body: string, scripts: Readonly<Record<string, string>>) {
  const video = plant(t);
  const source = ["-v", "error", "-f", "lavfi", "-i", "testsrc=s=160x90:r=10:d=2", "-pix_fmt", "yuv420p"];
  const output = ["-c:v", "libvpx-vp9", "-g", "10", "-hls_time", "1", "-hls_segment_type", "fmp4"];
  execFileSync(program("ffmpeg"), [...source, ...output, "-hls_playlist_type", "vod", "video.m3u8"], {
    cwd: video,
  });
  const files = {
    ...scripts,
    "video/index.m3u8": '#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=100000,CODECS="vp09.00.10.08"\nvideo.m3u8\n',
    "index.html": `<!doctype html><link rel="icon" href="data:,"><video autoplay muted></video>
      <script src="/hls.js/hls.min.js"></script><script>${WATCH}</script>${body}`,
  };
  const site = await startTestOrigin({
    mounts: { "/video/": video, "/hls.js/": join(root, "node_modules/hls.js/dist") },
    files: new Map(Object.entries(files).map(([name, text]) => [`/${name}`, Buffer.from(text)])),
  });
  t.after(() => site.close());
  const tv = await launchChromium69();
  t.after(() => tv.close());
  const page = await tv.browser.newPage();
  await page.goto(`${site.url}/index.html`);
  await waitFor(() => page.evaluate('document.querySelector("video").ended'), { seconds: 60 });
  const others = site.log
    .requests()
    .filter(({ path }) => !/^\/(video|hls\.js)\//.test(path) && !(path.slice(1) in files));
  assert.deepEqual(others, []);
  return page;
}

const TAGS = `${SCRIPTS.map((name) => `<script src="/${name}" data-signal="ws://127.0.0.1:9"></script>`).join("")}
  <script>const hls = new Hls(); ${PLAY}</script>`;

async function scriptsAs(change: (code: string) => Promise<string>): Promise<Record<string, string>> {
  const read = async (name: string) => [name, await change(readFileSync(join(DIST, name), "utf8"))];
  return Object.fromEntries(await Promise.all(SCRIPTS.map(read)));
}

test("in Chromium 69 the scripts change nothing, and the video plays", async (t) => {
  const page = await play(t, TAGS, await scriptsAs(async (code) => code));
  assert.deepEqual(await page.evaluate("[isUnchanged(), [...new Set(uncaught)]]"), [true, ["SyntaxError"]]);
});

test("nor do they where the site's build has lowered their syntax", async (t) => {
  const lower = async (code: string) => (await transform(code, { target: "chrome69", format: "iife" })).code;
  const page = await play(t, TAGS, await scriptsAs(lower));
  assert.deepEqual(await page.evaluate("[isUnchanged(), uncaught]"), [true, []]);
});

for (const entry of ["lazy", "index"])
  test(`in Chromium 69 a bundled app with ${entry}.js plays`, async (t) => {
    const contents = `import { rivuletHls } from "./hls.js";
      import { Rivulet } from "./${entry}.js";
      const rivulet = new Rivulet({ signal: "ws://127.0.0.1:9" });
      const hls = new Hls(rivuletHls(rivulet));
      document.title = rivulet.state;
      ${PLAY}`;
    const { outputFiles } = await build({
      stdin: { contents, resolveDir: DIST },
      bundle: true,
      write: false,
      target: "chrome69",
      logLevel: "silent",
    });
    const page = await play(t, '<script src="/app.js"></script>', { "app.js": outputFiles[0]?.text ?? "" });
    assert.deepEqual(await page.evaluate("[isUnchanged(), uncaught, document.title]"), [
      true,
      [],
      "origin-only",
    ]);
  });
