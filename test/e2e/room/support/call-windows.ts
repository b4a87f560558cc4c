import type { TestContext } from "node:test";
import type { Browser } from "puppeteer-core";
import { waitFor } from "../../../support/wait-for.ts";
import type { CallPage } from "./call-page.ts";
import { type Caller, type CallStage, flows, shows } from "./call-stage.ts";

declare const here: CallPage;
/** A frame's or another window, in the page. */
declare const other: typeof window;

export const FRAME = `other = document.body.appendChild(document.createElement("iframe")).contentWindow;
  other.frameElement.height = 400; 0`;
const CAMERA = { width: 640, height: 360, frameRate: 5 };

/** The height that the viewer requests. */
export async function requests(viewer: Caller, height: number): Promise<void> {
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

export async function moveTo(viewer: Caller, where: "other" | "window", height: number): Promise<void> {
  await viewer.run(`for (const video of here.shown.values()) {
    ${where}.document.body.append(video);
    video.style.height = "${height}px";
  }`);
}

/** A viewer in this browser, and the sender whose camera it plays. */
export async function watching(
  stage: CallStage,
  t: TestContext,
  browser?: Browser,
): Promise<[Caller, Caller]> {
  const enter = stage.room(t);
  const [sender, viewer] = [await enter(), await enter({ browser })];
  for (const each of [sender, viewer]) await each.run(() => here.join());
  await sender.run((camera) => here.send({}, { camera }), CAMERA);
  await flows(viewer, sender);
  return [viewer, sender];
}

export async function followsElement(viewer: Caller, sender: Caller): Promise<void> {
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
