import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { videoEncoding } from "#sdk/room/call/encoding.ts";
import { launchChromium } from "../../support/chromium.ts";
import { waitFor } from "../../support/wait-for.ts";
import type { CallPage } from "./support/call-page.ts";
import {
  assertNoProblems,
  type Caller,
  type CallStage,
  CHEAP_DEVICES,
  flows,
  hears,
  look,
  openCallStage,
  shows,
} from "./support/call-stage.ts";

declare const here: CallPage;

const MEASURED_FRAMES = 10;
const CAMERA = { width: 320, height: 180, frameRate: 5 };

function restyle(viewer: Caller, style: string): Promise<void> {
  return viewer.run((style) => {
    here.style = style;
    for (const video of here.shown.values()) video.style.cssText = `width: 150px; ${style}`;
  }, style);
}

describe("what a page shows of a call", () => {
  let stage: CallStage;
  before(async () => {
    stage = await openCallStage();
  });
  after(() => stage?.close());

  it("decides the size and the bitrate of what it gets, whatever another viewer shows", async (t) => {
    const enter = stage.room(t);
    const all = [await enter(), await enter(), await enter()] as const;
    const [sender, large, small] = all;
    await restyle(large, "height: 180px");
    await restyle(small, "display: none");
    for (const each of all) await each.run(() => here.join());
    await sender.run(async (camera) => {
      await here.send({}, { camera });
      // Else a busy machine makes the browser shrink pictures by itself.
      for (const track of here.sent.stream.getVideoTracks()) track.contentHint = "detail";
    }, CAMERA);
    async function bytesPerFrame(viewer: Caller, height: number): Promise<number> {
      const start = await shows(viewer, sender, (seen) => seen.height === height);
      const end = await shows(viewer, sender, ({ frames }) => frames >= start.frames + MEASURED_FRAMES);
      return (end.videoBytes - start.videoBytes) / (end.frames - start.frames);
    }
    await shows(large, sender, ({ height }) => height === 180);
    await hears(small, sender);
    await sender.run(() => here.sent.stream.getAudioTracks()[0]?.stop());
    assert.equal((await look(small, sender)).videoBytes, 0);

    await restyle(small, "height: 90px");
    // Congestion control starts low, and follows a busy machine. So the two are measured together, until it has risen.
    await waitFor(() => Promise.all([bytesPerFrame(large, 180), bytesPerFrame(small, 90)]), {
      until: ([most, least]) => most > least,
      seconds: 2,
      otherwise: "The larger picture has no more bytes a frame",
    });
    const ceilings = await sender.run(() =>
      here.connections
        .flatMap((connection) => connection.getSenders())
        .filter(({ track }) => track?.kind === "video")
        .map((video) => Number(video.getParameters().encodings[0]?.maxBitrate)),
    );
    assert.deepEqual(
      ceilings.sort((one, other) => one - other),
      [90, 180].map((height) => videoEncoding(CAMERA, height, 2).maxBitrate),
    );
    assert.equal((await look(large, sender)).height, 180);
    await restyle(large, "height: 90px");
    await shows(large, sender, ({ height }) => height === 90);
    await assertNoProblems(...all);
  });

  it("never includes its own sound", async (t) => {
    const ann = await stage.room(t)();
    const kinds = await ann.run(async () => {
      here.join();
      await here.send();
      await here.speak();
      const video = document.body.appendChild(document.createElement("video"));
      here.call.play(here.sent, video);
      await new Promise((playing) => video.addEventListener("playing", playing));
      return (video.srcObject as MediaStream).getTracks().map(({ kind }) => kind);
    });
    assert.deepEqual(kinds, ["video"]);
  });

  it("moves without sound until a click, where the browser wants one", async (t) => {
    const enter = stage.room(t);
    const ann = await enter();
    const strict = await launchChromium({
      args: [...CHEAP_DEVICES, "--autoplay-policy=user-gesture-required"],
    });
    const ben = await enter({ browser: strict.browser }).finally(() => t.after(() => strict.close()));
    await ben.run(async () => {
      here.join();
      here.call.on("playback-blocked", ({ resume }) => {
        addEventListener("click", resume);
        const [video] = here.shown.values();
        video?.addEventListener("timeupdate", () => video.videoHeight > 0 && console.log("moves"));
      });
      // What a test runs in a page counts as a click for some seconds.
      while (navigator.userActivation.isActive) await new Promise((later) => setTimeout(later, 100));
    });
    await ann.run(() => {
      here.join();
      return here.send({}, { microphone: true, camera: { height: 90, frameRate: 5 } });
    });
    await waitFor(() => ben.console.includes("moves"));
    await flows(ben, ann);
    await shows(ben, ann, ({ isMuted }) => isMuted === true);
    await ben.page.click("video");
    await shows(ben, ann, ({ isMuted, isPlaying }) => isPlaying && !isMuted);
  });
});
