import assert from "node:assert/strict";
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Browser } from "puppeteer-core";
import { plant } from "#test/support/cli/run-cli.ts";
import { LiveChannel } from "#test/support/live-channel.ts";
import type { Viewer } from "#test/support/pages/stage.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";
import { complaintsOf } from "../../players/support/app-stage.ts";
import { SEGMENT_SECONDS, tsPlaylist, tsSegment } from "../../players/support/hls-segments.ts";
import {
  assertSharedLive,
  playNewest,
  untilAtEdge,
  WINDOW_SEGMENTS,
} from "../../players/support/live-viewers.ts";
import { openTv, PLAIN_CORS } from "./tv.ts";

/** A live stream on a CDN, and the README's server for it. */
export async function openLiveStage(t: TestContext) {
  const folder = plant(t);
  const channel = new LiveChannel({
    segmentSeconds: SEGMENT_SECONDS,
    windowSegments: WINDOW_SEGMENTS,
    segment: (number) => ({ name: `s${number}.ts`, bytes: tsSegment(number) }),
    playlist: (names, first) => tsPlaylist(names, { first, ended: false }),
    write(name, bytes) {
      writeFileSync(join(folder, "next"), bytes);
      renameSync(join(folder, "next"), join(folder, name));
    },
  });
  await channel.add(WINDOW_SEGMENTS);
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
