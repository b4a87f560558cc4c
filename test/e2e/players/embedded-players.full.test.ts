import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { build } from "esbuild";
import { EMBEDDED_PLAYERS } from "../../support/embedded-players/packages.ts";
import type { Viewer } from "../../support/pages/stage.ts";
import { assertShared, complaints, exampleOf, openCdnStage } from "./support/cdn-stage.ts";

const mounts = Object.fromEntries(
  readdirSync(EMBEDDED_PLAYERS).map((name) => [`/${name}/`, join(EMBEDDED_PLAYERS, name)]),
);

const START: Readonly<Record<string, (viewer: Viewer) => Promise<unknown>>> = {
  // It loads nothing before a click on its poster.
  Clappr: ({ page }) => page.locator(".player-poster").click(),
  // Its hls.js 1.7.3 stops loading audio if an append overtakes the `updateend` of a back buffer eviction.
  "Mux Player": async ({ page }) => {
    const config = await page.waitForFunction('document.querySelector("mux-player")._hls?.config');
    await config.evaluate((one) => void Object.assign(one as object, { backBufferLength: Infinity }));
  },
};

for (const player of ["Plyr", "Clappr", "Mux Player", "ArtPlayer", "DPlayer"])
  test(`with the recipe for ${player}, a second viewer gets 80 % from the first`, async (t) => {
    const stage = await openCdnStage(t, { mounts });
    const page = exampleOf("Players built on hls.js", "html") + exampleOf(player, "html");
    const viewers = await assertShared(t, stage, async () => {
      const viewer = await stage.visit(page);
      await START[player]?.(viewer);
      return viewer;
    });
    assert.deepEqual(complaints(...viewers), []);
  });

for (const [player, language] of [
  ["Vidstack", "js"],
  ["react-player", "jsx"],
] as const)
  test(`with the recipe for ${player}, a second viewer gets 80 % from the first`, async (t) => {
    const stage = await openCdnStage(t, { mounts });
    // The tests read the stats where the script tag puts its instance.
    const sdk = `import { Rivulet as Built } from "/index.js";
    export class Rivulet extends Built { constructor(options) { super(options); window.Rivulet = { current: this }; } }`;
    stage.site.files.set("/sdk.js", Buffer.from(sdk));
    const { outputFiles } = await build({
      stdin: {
        contents: stage.local(exampleOf(player, language)),
        loader: "jsx",
        resolveDir: EMBEDDED_PLAYERS,
      },
      alias: { "@rivulet/sdk": "/sdk.js", "@rivulet/sdk/hls": "/hls.js" },
      external: ["/sdk.js", "/hls.js"],
      jsx: "automatic",
      bundle: true,
      splitting: true,
      format: "esm",
      outdir: "/app",
      write: false,
    });
    for (const { path, contents } of outputFiles) stage.site.files.set(path, contents);
    const viewers = await assertShared(t, stage, () =>
      stage.visit('<script type="module" src="/app/stdin.js"></script>'),
    );
    assert.deepEqual(complaints(...viewers), []);
  });
