import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { assertShared, hlsPlayer, openCdnStage } from "#test/e2e/players/support/cdn-stage.ts";
import { numberedSegments, openMappedStage } from "#test/e2e/players/support/mapped-stage.ts";
import { filesIn, plant, runCli } from "#test/support/cli/run-cli.ts";
import { fullTest } from "#test/support/full.ts";
import { blankPage, openStage, type Stage, type Viewer } from "#test/support/pages/stage.ts";
import { assertRight, fetchAll, listen, waitForStats } from "#test/support/pages/visit.ts";
import type { TestOrigin } from "#test/support/test-origin.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { root } from "../../scripts/root.mjs";
import { type Files, fixture, missingFrom } from "./fixture.ts";

/* A site has deployed today's scripts, and a browser still has a release's `rivulet.js`: that of 0.4.0, unless a test names another. */

const { scripts, engineExports } = fixture<{ scripts: Files; engineExports: string[] }>("cached-scripts");
const FORMER = Object.keys(scripts).filter((name) => /checks|quality|core-video|plugins/.test(name));
const ENGINE = new URL("../../packages/sdk/dist/rivulet-engine.js", import.meta.url);
const SIZE = 100_000;
/** No deadline sends a request to the origin, however busy the machine is. */
const PATIENT = 'data-patience-ms="60000"';

function released(name: string): Uint8Array {
  return scripts[name] ?? assert.fail(`${name} is not recorded`);
}

/** Serves the released `rivulet.js` as `cached.js`, and these released scripts by their names. */
function serveReleased(site: TestOrigin, folder: string, names: readonly string[]): void {
  site.files.set(`${folder}cached.js`, released("rivulet.js"));
  for (const name of names) site.files.set(folder + name, released(name));
}

/** Its `/cached.html` has the released `rivulet.js`, and its `/page.html` today's. */
async function openSite(t: TestContext, names: readonly string[]): Promise<Stage> {
  const stage = await openStage({ sizes: { "a.bin": SIZE } });
  t.after(() => stage.close());
  serveReleased(stage.origin, "/sdk/", names);
  const html = blankPage(stage.signalUrl, PATIENT);
  stage.origin.files.set("/page.html", Buffer.from(html));
  stage.origin.files.set("/cached.html", Buffer.from(html.replace("/sdk/rivulet.js", "/sdk/cached.js")));
  return stage;
}

/** A file passes from today's page to the one at `path`, and from that to another of today's. */
async function assertPassesOn(stage: Stage, path: string): Promise<void> {
  let previous: Viewer | undefined;
  for (const page of ["/page.html", path, "/page.html"]) {
    const visitor = await stage.open(page);
    assertRight(stage, await fetchAll(visitor, ["a.bin"]));
    if (previous) await waitForStats(visitor, ({ peerBytes }) => peerBytes === SIZE);
    assert.deepEqual([stage.copies(), problemsOf(visitor)], [1, []]);
    await previous?.close();
    previous = visitor;
  }
}

/** The warning that a page mixes two releases is expected. */
function problemsOf(viewer: Viewer): string[] {
  return viewer.console.filter((line) => /^\[rivulet|Error/.test(line) && !line.includes("mixes Rivulet"));
}

/** Segment 1 passes from today's page to the one with `/cached.js`, and from that to another of today's. */
async function assertPassesVideoOn(stage: Awaited<ReturnType<typeof openMappedStage>>): Promise<void> {
  let previous = await stage.visit(PATIENT);
  await stage.play(previous, [0, 1]);
  for (const script of ["/cached.js", "/rivulet.js"]) {
    // Lazy, so that the page wakes as a viewer's.
    const viewer = await stage.visit(`${PATIENT} data-engine-start="lazy"`, script);
    await stage.join(viewer);
    stage.downloads();
    await stage.play(viewer, [1]);
    await waitForStats(viewer, ({ peerBytes }) => peerBytes === SIZE);
    assert.deepEqual([stage.downloads(), problemsOf(viewer)], [[], []]);
    await previous.close();
    previous = viewer;
  }
}

for (const [version, first] of Object.entries(fixture<Record<string, Files>>("first-scripts"))) {
  const cached = first["rivulet.js"] ?? assert.fail();
  test(`a viewer with the cached rivulet.js of ${version} downloads and uploads video`, async (t) => {
    const stage = await openMappedStage(t, numberedSegments([SIZE, SIZE]));
    stage.site.files.set("/cached.js", cached);
    await assertPassesVideoOn(stage);
  });

  fullTest(
    `a lone viewer with all first scripts of ${version} in its cache seeds what it has held`,
    async (t) => {
      const stage = await openMappedStage(t, numberedSegments([SIZE, SIZE]));
      for (const [name, bytes] of Object.entries(first))
        stage.site.files.set(name === "rivulet.js" ? "/cached.js" : `/${name}`, bytes);
      const viewer = await stage.visit("", "/cached.js");
      await stage.play(viewer, [0, 1]);
      const newcomer = await stage.visit(PATIENT, "/cached.js");
      await stage.join(newcomer);
      await stage.playFromPeers(newcomer, [1]);
      assert.deepEqual(problemsOf(viewer), []);
    },
  );

  fullTest(`hls.js plays from a peer with the cached rivulet.js and adapter of ${version}`, async (t) => {
    const stage = await openCdnStage(t, { mounts: { "/hls.js/": join(root, "node_modules/hls.js") } });
    stage.site.files
      .set("/cached.js", cached)
      .set("/cached-hls.js", first["rivulet-hls.js"] ?? assert.fail());
    const tags =
      '<script src="/cached.js" data-signal="wss://signal.example"></script><script src="/cached-hls.js"></script>';
    const viewers = await assertShared(t, stage, () => stage.visit(tags + hlsPlayer("master.m3u8")));
    assert.deepEqual(viewers.flatMap(problemsOf), []);
  });
}

for (const [site, left] of [
  ["has deleted the former scripts", []],
  ["has left the former scripts", FORMER],
] as const) {
  const oftenTest = left.length === 0 ? test : fullTest;
  oftenTest(
    `a viewer with a cached rivulet.js downloads and uploads video where the site ${site}`,
    async (t) => {
      const stage = await openMappedStage(t, numberedSegments([SIZE, SIZE]));
      serveReleased(stage.site, "/", left);
      await assertPassesVideoOn(stage);
      const wasRequested = (name: string): boolean =>
        stage.site.log.requests(`/rivulet-${name}.js`).length > 0;
      assert.deepEqual(["quality", "engine"].map(wasRequested), [true, left.length === 0]);
    },
  );

  oftenTest(
    `a visitor with a cached rivulet.js downloads and uploads files where the site ${site}`,
    async (t) => {
      const stage = await openSite(t, left);
      await assertPassesOn(stage, "/cached.html");
    },
  );

  fullTest(
    `a lone viewer with a cached rivulet.js seeds what it has held where the site ${site}`,
    async (t) => {
      const stage = await openMappedStage(t, numberedSegments([SIZE, SIZE]));
      serveReleased(stage.site, "/", [...left, "rivulet-waiting-reports.js"]);
      const cached = await stage.visit("", "/cached.js");
      await stage.play(cached, [0, 1]);
      await waitForStats(cached, ({ originBytes }) => originBytes === 2 * SIZE);
      const pieces = await listen(cached, "piece");
      const current = await stage.visit(PATIENT);
      await stage.join(current);
      await waitFor(async () => JSON.stringify(await pieces()).includes("/1.ts"));
      stage.downloads();
      await stage.play(current, [1]);
      assert.deepEqual([stage.downloads(), problemsOf(cached)], [[], []]);
    },
  );

  fullTest(
    `a cached rivulet.js with a player and a manifest runs today's core where the site ${site}`,
    async (t) => {
      const stage = await openSite(t, left);
      const tag = blankPage(stage.signalUrl, `${PATIENT} data-consent="required"`).replace(
        "/sdk/rivulet.js",
        "/sdk/cached.js",
      );
      const player =
        '<script>Rivulet.current.measure(document.createElement("video")); Rivulet.allow()</script>';
      stage.origin.files.set("/player.html", Buffer.from(tag + player));
      await assertPassesOn(stage, "/player.html");
      // It still preloads its own core.
      await waitFor(() => stage.origin.log.requests("/sdk/rivulet-core-video.js").length > 0);
      assert.equal(stage.origin.log.requests("/sdk/rivulet-core.js").length, 3);
    },
  );

  fullTest(`hls.js plays from a peer with a cached rivulet.js where the site ${site}`, async (t) => {
    const stage = await openCdnStage(t, { mounts: { "/hls.js/": join(root, "node_modules/hls.js") } });
    serveReleased(stage.site, "/", left);
    const tags =
      '<script src="/cached.js" data-signal="wss://signal.example"></script><script src="/rivulet-hls.js"></script>';
    const viewers = await assertShared(t, stage, () => stage.visit(tags + hlsPlayer("master.m3u8")));
    assert.deepEqual(viewers.flatMap(problemsOf), []);
  });

  fullTest(`a cached core gets its plugins where the site ${site}`, async (t) => {
    const stage = await openSite(t, left);
    const { origin, signalUrl } = stage;
    // In a folder of their own, because today's page must not get them.
    serveReleased(origin, "/cache/", [...left, "rivulet-site.js", "rivulet-core.js", "rivulet-worker.js"]);
    origin.files.set("/cache/rivulet-engine.js", readFileSync(ENGINE));
    const html = blankPage(signalUrl, PATIENT).replace("/sdk/rivulet.js", "/cache/cached.js");
    origin.files.set("/cached.html", Buffer.from(html));
    await assertPassesOn(stage, "/cached.html");
  });

  fullTest(`a cached rivulet.js names a wrong option where the site ${site}`, async (t) => {
    const { page } = await (await openSite(t, left)).open("/cached.html");
    const outcome = "new Rivulet.Rivulet({ patienceMS: 1 }).ready.catch(({ message }) => message)";
    assert.match(String(await page.evaluate(outcome)), /Did you mean `patienceMs`/);
  });
}

test("rivulet-engine.js has its released exports", async () => {
  const engine = await import(ENGINE.href);
  assert.deepEqual(missingFrom(Object.keys(engine), engineExports), []);
});

test("rivulet prepare leaves the former scripts in place and unlisted, and --remove deletes them", async (t) => {
  const folder = plant(t, { ...scripts, "index.html": "<!doctype html><title>x</title>" });
  assert.equal((await runCli(["prepare", folder, "--signal", "wss://signal.example"])).status, 0);
  assert.deepEqual(missingFrom(filesIn(folder), FORMER), []);
  assert.doesNotMatch(readFileSync(join(folder, "rivulet.json"), "utf8"), /rivulet-[\w-]+\.js/);
  await runCli(["prepare", folder, "--remove"]);
  assert.deepEqual(filesIn(folder).sort(), ["index.html", "rivulet-sw.js"]);
});
