import assert from "node:assert/strict";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { lastByteRange } from "#sdk/client/validation/hidden-range.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { keepRunning, visit } from "#test/install/support/running.ts";
import { plant, runCli } from "#test/support/cli/run-cli.ts";
import { freePort } from "#test/support/free-port.ts";
import { waitForStats } from "#test/support/pages/visit.ts";
import { projectWith, typeIn } from "#test/support/project.ts";
import { PHOTO, typeQuickStart } from "#test/support/quick-start.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { root } from "../../../scripts/root.ts";
import { HELD, isValidation } from "./support/held-requests.ts";
import { withoutTimeLimits } from "./support/time-limits.ts";

/** test/install types the installation too. */
async function installedProject(t: TestContext, files: Parameters<typeof projectWith>[2]): Promise<string> {
  const folder = await projectWith(t, [], files);
  mkdirSync(join(folder, "node_modules/.bin"), { recursive: true });
  for (const [command, name] of Object.entries({ rivulet: "sdk", "rivulet-signal": "signaling" }))
    symlinkSync(join(root, "packages", name, "dist/cli.js"), join(folder, "node_modules/.bin", command));
  return folder;
}

/** Just large enough for `rivulet prepare` to name it in the page. */
const GAME_BYTES = 4_200_000;

test("the first steps of the README and of the site guide give a second visitor the large file from the first", async (t) => {
  const [section = ""] =
    /^## Try it on your machine$.*?^## /ms.exec(readFileSync(join(root, "docs/site.md"), "utf8")) ?? [];
  const [, inReadme = ""] =
    /^### A site's assets$.*?```sh\n(.*?)\n```/ms.exec(readFileSync(join(root, "README.md"), "utf8")) ?? [];
  assert.deepEqual(
    inReadme.replace(" public ", " site ").match(/^npx rivulet.*/gm),
    section.match(/^npx rivulet.*/gm),
  );
  const blocks = section.replaceAll("8787", `${await freePort()}`).matchAll(/```\w+\n(.*?)```/gs);
  const [makeSite = "", html = "", prepare = "", servers = ""] = Array.from(blocks, ([, text]) => text);
  const folder = await installedProject(t, {});
  await typeIn(folder, makeSite.replace("20e6", `${GAME_BYTES}`));
  writeFileSync(join(folder, "site/index.html"), html);
  assert.match(
    await typeIn(folder, prepare.replace("=10000", "=60000")),
    /on a first page, if a peer has loaded it and the page uses fetch: game\.data/,
  );
  let isHeld = false;
  const site = await startTestOrigin({
    root: join(folder, "site"),
    cacheControl: "max-age=3600",
    paceOf: (request) =>
      isHeld && request.url === "/game.data" && !isValidation(request) ? HELD : undefined,
  });
  t.after(() => site.close());
  await keepRunning(t, folder, servers.trim().split("\n")[1] ?? "", /ws:\/\//);
  const load = async () => {
    const visitor = await visit(t, "about:blank");
    await withoutTimeLimits(visitor.page);
    await visitor.page.goto(`${site.url}/index.html`);
    const look = async () => ({
      text: await visitor.page.evaluate("document.body.innerText"),
      requests: site.log.requests("/game.data").map(({ range, bytes }) => [range, bytes]),
    });
    await waitFor(look, { until: ({ text }) => text === `Loaded ${GAME_BYTES} bytes.`, seconds: 60 });
    return visitor;
  };
  await load();
  isHeld = true;
  const second = await load();
  await waitForStats(second, ({ peerBytes }) => peerBytes === GAME_BYTES);
  assert.deepEqual(second.complaints(), []);
});

test("the site guide's set-up lets the visitors of a plain folder share an image", async (t) => {
  const files = {
    "dist/index.html": '<!doctype html><title>Alps</title><img src="alps.jpg">',
    "dist/alps.jpg": PHOTO,
  };
  await typeQuickStart(t, await installedProject(t, files));
});

test("with --mark, a lazy image comes from a peer on a first view, also on a page in UTF-16", async (t) => {
  const html = '\ufeff<!doctype html><div style="height: 30000px"></div><img src="alps.jpg" loading="lazy">';
  const folder = plant(t, { "index.html": Buffer.from(html, "utf16le"), "alps.jpg": PHOTO });
  const signaling = await startSignalingServer({ port: 0, logLevel: "warn" });
  t.after(() => signaling.close());
  await runCli(["prepare", folder, "--signal", signaling.url, "--mark"]);
  const site = await startTestOrigin({ root: folder, cacheControl: "max-age=600" });
  t.after(() => site.close());
  const shown = "document.images[0].scrollIntoView(), document.images[0].naturalWidth > 0";

  const first = await visit(t, `${site.url}/index.html`);
  await first.page.waitForFunction(shown);
  const second = await visit(t, "about:blank");
  await withoutTimeLimits(second.page);
  await second.page.goto(`${site.url}/index.html`);
  await waitForStats(second, ({ prefetchedBytes }) => prefetchedBytes === PHOTO.length);
  assert.equal(await second.page.evaluate("Rivulet.controlled"), true);
  await second.page.waitForFunction(shown);
  // The holder's check and the visitor's probe are cancelled on their headers, so their bytes may never be sent.
  const ranges = site.log.requests("/alps.jpg").map(({ range }) => range);
  assert.deepEqual(ranges, [undefined, lastByteRange(PHOTO.length), "bytes=0-0"]);
});
