import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, describe, it } from "node:test";
import { fullTest } from "../../support/full.ts";
import type { Stage, Viewer } from "../../support/pages/stage.ts";
import { stats, waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import {
  advanceClock,
  controlled,
  get,
  openTab,
  openWorkerStage,
  type PageWindow,
  servePage,
  storedOnly,
  svgImage,
  text,
  waitUntilImported,
  workerTag,
} from "./support/worker-page.ts";

/** Each can be requested once: the Service Worker keeps serving a file that it has served before. */
const PROBES = Array.from({ length: 10 }, (_, i) => `probe-${i}.bin`);
const SIZES = { "video.bin": 600_000, "model.bin": 500_000, "small.bin": 1000, "late.bin": 400_000 };

/** A module, a style sheet that asks for an image, and an image that is a valid one whatever its size. */
const FILES = {
  "module.js": text(`export const answer = 42; // ${"~".repeat(70_000)}`),
  "style.css": text(`body { background: url("/assets/behind.svg"); } /* ${"~".repeat(70_000)} */`),
  "behind.svg": svgImage(2),
  "front.svg": svgImage(3),
  "wide.svg": svgImage(300),
  "tiny.wasm": Uint8Array.from([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0]),
};

describe("a site's Service Worker", () => {
  let stage: Stage;
  let viewer: Viewer;
  before(async () => {
    const video = new Uint8Array(await readFile(new URL("../../support/media/video.mp4", import.meta.url)));
    stage = await openWorkerStage({
      sizes: { ...SIZES, ...Object.fromEntries(PROBES.map((name) => [name, 100_000])) },
      files: { ...FILES, "video.mp4": video },
      cacheControl: "max-age=0",
    });
    viewer = await stage.open("/worker.html", async (page) => {
      await page.evaluateOnNewDocument(`for (const { prototype } of [MessagePort, ServiceWorker]) {
        const { postMessage } = prototype;
        prototype.postMessage = function (message, ...rest) {
          window.isAlone ||= message?.hasPeers === false;
          postMessage.call(this, message, ...rest);
        };
      }`);
    });
    assert.equal(await controlled(viewer.page), true);
  });
  after(() => stage.close());

  /** The Service Worker takes a visitor to be alone 3 s after the page has told it that there are no peers. */
  async function waitUntilAlone(): Promise<void> {
    await waitFor(() => viewer.page.evaluate("window.isAlone"));
    const target = await viewer.context.waitForTarget((one) => one.type() === "service_worker");
    const serviceWorker = (await target.worker()) ?? assert.fail("There is no Service Worker.");
    for (const name of PROBES) {
      await advanceClock(serviceWorker, 4000);
      if (!(await get(viewer.page, `/assets/${name}`)).isMade) return;
    }
    assert.fail("The Service Worker still responds.");
  }

  it("leaves everything to the network where there is nobody else, and passes it on later", async () => {
    await waitUntilAlone();
    const whole = await get(viewer.page, "/assets/model.bin");
    assert.deepEqual([whole.status, whole.isMade, whole.hash], [200, false, stage.hashes.get("model.bin")]);
    assert.equal(stage.origin.log.requests("/assets/model.bin").length, 1);
    const model = async () => (await stats(viewer)).resources.find(({ path }) => path.endsWith("model.bin"));
    await waitFor(model, {
      until: (seen) => seen?.originBytes === 500_000,
      otherwise: "It was not taken over from the browser's cache",
    });
  });

  describe("where another viewer has the file", () => {
    let other: Viewer;
    before(async () => {
      other = await stage.open("/worker.html");
      assert.equal(await controlled(other.page), true);
      const look = async () => (await stats(other)).peers.length;
      await waitFor(look, { until: (seen) => seen > 0, otherwise: "Nobody connected" });
    });
    after(async () => {
      // A closed context says no goodbye, and its connection would have to time out.
      await other.page.evaluate("Rivulet.current.destroy()");
      const look = async () => (await stats(viewer)).peers.length;
      await waitFor(look, { until: (seen) => seen === 0, otherwise: "It is connected still" });
      await other.close();
    });

    it("responds with the headers that the origin sends, the right bytes, and ranges", async () => {
      const { origin } = stage;
      origin.log.reset();
      const sent = await fetch(`${origin.url}/assets/model.bin`, { method: "HEAD" });
      const whole = await get(other.page, "/assets/model.bin");
      assert.deepEqual(
        [whole.isMade, whole.status, whole.type, whole.etag, whole.hash],
        [
          true,
          200,
          sent.headers.get("content-type"),
          sent.headers.get("etag"),
          stage.hashes.get("model.bin"),
        ],
      );
      const part = await get(other.page, "/assets/model.bin", { headers: { Range: "bytes=70000-169999" } });
      assert.deepEqual(
        [part.isMade, part.status, part.contentRange, part.bytes],
        [true, 206, "bytes 70000-169999/500000", 100_000],
      );
      const none = await get(other.page, "/assets/model.bin", { headers: { Range: "bytes=500000-" } });
      assert.equal(none.status, 416);
      assert.equal(origin.log.bytes("/assets/model.bin"), 1, "one byte tells whether the file is as listed");
    });

    const untouched: readonly (readonly [string, string, RequestInit])[] = [
      ["what is not listed", "/blank.html", {}],
      ["what another origin serves", "other", {}],
      ["a request with credentials", "/assets/model.bin", { credentials: "include" }],
      ["a request with a header of the page's own", "/assets/model.bin", { headers: { "X-Own": "1" } }],
      ["a request with Authorization", "/assets/model.bin", { headers: { Authorization: "Basic eDp5" } }],
      ["what must not come from a cache", "/assets/model.bin", { cache: "no-store" }],
      ["what must be loaded again", "/assets/model.bin", { cache: "reload" }],
    ];
    for (const [what, path, init] of untouched) {
      it(`leaves ${what} to the network, unchanged`, async () => {
        const { origin } = stage;
        const url =
          path === "other" ? `${origin.url.replace("127.0.0.1", "localhost")}/assets/model.bin` : path;
        origin.log.reset();
        const got = await get(other.page, url, init);
        assert.deepEqual([got.status, got.isMade], [200, false]);
        const { pathname } = new URL(url, origin.url);
        const asked = origin.log.requests(pathname).filter(({ method }) => method === "GET");
        assert.equal(asked.length, 1);
        const { headers = {} } = init;
        for (const [name, value] of Object.entries(headers))
          assert.equal(asked[0]?.headers[name.toLowerCase()], value);
      });
    }
  });

  it("serves modules, style sheets and their subresources, candidates of srcset, and WebAssembly", async () => {
    const before = (await stats(viewer)).originBytes;
    const found = await viewer.page.evaluate(async () => {
      const load = (element: HTMLImageElement | HTMLLinkElement) =>
        new Promise((resolve, reject) => {
          element.onload = resolve;
          element.onerror = () => reject(new Error("It did not load."));
          document.head.append(element);
        });
      const { answer } = await import(new URL("/assets/module.js", location.href).href);
      const style = Object.assign(document.createElement("link"), { rel: "stylesheet" });
      style.href = "/assets/style.css";
      await load(style);
      const image = new Image();
      image.srcset = "/assets/front.svg 1x, /assets/wide.svg 100x";
      await load(image);
      await WebAssembly.compileStreaming(fetch("/assets/tiny.wasm"));
      return [answer, image.naturalWidth];
    });
    assert.deepEqual(found, [42, 3]);
    const names = ["module.js", "style.css", "behind.svg", "front.svg", "tiny.wasm"] as const;
    const bytes = names.reduce((sum, name) => sum + FILES[name].byteLength, 0);
    // The background is asked for when it is painted.
    const came = async () => (await stats(viewer)).originBytes - before;
    await waitFor(came, { until: (seen) => seen === bytes, otherwise: "Not all came" });
    // A byte more where the origin was asked whether the file is as listed.
    for (const name of names)
      assert.equal(Math.round(stage.origin.log.copies(`/assets/${name}`) * 1000), 1000);
  });

  it("serves a second visit from the store: not a byte of it leaves the origin", async () => {
    const page = viewer.page;
    await storedOnly(page, "/assets/video.bin");
    // A page's last message, which names what it has stored, may be overtaken by the next page's request.
    await controlled(page);
    stage.origin.log.reset();
    const got = await get(page, "/assets/video.bin");
    assert.deepEqual([got.hash, got.isMade], [stage.hashes.get("video.bin"), true]);
    assert.equal(stage.originBytes(), 1, "one byte tells whether the file is as listed");
    const look = async () => (await stats({ page })).storeBytes;
    await waitFor(look, { until: (seen) => seen >= 600_000, otherwise: "It was not counted" });
  });

  it("serves from the store before the page has an engine, and when the origin is down", async (t) => {
    t.after(() => stage.origin.faults.clear());
    servePage(stage, "/plain.html", "<!doctype html><title>plain</title>");
    const page = await viewer.context.newPage();
    await viewer.page.goto("about:blank");
    await page.goto(`${stage.origin.url}/plain.html`);
    for (const path of ["/rivulet.json", "/assets/video.bin"]) stage.origin.faults.set(path, { status: 503 });
    await page.reload();
    const got = await page.evaluate(async () => {
      const response = await fetch("/assets/video.bin");
      return [response.status, (await response.arrayBuffer()).byteLength];
    });
    assert.deepEqual(got, [200, 600_000]);
    stage.origin.faults.clear();
    await page.close();
    await viewer.page.goto(`${stage.origin.url}/worker.html`);
    assert.equal(await controlled(viewer.page), true);
  });

  fullTest("brings from one complete peer what the origin confirms but cannot send", async () => {
    const other = await stage.open("/worker.html");
    assert.equal(await controlled(other.page), true);
    await get(viewer.page, "/assets/late.bin");
    await waitUntilImported(viewer.page, stage.origin.files.get("/assets/late.bin") as Uint8Array);
    await waitForStats(other, ({ peers }) => peers.length > 0);
    stage.origin.faults.set("/assets/late.bin", { status: 503, exceptProbes: true });
    const got = await get(other.page, "/assets/late.bin");
    assert.deepEqual([got.status, got.hash], [200, stage.hashes.get("late.bin")]);
    assert.equal((await stats(other)).peerBytes, 400_000);
    stage.origin.faults.clear();
    await other.close();
  });

  fullTest("serves marked elements by their own URLs on a first visit", async () => {
    const body = `<img data-rivulet="/assets/front.svg" data-rivulet-srcset="/assets/wide.svg 1x" alt="">`;
    servePage(stage, "/marked.html", `${workerTag(stage, 'data-patience-ms="60000"')}${body}`);
    const first = await stage.open("/marked.html");
    const shown = await first.page.evaluate(async () => {
      const image = document.querySelector("img") as HTMLImageElement;
      while (image.naturalWidth === 0) await new Promise((resolve) => setTimeout(resolve, 20));
      return [image.naturalWidth, image.dataset.rivuletState, image.getAttribute("src")];
    });
    assert.deepEqual(shown, [300, "done", "/assets/front.svg"]);
    assert.equal(
      (await stats(first)).peerBytes + (await stats(first)).originBytes,
      FILES["wide.svg"].byteLength,
    );
    await first.close();
  });

  fullTest(
    "serves a declared version of a file from peers, once a manifest that failed at first has come",
    async () => {
      await viewer.page.evaluate(async () => {
        await (
          await (window as unknown as PageWindow).Rivulet.current.fetch("/assets/model.bin")
        ).arrayBuffer();
      });
      servePage(stage, "/late.html", workerTag(stage, 'data-patience-ms="60000" data-ignore-query="v"'));
      stage.origin.faults.set("/rivulet.json", { status: 503 });
      const late = await stage.open("/late.html");
      await late.page.waitForFunction(
        () => (window as unknown as PageWindow).Rivulet.current.state === "origin-only",
      );
      stage.origin.faults.clear();
      await late.page.waitForFunction(
        () =>
          (window as unknown as PageWindow).Rivulet.current.lists("/assets/model.bin") &&
          navigator.serviceWorker.controller,
        { polling: 100 },
      );
      await waitFor(async () => (await stats(late)).peers.length);
      const { hash } = await get(late.page, "/assets/model.bin?v=2");
      assert.equal(hash, stage.hashes.get("model.bin"));
      await waitFor(async () => (await stats(late)).peerBytes);
      await late.close();
    },
  );

  fullTest("plays a video that the page requests before its engine runs, and seeks in it", async () => {
    servePage(
      stage,
      "/video.html",
      `${workerTag(stage)}<video src="/assets/video.mp4" preload="auto" muted></video>`,
    );
    const page = await openTab(stage, viewer, "/video.html");
    const played = await page.evaluate(async () => {
      const video = document.querySelector("video") as HTMLVideoElement;
      const fired = (name: string) =>
        new Promise((resolve) => video.addEventListener(name, resolve, { once: true }));
      if (video.readyState < 3) await Promise.race([fired("canplay"), fired("error")]);
      await (window as unknown as PageWindow).Rivulet.controlled;
      video.currentTime = video.duration * 0.8;
      await Promise.race([fired("seeked"), fired("error")]);
      return video.error?.message ?? "played";
    });
    assert.equal(played, "played");
    await page.close();
  });

  fullTest("passes on what the network brought before there was an engine", async () => {
    servePage(stage, "/shown.html", `${workerTag(stage)}<img src="/assets/behind.svg" alt="">`);
    const first = await stage.open("/shown.html");
    await controlled(first.page);
    // A file that the engine adopts counts as bytes from the origin.
    await waitForStats(first, ({ originBytes }) => originBytes === FILES["behind.svg"].byteLength);
    // From the browser's own cache: nothing is asked of the origin.
    stage.origin.log.reset();
    const look = () =>
      first.page.evaluate(async () => {
        const { current } = (window as unknown as PageWindow).Rivulet;
        const response = await current.fetch("/assets/behind.svg");
        return [(await response.arrayBuffer()).byteLength, current.stats.storeBytes];
      });
    const [bytes, storeBytes] = await look();
    assert.deepEqual([bytes, storeBytes], [FILES["behind.svg"].byteLength, FILES["behind.svg"].byteLength]);
    assert.equal(stage.origin.log.bytes("/assets/behind.svg"), 0);
    await first.close();
  });
});
