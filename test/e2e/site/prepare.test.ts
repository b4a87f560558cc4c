import assert from "node:assert/strict";
import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { startSignalingServer } from "#signaling/index.ts";
import { visit } from "#test/install/support/running.ts";
import { plant, runCli } from "#test/support/cli/run-cli.ts";
import { fullTest } from "#test/support/full.ts";
import { waitForStats } from "#test/support/pages/visit.ts";
import { projectWith } from "#test/support/project.ts";
import { PHOTO, typeQuickStart } from "#test/support/quick-start.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";
import { root } from "../../../scripts/root.mjs";

test("the site guide's quick start lets the visitors of a plain folder share an image", async (t) => {
  const folder = await projectWith(t, [], {
    "dist/index.html": '<!doctype html><title>Alps</title><img src="alps.jpg">',
    "dist/alps.jpg": PHOTO,
  });
  // test/install types the installation too.
  mkdirSync(join(folder, "node_modules/.bin"), { recursive: true });
  for (const [command, name] of Object.entries({ rivulet: "sdk", "rivulet-signal": "signaling" }))
    symlinkSync(join(root, "packages", name, "dist/cli.js"), join(folder, "node_modules/.bin", command));
  await typeQuickStart(t, folder);
});

fullTest(
  "with --mark, a lazy image comes from a peer on a first view, also on a page in UTF-16",
  async (t) => {
    const html =
      '\ufeff<!doctype html><div style="height: 30000px"></div><img src="alps.jpg" loading="lazy">';
    const folder = plant(t, { "index.html": Buffer.from(html, "utf16le"), "alps.jpg": PHOTO });
    const signaling = await startSignalingServer({ port: 0, logLevel: "warn" });
    t.after(() => signaling.close());
    await runCli(["prepare", folder, "--signal", signaling.url, "--mark"]);
    const site = await startTestOrigin({ root: folder, cacheControl: "max-age=600" });
    t.after(() => site.close());
    const shown = "document.images[0].scrollIntoView(), document.images[0].naturalWidth > 0";

    const first = await visit(t, `${site.url}/index.html`);
    await first.page.waitForFunction(shown);
    const second = await visit(t, `${site.url}/index.html`);
    await waitForStats(second, ({ prefetchedBytes }) => prefetchedBytes === PHOTO.length);
    await second.page.evaluate("Rivulet.controlled");
    await second.page.waitForFunction(shown);
    // The origin confirms the file with one byte.
    assert.equal(site.log.bytes("/alps.jpg"), PHOTO.length + 1);
  },
);
