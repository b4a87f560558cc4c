import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { type Firefox, launchFirefox } from "../../support/firefox.ts";
import type { Stage, Viewer } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, stats, waitForStats } from "../../support/pages/visit.ts";
import {
  compressibleScript,
  seedingPage,
  storedBytes,
  waitUntilCounted,
  waitUntilStored,
  wave,
} from "./support/seeding-page.ts";
import { controlled, get, openTab, openWorkerStage, servePage, text } from "./support/worker-page.ts";

const PLAIN = [
  "fetch",
  "xhr",
  "twice",
  "worker",
  "ranges",
  "xhr-ranges",
  "late",
  "follower",
  "paid",
  "paid-xhr",
];
const SCRIPTS = ["gzip.js", "imported.js", "framed.js"];

/** Chromium itself requests a range twice if it waits 25 ms for its cache behind another range of that file. */
const FIRST_VISIT = `
  const inRanges = async (load) => { await load("bytes=73728-199999"); await load("bytes=0-73727"); };
  await Promise.all([
    get("fetch.bin"), get("gzip.js"), xhr("xhr.bin"), get("twice.bin").then(() => get("twice.bin")),
    inWorker('await (await fetch(assets + "worker.bin")).arrayBuffer(); importScripts(assets + "imported.js")'),
    inRanges((range) => get("ranges.bin", { headers: { range } })),
    inRanges((range) => xhr("xhr-ranges.bin", { range })),
  ]);`;
const ELEMENTS = `<audio src="/assets/short.wav" preload="auto"></audio><iframe src="/frame.html"></iframe>`;
const LOADED = [...PLAIN.slice(0, 6).map((name) => `${name}.bin`), ...SCRIPTS, "short.wav"];

for (const browserName of ["Chromium", "Firefox"])
  describe(`what ${browserName} loads itself`, () => {
    const hasExtras = browserName === "Chromium";
    // Chromium caches a player's response as ranges, which cannot be read without risking a request.
    const seeded = LOADED.filter((name) => name !== "short.wav" || browserName === "Firefox");
    let stage: Stage;
    let firefox: Firefox | undefined;
    let first: Viewer;
    const open = (path: string) => stage.open(path, undefined, firefox?.browser);
    const requests = (name: string) => stage.origin.log.requests(`/assets/${name}`).length;

    before(async () => {
      stage = await openWorkerStage({
        sizes: Object.fromEntries(
          PLAIN.map((name, i) => [`${name}.bin`, name.includes("ranges") ? 200_000 : 90_000 + i]),
        ),
        files: {
          ...Object.fromEntries(SCRIPTS.map((name, i) => [name, compressibleScript(150_000, i)])),
          "app.wasm": compressibleScript(200_000, 9),
          "short.wav": wave(4, 10),
          ...(hasExtras && { "large.js": compressibleScript(20 * 2 ** 20, 11), "long.wav": wave(80, 12) }),
        },
        compress: true,
      });
      servePage(stage, "/frame.html", `<!doctype html><script src="/assets/framed.js"></script>`);
      servePage(stage, "/first.html", seedingPage(stage, FIRST_VISIT, ELEMENTS));
      if (browserName === "Firefox") firefox = await launchFirefox({ "media.autoplay.default": 0 });
      first = await open("/first.html");
      await first.page.evaluate("done");
    });
    after(async () => {
      await stage?.close();
      await firefox?.close();
    });

    it("is seeded on a first visit, without another request or a line on the console", async () => {
      await waitUntilStored(stage, first.page, seeded);
      const repeated = LOADED.filter((name) => requests(name) > 1);
      assert.deepEqual(repeated, ["twice.bin", "ranges.bin", "xhr-ranges.bin"]);
      assert.deepEqual(repeated.map(requests), [2, 2, 2]);
      assert.deepEqual(first.console, []);
    });

    it("counts once, by its size on the wire", async () => {
      await waitUntilCounted(stage, first.page, LOADED);
      const { originBytes, originDecodedBytes } = await stats(first);
      const sizes = LOADED.map((name) => stage.origin.files.get(`/assets/${name}`)?.byteLength ?? 0);
      assert.equal(
        originDecodedBytes,
        sizes.reduce((sum, bytes) => sum + bytes),
      );
      assert.ok(originBytes < originDecodedBytes - 150_000);
    });

    it("is seeded and counted from a follower tab", async () => {
      servePage(stage, "/tab.html", seedingPage(stage, `await get("follower.bin")`));
      const tab = await openTab(stage, first, "/tab.html");
      await waitUntilStored(stage, first.page, ["follower.bin"]);
      await waitUntilCounted(stage, first.page, ["follower.bin"]);
      await tab.close();
    });

    it("reaches the next visitor, whose second fetch of a file counts as stored", async () => {
      const next = await stage.open("/bench.html");
      await waitForStats(next, ({ peers }) => peers.length > 0);
      assertRight(stage, await fetchAll(next, seeded));
      const once = await stats(next);
      assertRight(stage, await fetchAll(next, seeded));
      const twice = await stats(next);
      assert.deepEqual(
        [twice.originBytes, twice.peerBytes, twice.storeBytes],
        [0, once.peerBytes, once.peerBytes],
      );
      await Promise.all([next.close(), first.close()]);
    });

    it("is counted and never seeded if the page sent Authorization", async () => {
      const script = `const headers = { authorization: "Bearer 1" };
        await Promise.all([get("paid.bin", { headers }), xhr("paid-xhr.bin", headers)]);
        await get("late.bin");`;
      servePage(stage, "/paid.html", seedingPage(stage, script));
      const { page, close } = await open("/paid.html");
      // Files are imported in the order of their responses.
      await waitUntilStored(stage, page, ["late.bin"]);
      await waitUntilCounted(stage, page, ["paid.bin", "paid-xhr.bin"]);
      assert.deepEqual(
        [await storedBytes(page, "paid.bin"), await storedBytes(page, "paid-xhr.bin")],
        [0, 0],
      );
      await close();
    });

    if (!hasExtras) return;

    it("does not keep a later version of a file from coming from peers", async () => {
      servePage(stage, "/monday.html", seedingPage(stage, `await get("app.wasm")`));
      const regular = await open("/monday.html");
      assert.equal(await controlled(regular.page), true);
      await waitUntilStored(stage, regular.page, ["app.wasm"]);
      await stage.deploy("app.wasm", compressibleScript(300_000, 13));
      const other = await stage.open("/bench.html");
      await fetchAll(other, ["app.wasm"]);
      await regular.page.goto(`${stage.origin.url}/worker.html`);
      await waitForStats(other, ({ peers }) => peers.length > 0);
      await waitForStats(regular, ({ peers }) => peers.length > 0);
      await controlled(regular.page);
      assert.equal((await get(regular.page, "/assets/app.wasm")).hash, stage.hashes.get("app.wasm"));
      await waitForStats(regular, ({ peerBytes }) => peerBytes > 0);
      await Promise.all([regular.close(), other.close()]);
    });

    it("includes the page itself, and what came after the Resource Timing buffer was full", async () => {
      const html = seedingPage(stage, `performance.setResourceTimingBufferSize(0); await get("late.bin")`);
      await stage.deploy("index.html", text(html));
      stage.origin.log.reset();
      const { page, close } = await open("/assets/index.html?from=newsletter");
      await waitUntilStored(stage, page, ["index.html", "late.bin"]);
      await waitUntilCounted(stage, page, ["index.html", "late.bin"]);
      await close();
    });

    it("includes a Web Worker's compressed file that is too large for the HTTP cache, and a player's", async () => {
      servePage(stage, "/idle.html", seedingPage(stage, ""));
      const { page, close } = await open("/idle.html");
      assert.equal(await controlled(page), true);
      await page.evaluate(`inWorker('await (await fetch(assets + "large.js")).arrayBuffer()')`);
      await page.evaluate(
        `Object.assign(new Audio("/assets/long.wav"), { muted: true, playbackRate: 16 }).play()`,
      );
      await waitUntilStored(stage, page, ["large.js", "long.wav"]);
      await waitUntilCounted(stage, page, ["large.js", "long.wav"]);
      await close();
    });
  });
