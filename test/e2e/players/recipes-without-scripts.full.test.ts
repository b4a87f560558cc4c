// Where a content blocker stops Rivulet's scripts, or an old browser cannot parse them, each recipe works as without Rivulet.
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { read } from "#test/docs/pages.ts";
import { isBundled, playsVideo, RECIPES } from "#test/docs/recipes.ts";
import { EMBEDDED_PLAYERS } from "#test/support/embedded-players/packages.ts";
import type { Viewer } from "#test/support/pages/stage.ts";
import { startTestOrigin, type TestOrigin } from "#test/support/test-origin.ts";
import { buildWithVite, INDEX_HTML } from "#test/support/vite-app.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { root } from "../../../scripts/root.ts";
import { openAppStage } from "./support/app-stage.ts";
import { exampleOf, openCdnStage, PEERS_MODULE, watch } from "./support/cdn-stage.ts";

const block = (site: TestOrigin, paths: readonly string[]) => {
  for (const path of paths) site.faults.set(path, { down: true });
};

const garble = (site: TestOrigin, paths: readonly string[]) => {
  for (const path of paths) site.files.set(path, Buffer.from("a ?!= b"));
};

/** Either way, none of a script runs, and an import rejects. Only a page that listens for errors can tell the two apart. */
async function withFailures(
  t: TestContext,
  { site, paths, inBothWays }: { site: TestOrigin; paths: readonly string[]; inBothWays: boolean },
  check: () => Promise<void>,
): Promise<void> {
  if (inBothWays) {
    garble(site, paths);
    await t.test("if Rivulet's scripts do not parse", check);
  }
  block(site, paths);
  await t.test("if Rivulet's scripts are blocked", check);
}

/** Uncaught errors, other than those of the broken scripts themselves. */
const errorsOf = (viewer: Viewer): string[] =>
  viewer.console.filter((line) => /^(Reference|Type)Error/.test(line));

/** These players do not load the whole video while they are paused. */
const playerOf = (name: string) => (/(Native HLS|Shaka Player)$/.test(name) ? playFast : watch);

async function playFast({ page }: Viewer): Promise<void> {
  await page.waitForFunction('document.querySelector("video")?.readyState > 0');
  await page.$eval("video", (video) => Object.assign(video, { muted: true, playbackRate: 8 }).play());
  await page.waitForFunction('document.querySelector("video").currentTime > 16');
}

/** Gives a recipe the stream and the server that the stages have. */
const staged = (code: string): string =>
  code
    .replace(/["`][^"`\n]*\.m3u8["`]/g, '"https://cdn.example/video/master.m3u8"')
    .replace(/"[^"\n]*\.mpd"/g, '"https://cdn.example/video/index.mpd"')
    .replace(/ws:\/\/localhost:\d+/g, "wss://signal.example")
    .replaceAll("https://player.example/", "/");

const PLAY = 'hls.loadSource("index.m3u8"); hls.attachMedia(document.querySelector("video"));';
const PLAYER = `<video></video><script src="/hls.min.js"></script><script>const hls = new Hls(); ${PLAY}</script>`;
const TAGS = exampleOf("Players built on hls.js", "html");
const FALLBACK = exampleOf("If `rivulet.js` fails to load", "html", "docs/reference/data-rivulet.md");
const fileOf = (path: string): Buffer => readFileSync(join(root, path));
const FILES = {
  "/hls.min.js": fileOf("node_modules/hls.js/dist/hls.min.js"),
  "/video.min.js": fileOf("node_modules/video.js/dist/video.min.js"),
  "/alps.jpg": fileOf("examples/plain/public/alps.jpg"),
  "/sw.js": Buffer.from(exampleOf("Using your own Service Worker", "js", "docs/site.md")),
};

interface TagPage {
  readonly name: string;
  readonly code: string;
  /** Default: the video plays. */
  readonly works?: (viewer: Viewer) => Promise<unknown>;
}

const showsImages = ({ page }: Viewer) =>
  page.waitForFunction(
    "document.images.length > 0 && [...document.images].every((one) => one.naturalWidth > 0)",
  );

/** Lines that belong into a page's own code. They must run to their end. */
function pasted(path: string, heading: string, { before = "", after = "" } = {}): TagPage {
  const lines = `${before}\n${exampleOf(heading, "js", path)}${after}`;
  return {
    name: `${path}, ${heading}`,
    code: `${TAGS}<script>(async () => { ${lines}; window.hasEnded = true; })()</script>`,
    works: ({ page }) => page.waitForFunction("window.hasEnded"),
  };
}

const TAG_PAGES: readonly TagPage[] = [
  ...RECIPES.filter((recipe) => recipe.language === "html" && playsVideo(recipe)),
  { name: "docs/embeds.md, Script embeds", code: exampleOf("Script embeds", "html", "docs/embeds.md") },
  {
    name: "docs/players.md, Video.js with tags",
    code: `<video></video>${exampleOf("Video.js", "html")}<script>videojs(document.querySelector("video")).src("index.m3u8")</script>`,
  },
  {
    name: "docs/privacy.md, Consent",
    code: `<script>localStorage.setItem("p2p-consent", "yes")</script>${exampleOf("Consent", "html", "docs/privacy.md")}${PLAYER}`,
    async works(viewer) {
      // A locator waits until the page has drawn its button, and that stands still.
      await viewer.page.locator("#agree").click();
      await viewer.page.locator("#decline").click();
      assert.equal(await viewer.page.evaluate("localStorage.length"), 0);
      await watch(viewer);
    },
  },
  {
    name: "docs/reference/data-rivulet.md",
    code: `<script src="/rivulet.js" async></script>${FALLBACK}
      <img data-rivulet="/alps.jpg"><img data-rivulet data-rivulet-srcset="/alps.jpg 2x">
      <video><source data-rivulet="https://cdn.example/video/video-head.mp4"></video>`,
    async works(viewer) {
      await showsImages(viewer);
      await viewer.page.waitForFunction('document.querySelector("video").currentSrc.endsWith(".mp4")');
    },
  },
  { name: "examples/plain", code: read("examples/plain/public/index.html"), works: showsImages },
  {
    name: "docs/site.md, Using your own Service Worker",
    code: TAGS,
    works: ({ page }) =>
      page.evaluate('navigator.serviceWorker.register("/sw.js").then(() => navigator.serviceWorker.ready)'),
  },
  pasted("docs/embeds.md", "Storage, tabs and consent", {
    after:
      'for (const data of ["peers-allowed", "peers-withdrawn"]) dispatchEvent(new MessageEvent("message", { source: parent, data }))',
  }),
  pasted("docs/privacy.md", "Switching uploads at run time", {
    before: "const checkbox = {};",
    after: "checkbox.onchange()",
  }),
  pasted("docs/site.md", "Waiting for the Service Worker in your own code"),
  pasted("docs/site.md", "Large sites and several manifests"),
  pasted("docs/video.md", "Stop seeding a title", { before: "const hls = { destroy() {} };" }),
];

const SCRIPTS = readdirSync(join(root, "packages/sdk/dist"))
  .filter((name) => /^rivulet.*\.js$/.test(name))
  .map((name) => `/${name}`);
const mounts = Object.fromEntries([
  ...readdirSync(EMBEDDED_PLAYERS).map((name) => [`/${name}/`, join(EMBEDDED_PLAYERS, name)]),
  ...["hls.js", "video.js"].map((name) => [`/${name}/`, join(root, "node_modules", name)]),
]);

for (const [at, { name, code, works = playerOf(name) }] of TAG_PAGES.entries())
  test(`${name} works without the tags`, async (t) => {
    const stage = await openCdnStage(t, { mounts });
    const embed = stage.local(staged(exampleOf("Script embeds", "js", "docs/embeds.md")));
    for (const [path, bytes] of Object.entries({ ...FILES, "/embed.js": Buffer.from(embed) }))
      stage.site.files.set(path, bytes);
    await withFailures(
      t,
      { site: stage.site, paths: SCRIPTS, inBothWays: at === 0 || code.includes(FALLBACK) },
      async () => {
        const viewer = await stage.visit(staged(code));
        assert.equal(await viewer.page.evaluate("typeof Rivulet + typeof rivuletHls"), "undefinedundefined");
        // It loads nothing before a click on its poster.
        if (name.endsWith("Clappr")) await viewer.page.locator(".player-poster").click();
        await works(viewer);
        assert.deepEqual(errorsOf(viewer), []);
        await viewer.close();
      },
    );
  });

// That of Next.js only renders React's component. The login's recipe needs a CDN and a server that check tokens.
const APPS = RECIPES.filter(isBundled)
  .filter(playsVideo)
  .filter(({ name }) => !/Next\.js$|Give the token to Rivulet$/.test(name));

/** The URL paths of Rivulet's chunks that an app loads on demand. The others are part of the app. */
function lazyChunksOf(dist: string): string[] {
  const page = readFileSync(join(dist, "index.html"), "utf8");
  return readdirSync(join(dist, "assets"))
    .map((name) => `/assets/${name}`)
    .filter((path) => !page.includes(path) && /rivulet/i.test(readFileSync(join(dist, path), "utf8")));
}

for (const [at, { name, code }] of APPS.entries())
  test(`${name} plays without the chunks that Rivulet loads for a peer`, async (t) => {
    const stage = await openAppStage(t);
    const files = {
      "index.html": INDEX_HTML.replace("main.js", "main.jsx").replace(
        "<video></video>",
        code.includes('querySelector("video")') ? "$&" : "<main></main>",
      ),
      "main.jsx": stage.local(staged(code)),
      "peers.js": stage.local(PEERS_MODULE),
      "VideoPlayer.jsx": exampleOf("React", "jsx", "docs/apps.md"),
    };
    const dist = await buildWithVite(t, files, EMBEDDED_PLAYERS);
    const site = await startTestOrigin({ root: dist });
    t.after(() => site.close());
    const play = playerOf(name);
    await play(await stage.open(`${site.url}/index.html`));

    const chunks = lazyChunksOf(dist);
    await withFailures(t, { site, paths: chunks, inBothWays: at === 0 }, async () => {
      const viewer = await stage.open(`${site.url}/index.html`);
      const requested = () =>
        viewer.page.evaluate(() =>
          performance.getEntriesByType("resource").map(({ name }) => new URL(name).pathname),
        );
      await play(viewer);
      await waitFor(requested, {
        until: (paths) => paths.some((path) => chunks.includes(path)),
        seconds: 60,
      });
      await viewer.close();
    });
  });
