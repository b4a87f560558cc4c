import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { launchChromium } from "../../support/chromium.ts";
import type { CallPage } from "./support/call-page.ts";
import { assertNoProblems, type CallStage, flows, openCallStage } from "./support/call-stage.ts";
import { FRAME, followsElement, moveTo, requests, watching } from "./support/call-windows.ts";

declare const here: CallPage;
/** A frame's or another window, in the page. */
declare const other: typeof window;

describe("a call and other windows", () => {
  let stage: CallStage;
  before(async () => {
    stage = await openCallStage();
  });
  after(() => stage?.close());

  it("plays in a frame's element at its size, follows it between documents, and pauses with the frame", async (t) => {
    const [viewer, sender] = await watching(stage, t);
    await viewer.run(FRAME);
    await followsElement(viewer, sender);
    await viewer.run(() => other.frameElement?.remove());
    await requests(viewer, 0);
    await assertNoProblems(viewer, sender);
  });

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

  it("plays in a picture-in-picture window while the page is hidden", async (t) => {
    const chromium = await launchChromium({ headless: true });
    const [viewer, sender] = await watching(stage, t, chromium.browser).finally(() =>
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
