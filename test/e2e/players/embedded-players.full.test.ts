import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { EMBEDDED_PLAYERS } from "../../support/embedded-players/packages.ts";
import type { Viewer } from "../../support/pages/stage.ts";
import { buildWithVite } from "../../support/vite-app.ts";
import { type AppStage, openAppStage } from "./support/app-stage.ts";
import {
  assertShared,
  complaints,
  exampleOf,
  openCdnStage,
  PEERS_MODULE,
  watch,
} from "./support/cdn-stage.ts";

const mounts = Object.fromEntries(
  readdirSync(EMBEDDED_PLAYERS).map((name) => [`/${name}/`, join(EMBEDDED_PLAYERS, name)]),
);

const START: Readonly<Record<string, (viewer: Viewer) => Promise<unknown>>> = {
  // It loads nothing before a click on its poster.
  Clappr: ({ page }) => page.locator(".player-poster").click(),
};

for (const player of ["Plyr", "Clappr", "Mux Player", "ArtPlayer", "DPlayer"])
  test(`with the recipe for ${player}, a second viewer gets segments from the first`, async (t) => {
    const stage = await openCdnStage(t, { mounts });
    const page = exampleOf(player, "html");
    const viewers = await assertShared(t, stage, async () => {
      const viewer = await stage.visit(page);
      await START[player]?.(viewer);
      return viewer;
    });
    await viewers[1].page.evaluate("cleanUp()");
    assert.deepEqual(complaints(...viewers), []);
  });

/** Builds a recipe beside its `peers.js`. It sees the players' packages, and the SDK as it is published. */
async function serveRecipe(t: TestContext, stage: AppStage, code: string): Promise<string> {
  const files = {
    "index.html":
      '<!doctype html><link rel="icon" href="data:,"><body><script type="module" src="/main.jsx"></script>',
    "main.jsx": stage.local(code),
    "peers.js": stage.local(PEERS_MODULE),
  };
  return stage.serve(await buildWithVite(t, files, EMBEDDED_PLAYERS));
}

for (const [player, language] of [
  ["Vidstack", "js"],
  ["react-player", "jsx"],
  ["Video.js 10", "js"],
] as const)
  test(`with the recipe for ${player}, a second viewer gets segments from the first`, async (t) => {
    const stage = await openAppStage(t);
    const url = await serveRecipe(t, stage, exampleOf(player, language));
    const first = await stage.open(url);
    await watch(first);
    const second = await stage.assertSaves(() => stage.open(url));
    assert.deepEqual(complaints(first, second), []);
  });

test("with the recipe for Video.js 10, the skin controls the video", async (t) => {
  const stage = await openAppStage(t);
  const { page } = await stage.open(await serveRecipe(t, stage, exampleOf("Video.js 10", "js")));
  await page.waitForFunction('document.querySelector("video")?.readyState > 1');
  await page.locator("video-skin >>> media-play-button").click();
  await page.waitForFunction('document.querySelector("video").currentTime > 0.2');
});

test("the recipe for react-player adds less than 1 kB to a page that plays no HLS", async (t) => {
  const stage = await openAppStage(t);
  const recipe = exampleOf("react-player", "jsx").replace("master.m3u8", "video-head.mp4");
  const bytesOf = async (code: string) => {
    const viewer = await stage.open(await serveRecipe(t, stage, code));
    await viewer.page.waitForSelector("video");
    return viewer.scriptBytes();
  };
  const without = recipe.replace(/^ReactPlayer\.addCustomPlayer.*^\}\);$/ms, "");
  assert.doesNotMatch(without, /rivulet/i);
  const added = (await bytesOf(recipe)) - (await bytesOf(without));
  assert.ok(added < 1000, `${added} bytes`);
});
