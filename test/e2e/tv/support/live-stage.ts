import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import type { Browser } from "puppeteer-core";
import { plant } from "#test/support/cli/run-cli.ts";
import type { Viewer } from "#test/support/pages/stage.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";
import { complaintsOf } from "../../players/support/app-stage.ts";
import { liveStreamIn } from "../../players/support/live-folder.ts";
import { assertSharedLive, playNewest, untilAtEdge } from "../../players/support/live-viewers.ts";
import { openTv, PLAIN_CORS } from "./tv.ts";

/** A live stream on a CDN, and the README's server for it. */
export async function openLiveStage(t: TestContext) {
  const folder = plant(t);
  const channel = await liveStreamIn(folder);
  const cdn = await startTestOrigin({ mounts: { "/video/": folder }, ...PLAIN_CORS });
  t.after(() => cdn.close());
  const server = await runningServer(t, { originMap: [`${cdn.url}/video/=${folder}`] });
  return {
    signalUrl: server.url,
    playlist: `${cdn.url}/video/index.m3u8`,
    /** A TV gets segments from a desktop and plays them, and then the reverse. `visit` opens a page with a `pausedPlayer`. */
    async assertSharedBothWays(visit: (browser?: Browser) => Promise<Viewer>): Promise<void> {
      const [desktop, { browser }] = await Promise.all([visit(), openTv(t)]);
      await untilAtEdge(desktop, channel);
      const tv = await visit(browser);
      await assertSharedLive(cdn, channel, [desktop, tv]);
      await assertSharedLive(cdn, channel, [tv, desktop]);
      await playNewest(tv);
      assert.deepEqual(complaintsOf(desktop, tv), []);
    },
  };
}
