import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, before, describe, it } from "node:test";
import { gzipSync } from "node:zlib";
import type { Page } from "puppeteer-core";
import { type Firefox, launchFirefox } from "../../support/firefox.ts";
import type { Stage, Viewer } from "../../support/pages/stage.ts";
import { stats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import {
  controlled,
  get,
  openWorkerStage,
  type PageWindow,
  servePage,
  storedOnly,
  svgImage,
  text,
  workerTag,
} from "./support/worker-page.ts";

/** Large enough for peers to be asked for it. */
const LONG = `/*${"~".repeat(90_000)}*/`;
const GAME_BYTES = 100_000;
const GAME = gzipSync(new Uint8Array(GAME_BYTES).map((_, at) => (at * at * 31) >> 7));

const FILES = {
  "front.svg": svgImage(3),
  "gone.svg": svgImage(4),
  "game.data.gz": new Uint8Array(GAME),
  "style.css": text(`p { background: url(behind.svg); } ${LONG}`),
  "worker.js": text(`importScripts("part.js"); postMessage(part); ${LONG}`),
  "part.js": text(`self.part = location.pathname; ${LONG}`),
  "beep.wav": beep(1),
};

/** Eight-bit audio of so many seconds. */
function beep(seconds: number, rate = 22_050): Uint8Array {
  const wave = Buffer.alloc(44 + seconds * rate, 0x80);
  wave.write("RIFF", 0);
  wave.writeUInt32LE(wave.length - 8, 4);
  wave.write("WAVEfmt ", 8);
  for (const [value, at] of [
    [16, 16],
    [rate, 24],
    [rate, 28],
    [seconds * rate, 40],
  ] as const)
    wave.writeUInt32LE(value, at);
  for (const [value, at] of [
    [1, 20],
    [1, 22],
    [1, 32],
    [8, 34],
  ] as const)
    wave.writeUInt16LE(value, at);
  wave.write("data", 36);
  return new Uint8Array(wave);
}

/** What pages do that workers, players and download helpers were reported to break, and what comes of it without one. */
const SITUATIONS: readonly (readonly [what: string, run: () => Promise<unknown>, as: unknown])[] = [
  [
    "a progress bar knows how much is to come",
    () =>
      new Promise((resolve) => {
        const request = new XMLHttpRequest();
        request.open("GET", "/assets/a.bin");
        request.onprogress = ({ lengthComputable, total }) => resolve([lengthComputable, total]);
        request.send();
      }),
    [true, 300_000],
  ],
  [
    "an aborted download rejects, and can be restarted",
    async () => {
      const abort = new AbortController();
      const response = await fetch("/assets/a.bin", { signal: abort.signal });
      const given = response.arrayBuffer().catch(({ name }) => name);
      abort.abort();
      return [await given, (await (await fetch("/assets/a.bin")).arrayBuffer()).byteLength];
    },
    ["AbortError", 300_000],
  ],
  [
    "a multi-range request goes to the origin",
    async () => {
      const response = await fetch("/assets/a.bin", { headers: { Range: "bytes=0-9,20-29" } });
      return [response.status, (await response.arrayBuffer()).byteLength];
    },
    [200, 300_000],
  ],
  [
    "looping audio restarts",
    async () => {
      const sound = Object.assign(new Audio("/assets/beep.wav"), { loop: true, muted: true });
      await sound.play();
      let last = 0;
      while (sound.currentTime >= last) {
        last = sound.currentTime;
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
      sound.pause();
      return "again";
    },
    "again",
  ],
  [
    "a video can be drawn on a canvas, and seeked",
    async () => {
      const video = Object.assign(document.createElement("video"), { muted: true, preload: "auto" });
      const fired = (name: string) =>
        new Promise((resolve) => video.addEventListener(name, resolve, { once: true }));
      video.src = "/assets/video.mp4";
      await Promise.race([fired("canplay"), fired("error")]);
      video.currentTime = video.duration * 0.8;
      await Promise.race([fired("seeked"), fired("error")]);
      const canvas = document.createElement("canvas");
      canvas.getContext("2d")?.drawImage(video, 0, 0);
      return [video.error, canvas.toDataURL().startsWith("data:image/png")];
    },
    [null, true],
  ],
  [
    "a page's worker knows its folder",
    () =>
      new Promise((resolve) => {
        new Worker("/assets/worker.js").onmessage = ({ data }) => resolve(data);
      }),
    "/assets/worker.js",
  ],
  [
    "a script has to have the hash that the page names",
    async () => {
      const hash = async (url: string) => {
        const digest = await crypto.subtle.digest("SHA-256", await (await fetch(url)).arrayBuffer());
        return `sha256-${btoa(String.fromCharCode(...new Uint8Array(digest)))}`;
      };
      const load = (integrity: string) =>
        new Promise((resolve) => {
          const script = Object.assign(document.createElement("script"), {
            src: "/assets/part.js",
            integrity,
          });
          script.onload = () => resolve("loaded");
          script.onerror = () => resolve("refused");
          document.head.append(script);
        });
      return [await load(await hash("/assets/part.js")), await load(await hash("/assets/worker.js"))];
    },
    ["loaded", "refused"],
  ],
  [
    "an <object> shows its image",
    () =>
      new Promise((resolve) => {
        const object = Object.assign(document.createElement("object"), { data: "/assets/front.svg" });
        object.onload = () => resolve(object.contentDocument?.documentElement.getAttribute("width"));
        object.onerror = () => resolve("an error");
        document.body.append(object);
      }),
    "3",
  ],
  [
    "a page's own cache takes it",
    async () => {
      const cache = await caches.open("own");
      await cache.addAll(["/assets/a.bin", "/assets/front.svg"]);
      return (await (await cache.match("/assets/a.bin"))?.arrayBuffer())?.byteLength;
    },
    300_000,
  ],
];

describe("what was reported of comparable projects", () => {
  let stage: Stage;
  let host: Viewer;
  let guest: Viewer;
  let firefox: Firefox | undefined;
  before(async () => {
    const video = new Uint8Array(await readFile(new URL("../../support/media/video.mp4", import.meta.url)));
    stage = await openWorkerStage({ sizes: { "a.bin": 300_000 }, files: { ...FILES, "video.mp4": video } });
    host = await stage.open("/worker.html");
    await host.page.evaluate(async (names) => {
      const { current } = (window as unknown as PageWindow).Rivulet;
      for (const name of names) await (await current.fetch(`/assets/${name}`)).arrayBuffer();
    }, Array.from(stage.hashes.keys()));
    guest = await stage.open("/worker.html");
    await meets(guest.page);
    firefox = await launchFirefox();
  });
  after(async () => {
    await firefox?.close();
    await stage?.close();
  });

  /** The worker serves this page, and somebody else is there. */
  async function meets(page: Page): Promise<void> {
    assert.equal(await controlled(page), true);
    const look = async () => (await stats({ page })).peers.length;
    await waitFor(look, { until: (seen) => seen > 0, otherwise: "Nobody connected" });
  }

  for (const [what, run, as] of SITUATIONS)
    it(`${what}, as without Rivulet`, async () => {
      assert.deepEqual(await guest.page.evaluate(run), as);
    });

  it("all of that is so in Firefox", async () => {
    const viewer = await stage.open("/worker.html", undefined, firefox?.browser);
    await meets(viewer.page);
    for (const [what, run, as] of SITUATIONS) assert.deepEqual(await viewer.page.evaluate(run), as, what);
    assert.ok((await stats(viewer)).peerBytes > 0);
    await viewer.close();
  });

  it("a pre-gzipped file is decoded, although peers have its gzipped bytes", async (t) => {
    stage.origin.faults.set("/assets/game.data.gz", { headers: { "Content-Encoding": "gzip" } });
    t.after(() => stage.origin.faults.clear());
    for (const _visit of [1, 2])
      assert.equal((await get(guest.page, "/assets/game.data.gz")).bytes, GAME_BYTES);
  });

  it("a style sheet that was moved finds its images where it is now", async (t) => {
    const path = "/assets/style.css";
    assert.equal((await get(guest.page, path)).isMade, true);
    stage.origin.files.set("/new/style.css", FILES["style.css"]);
    stage.origin.faults.set(path, { status: 301, headers: { Location: "/new/style.css" } });
    t.after(() => stage.origin.faults.clear());
    const found = await guest.page.evaluate(async (href) => {
      document.body.append(document.createElement("p"));
      const style = Object.assign(document.createElement("link"), { rel: "stylesheet", href });
      await new Promise((resolve) => {
        style.onload = resolve;
        document.head.append(style);
      });
      const { type } = await fetch(href, { redirect: "manual" });
      const { backgroundImage } = getComputedStyle(document.querySelector("p") as Element);
      return [backgroundImage, type];
    }, path);
    assert.deepEqual(found, [`url("${stage.origin.url}/new/behind.svg")`, "opaqueredirect"]);
  });

  describe("where the server's CSP forbids the Service Worker all requests", () => {
    before(() => {
      stage.origin.faults.set("/rivulet-sw.js", {
        headers: { "Content-Security-Policy": "default-src 'none'" },
      });
      servePage(stage, "/shown.html", `${workerTag(stage)}<img src="/assets/front.svg" alt="">`);
    });
    after(() => stage.origin.faults.clear());

    for (const name of ["Chromium", "Firefox"])
      it(`${name} has no worker, images are shown and files that are gone are not, and the console says why`, async () => {
        const browser = name === "Firefox" ? firefox?.browser : undefined;
        const viewer = await stage.open("/shown.html", undefined, browser);
        await storedOnly(viewer.page, "/assets/gone.svg");
        assert.equal(await controlled(viewer.page), false);
        await viewer.page.waitForFunction(() => document.images[0]?.naturalWidth === 3);
        stage.origin.faults.set("/assets/gone.svg", { status: 404 });
        const seen = await viewer.page.evaluate(async () => [
          (await fetch("/assets/gone.svg")).status,
          (await navigator.serviceWorker.getRegistrations()).length,
        ]);
        assert.deepEqual(seen, [404, 0]);
        assert.match(viewer.console.join("\n"), /rivulet-sw\.js was not installed.*connect-src/);
        await viewer.close();
        stage.origin.faults.delete("/assets/gone.svg");
      });

    it("a site's own worker with Rivulet's within leaves everything to the browser", async () => {
      servePage(stage, "/own-sw.js", `importScripts("/rivulet-sw.js"); oninstall = () => skipWaiting();`);
      const policy = "script-src 'self'; connect-src 'none'";
      stage.origin.faults.set("/own-sw.js", { headers: { "Content-Security-Policy": policy } });
      servePage(stage, "/own.html", workerTag(stage).replace("/rivulet-sw.js", "/own-sw.js"));
      const viewer = await stage.open("/own.html");
      assert.equal(await controlled(viewer.page), true);
      await storedOnly(viewer.page, "/assets/gone.svg");
      stage.origin.faults.set("/assets/gone.svg", { status: 404 });
      assert.equal((await get(viewer.page, "/assets/gone.svg")).status, 404);
      await viewer.close();
    });
  });
});
