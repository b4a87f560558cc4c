import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { FAKE_DEVICES, launchChromium } from "../../support/chromium.ts";
import { isFull } from "../../support/full.ts";
import { waitFor } from "../../support/wait-for.ts";
import type { CallPage } from "./support/call-page.ts";
import {
  assertNoProblems,
  type Caller,
  type CallStage,
  flows,
  hears,
  look,
  openCallStage,
  shows,
} from "./support/call-stage.ts";

declare const here: CallPage;

const MEASURED_FRAMES = isFull ? 150 : 6;
const CAMERA = { width: 640, height: 360, frameRate: isFull ? 15 : 3 };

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

  it("decides the size and the bitrate of what it gets, among four with video", async (t) => {
    const enter = stage.room(t);
    const all = [await enter(), await enter(), await enter(), await enter()] as const;
    const [large, medium, small, hidden] = all;
    const heights = new Map([
      [large, 360],
      [medium, 180],
      [small, 90],
    ]);
    const others = (viewer: Caller): Caller[] => all.filter((each) => each !== viewer);
    for (const each of all) {
      await restyle(each, each === hidden ? "display: none" : `height: ${heights.get(each)}px`);
      await each.run(async (camera) => {
        here.join();
        await here.send({}, { camera });
        // Else a busy machine makes the browser shrink pictures by itself.
        for (const track of here.sent.stream.getVideoTracks()) track.contentHint = "detail";
      }, CAMERA);
    }
    async function measure([viewer, height]: [Caller, number]): Promise<number> {
      const mean = { videoBytes: 0, frames: 0 };
      await Promise.all(
        others(viewer).map(async (sender) => {
          const start = await shows(viewer, sender, (seen) => seen.height === height);
          const end = await shows(viewer, sender, ({ frames }) => frames >= start.frames + MEASURED_FRAMES);
          for (const name of ["videoBytes", "frames"] as const) {
            mean[name] += (1000 * (end[name] - start[name])) / (end.at - start.at) / 3;
          }
        }),
      );
      const video = Math.round(mean.videoBytes / 125);
      t.diagnostic(`${height} lines: video ${video} kbit/s at ${mean.frames.toFixed(1)} frames/s`);
      return mean.videoBytes / mean.frames;
    }
    const [most = 0, , least = 0] = await Promise.all(Array.from(heights, measure));
    assert.ok(most > least, `${most} and ${least} bytes a frame`);
    await hears(hidden, large);
    await large.run(() => here.sent.stream.getAudioTracks()[0]?.stop());
    for (const sender of others(hidden)) assert.equal((await look(hidden, sender)).videoBytes, 0);

    await restyle(large, "height: 90px");
    await restyle(hidden, "height: 180px");
    for (const sender of others(large)) await shows(large, sender, ({ height }) => height === 90);
    for (const sender of others(hidden)) await shows(hidden, sender, ({ height }) => height === 180);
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
      args: [...FAKE_DEVICES, "--autoplay-policy=user-gesture-required"],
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
