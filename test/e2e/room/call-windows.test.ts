import assert from "node:assert/strict";
import { after, before, describe, it, type TestContext } from "node:test";
import type { Browser } from "puppeteer-core";
import { launchChromium } from "../../support/chromium.ts";
import { FAKE_DEVICE_PREFERENCES, launchFirefox } from "../../support/firefox.ts";
import { fullTest } from "../../support/full.ts";
import { waitFor } from "../../support/wait-for.ts";
import type { CallPage } from "./support/call-page.ts";
import {
  assertNoProblems,
  type Caller,
  type CallStage,
  flows,
  openCallStage,
  shows,
} from "./support/call-stage.ts";

declare const here: CallPage;
/** A frame's or another window, in the page. */
declare const other: typeof window;

const FRAME = `other = document.body.appendChild(document.createElement("iframe")).contentWindow;
  other.frameElement.height = 400; 0`;
const CAMERA = { width: 640, height: 360, frameRate: 5 };

/** The height that the viewer requests. */
async function requests(viewer: Caller, height: number): Promise<void> {
  await waitFor(() => viewer.run("[...here.shown.keys()][0].height"), { until: (now) => now === height });
}

/** Shows the stream in a new element of `other`, instead of the page's. */
async function playInOther(viewer: Caller): Promise<void> {
  await viewer.run(() => {
    for (const [stream, old] of here.shown) {
      old.remove();
      const video = other.document.body.appendChild(other.document.createElement("video"));
      video.style.height = "90px";
      here.shown.set(stream, video);
      here.call.play(stream, video);
    }
  });
}

async function moveTo(viewer: Caller, where: "other" | "window", height: number): Promise<void> {
  await viewer.run(`for (const video of here.shown.values()) {
    ${where}.document.body.append(video);
    video.style.height = "${height}px";
  }`);
}

describe("a call and other windows", () => {
  let stage: CallStage;
  before(async () => {
    stage = await openCallStage();
  });
  after(() => stage?.close());

  async function watching(t: TestContext, browser?: Browser): Promise<[Caller, Caller]> {
    const enter = stage.room(t);
    const [sender, viewer] = [await enter(), await enter({ browser })];
    for (const each of [sender, viewer]) await each.run(() => here.join());
    await sender.run((camera) => here.send({}, { camera }), CAMERA);
    await flows(viewer, sender);
    return [viewer, sender];
  }

  async function followsElement(viewer: Caller, sender: Caller): Promise<void> {
    await playInOther(viewer);
    await shows(viewer, sender, ({ height }) => height === 90);
    for (const [where, height] of [
      ["window", 180],
      ["other", 270],
    ] as const) {
      await moveTo(viewer, where, height);
      await requests(viewer, height);
      await flows(viewer, sender);
    }
    await viewer.run(`for (const video of here.shown.values()) video.style.marginTop = "5000px"`);
    await requests(viewer, 0);
    await viewer.run(`for (const video of here.shown.values()) video.style.cssText = "height: 90px"`);
    await requests(viewer, 90);
  }

  fullTest(
    "plays in a frame's element at its size, follows it between documents, and pauses with the frame",
    async (t) => {
      const [viewer, sender] = await watching(t);
      await viewer.run(FRAME);
      await followsElement(viewer, sender);
      await viewer.run(() => other.frameElement?.remove());
      await requests(viewer, 0);
      await assertNoProblems(viewer, sender);
    },
  );

  it("sends a frame's stream and track", async (t) => {
    const ann = await stage.room(t)();
    await ann.run(FRAME);
    const isSent = await ann.run(async () => {
      here.join();
      const canvas = other.document.createElement("canvas");
      const sent = here.call.send(canvas.captureStream());
      const [track] = canvas.captureStream().getTracks();
      await sent.replace(track as MediaStreamTrack);
      return sent.stream.getTracks()[0] === track;
    });
    assert.ok(isSent);
  });

  fullTest("follows an element between documents in Firefox", async (t) => {
    const firefox = await launchFirefox(FAKE_DEVICE_PREFERENCES);
    const [viewer, sender] = await watching(t, firefox.browser).finally(() => t.after(() => firefox.close()));
    await viewer.run(FRAME);
    await followsElement(viewer, sender);
  });

  fullTest("plays in a picture-in-picture window while the page is hidden", async (t) => {
    const chromium = await launchChromium({ headless: true });
    const [viewer, sender] = await watching(t, chromium.browser).finally(() =>
      t.after(() => chromium.close()),
    );
    await viewer.run(
      "documentPictureInPicture.requestWindow({ width: 600, height: 400 }).then((made) => void (other = made))",
    );
    await followsElement(viewer, sender);
    await viewer.run(() => {
      Object.defineProperty(document, "hidden", { value: true });
      document.dispatchEvent(new Event("visibilitychange"));
    });
    await moveTo(viewer, "other", 180);
    await requests(viewer, 180);
    await flows(viewer, sender);
    await viewer.run(() => other.close());
    await requests(viewer, 0);
  });
});
