import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import type { BrowserContext } from "puppeteer-core";
import { SLOW_MOTION } from "#test/demo/support/slow-motion.ts";
import type { HoldingProxy } from "./holding-proxy.ts";
import { visit } from "./running.ts";

/** An app has no global through which to ask. */
const NOTE_PEER = `RTCPeerConnection = class extends RTCPeerConnection {
  constructor(config) {
    super(config);
    this.addEventListener("connectionstatechange", () => (window.hasPeer ||= this.connectionState === "connected"));
  }
}`;
/** Five segments of four seconds. */
const HAS_PLAYED_AND_BUFFERED = `((video) =>
  video?.currentTime > 0.1 && video.buffered.end(0) > 19.5)(document.querySelector("video"))`;

/** Two viewers open a video, whose fifth segment the second can get only from the first. Returns the second. */
export async function watchTwice(
  context: TestContext,
  url: string,
  origin: HoldingProxy,
  profiles: readonly BrowserContext[] = [],
) {
  const watch = async ({ page }: Awaited<ReturnType<typeof visit>>) => {
    await page.waitForFunction(HAS_PLAYED_AND_BUFFERED, { polling: 100 });
    await page.$eval("video", (video) => video.pause());
  };
  const first = await visit(context, url, undefined, profiles[0]);
  await watch(first);
  const releaseLater = origin.hold(/\D0?4\.(ts|m4s)$/);
  // A segment waits only briefly for a connection.
  const releaseSecond = origin.hold(/\D0?1\.(ts|m4s)$/);
  const second = await visit(context, url, SLOW_MOTION + NOTE_PEER, profiles[1]);
  await second.page.waitForFunction("window.hasPeer", { polling: 50 });
  releaseSecond();
  await watch(second);
  releaseLater();
  assert.deepEqual([...first.complaints(), ...second.complaints()], []);
  return second;
}
