import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, afterEach, before, beforeEach, describe, it } from "node:test";
import type { Page } from "puppeteer-core";
import type { Stage, Viewer } from "../../support/pages/stage.ts";
import { waitFor } from "../../support/wait-for.ts";
import {
  controlled,
  expireManifest,
  openTab,
  openWorkerStage,
  type PageWindow,
  servePage,
  workerTag,
} from "./support/worker-page.ts";

const VIDEO_URL = "/assets/video.mp4";
/** Slow enough for the video's end to be far from what was loaded when it can play. */
const BYTES_PER_SECOND = 150_000;
/** A video can play by then, and a seek has ended, s. */
const PLAYS_WITHIN_S = 20;

/*
 * Chromium's players give a file up when some of its responses were made by a worker and some are the network's own: a seek
 * then ends in an error.
 */
describe("seeking in a video under the Service Worker", () => {
  let stage: Stage;
  let viewer: Viewer;
  before(async () => {
    const bytes = new Uint8Array(await readFile(new URL("../../support/media/video.mp4", import.meta.url)));
    stage = await openWorkerStage({
      sizes: { "poster.jpg": 20_000 },
      files: { "video.mp4": bytes },
      bytesPerSecond: BYTES_PER_SECOND,
    });
    const video = `<video src="${VIDEO_URL}" preload="metadata" muted></video>`;
    servePage(stage, "/video.html", workerTag(stage) + video);
    stage.origin.files.set("/unlisted.mp4", bytes);
    const memory = workerTag(stage, 'data-store="memory"');
    servePage(stage, "/unlisted.html", memory + video.replace(VIDEO_URL, "/unlisted.mp4"));
    servePage(stage, "/empty.html", "<!doctype html><title>empty</title>");
  });
  after(() => stage.close());
  beforeEach(async () => {
    viewer = await stage.open("/empty.html");
  });
  afterEach(() => viewer.close());

  it("succeeds on a page that was there before the worker", async () => {
    const page = await openPlayer();
    assert.equal(await seek(page), "seeked");
  });

  it("succeeds on such a page after the worker was ended and restarts", async () => {
    const page = await openPlayer();
    await endWorkers(page);
    assert.equal(await seek(page), "seeked");
  });

  it("succeeds when the video began before the worker knew what is listed", async () => {
    await installWorker();
    const page = await openPlayer();
    assert.equal(await seek(page), "seeked");
  });

  it("succeeds in a video that is not listed, where nothing is stored and the worker was ended", async () => {
    const page = await openPlayer("/unlisted.html");
    await endWorkers(page);
    assert.equal(await seek(page), "seeked");
  });

  it("succeeds when the worker began the video, was ended, and restarts", async () => {
    await openPlayer();
    const page = await openPlayer();
    await endWorkers(page);
    assert.equal(await seek(page), "seeked");
  });

  it("succeeds when the video that the worker began is listed no more", async (t) => {
    const leader = await openPlayer();
    const page = await openPlayer();
    const manifest = stage.origin.files.get("/rivulet.json") ?? assert.fail();
    t.after(() => stage.origin.files.set("/rivulet.json", manifest));
    const listed = JSON.parse(new TextDecoder().decode(manifest));
    const other = {
      ...listed,
      resources: listed.resources.filter(({ path }: { path: string }) => !path.includes("video")),
    };
    servePage(stage, "/rivulet.json", JSON.stringify(other));
    await expireManifest(leader);
    await openTab(stage, viewer, "/worker.html");
    const look = () =>
      page.evaluate((url) => (window as unknown as PageWindow).Rivulet.current.lists(url), VIDEO_URL);
    await waitFor(look, { until: (is) => !is, seconds: PLAYS_WITHIN_S, otherwise: "It is listed still" });
    assert.equal(await seek(page), "seeked");
  });

  /** Without a page that runs Rivulet: the worker knows no manifest. */
  async function installWorker(): Promise<void> {
    await viewer.page.evaluate(async () => {
      await navigator.serviceWorker.register("/rivulet-sw.js");
      await navigator.serviceWorker.ready;
    });
  }

  /** A tab whose video can play, and which the worker serves. */
  async function openPlayer(path = "/video.html"): Promise<Page> {
    const page = await openTab(stage, viewer, path);
    const canPlay = () => page.evaluate(() => document.querySelector("video")?.readyState ?? 0);
    await waitFor(canPlay, {
      until: (state) => state >= 2,
      seconds: PLAYS_WITHIN_S,
      otherwise: "It cannot play",
    });
    assert.equal(await controlled(page), true);
    return page;
  }
});

function seek(page: Page): Promise<string> {
  return page.evaluate(async (withinS) => {
    const video = document.querySelector("video") as HTMLVideoElement;
    const ended = new Promise<string>((resolve) => {
      for (const name of ["seeked", "error"])
        video.addEventListener(name, () => resolve(name), { once: true });
      setTimeout(resolve, withinS * 1000, "neither seeked nor an error");
    });
    video.currentTime = video.duration * 0.9;
    return ended;
  }, PLAYS_WITHIN_S);
}

async function endWorkers(page: Page): Promise<void> {
  const session = await page.createCDPSession();
  await session.send("ServiceWorker.enable");
  await session.send("ServiceWorker.stopAllWorkers");
  await session.detach();
}
