// In Chromium 87, a Range header costs a CORS preflight.
import assert from "node:assert/strict";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { Page } from "puppeteer-core";
import { KIB } from "#sdk/base/bytes.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { fallSilentAfter } from "#test/support/pages/misbehaving-peer.ts";
import { openStage, type Viewer } from "#test/support/pages/stage.ts";
import { waitForStats } from "#test/support/pages/visit.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { startTestOrigin, type TestOriginOptions } from "#test/support/test-origin.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { root } from "../../../scripts/root.ts";
import { complaintsOf } from "../players/support/app-stage.ts";
import { tsPlaylist, tsSegment } from "../players/support/hls-segments.ts";
import { pausedPlayer } from "../players/support/live-viewers.ts";
import { receivedBytes, untilReceived } from "../players/support/peer-bytes.ts";
import { openTv, PLAIN_CORS, requestsOfTv } from "./support/tv.ts";

const SEGMENTS = Array.from({ length: 4 }, (_, number) => tsSegment(number, 1024 * KIB));
const NAMES = SEGMENTS.map((_, number) => `${number}.ts`);
/** Each has 16 to 64 KiB, so these are some pieces of a segment, and not all. */
const MESSAGES_BEFORE_LEAVING = 12;

/** A TV loads a video with hls.js. Its only peer leaves in the middle of a segment. Returns the TV's requests for segments. */
async function loadWithLeavingPeer(
  t: TestContext,
  files: Readonly<Record<string, string | Uint8Array>>,
  cdnOptions: TestOriginOptions,
): Promise<string[]> {
  const folder = plant(t, files);
  const cdn = await startTestOrigin({ root: folder, cacheControl: "max-age=3600", ...cdnOptions });
  t.after(() => cdn.close());
  const server = await runningServer(t, { originMap: [`${cdn.url}/=${folder}`] });
  const stage = await openStage({ sizes: {}, signaling: false });
  t.after(() => stage.close());
  const page = `<!doctype html><script src="/hls.js/hls.min.js"></script>
    <script src="/sdk/rivulet.js" data-signal="${server.url}"></script><script src="/sdk/rivulet-hls.js"></script>
    ${pausedPlayer(`${cdn.url}/index.m3u8`)}<script>
      const errors = [];
      hls.on(Hls.Events.ERROR, (_, { details }) => errors.push(details));
      if (location.hash) hls.once(Hls.Events.FRAG_LOADING, () => hls.pauseBuffering());
    </script>`;
  const site = await startTestOrigin({
    files: new Map([["/index.html", Buffer.from(page)]]),
    mounts: { "/hls.js/": join(root, "node_modules/hls.js/dist"), "/sdk/": join(root, "packages/sdk/dist") },
  });
  t.after(() => site.close());
  const untilLoaded = ({ page }: Viewer) =>
    waitFor(() => page.evaluate(`newest === ${SEGMENTS.length - 1}`), { seconds: 60 });

  const peer = await stage.open("/blank.html", (page: Page) =>
    fallSilentAfter(page, MESSAGES_BEFORE_LEAVING),
  );
  await peer.page.goto(`${site.url}/index.html`);
  await untilLoaded(peer);
  const requests = requestsOfTv(cdn);
  const tv = await stage.open("/blank.html", undefined, (await openTv(t)).browser);
  await tv.page.goto(`${site.url}/index.html#paused`);
  await waitFor(() => tv.page.evaluate("newest === 0"), { seconds: 60 });
  await tv.page.evaluate("Rivulet.current.ready");
  await waitForStats(tv, ({ peers }) => peers.length > 0, 60);
  await tv.page.evaluate("hls.resumeBuffering()");
  const received = receivedBytes(await untilReceived(tv, 128 * KIB));
  assert.ok(received < 1024 * KIB);
  await peer.close();
  await untilLoaded(tv);
  assert.deepEqual([await tv.page.evaluate("errors"), complaintsOf(tv)], [[], []]);
  return requests.filter((line) => line.includes(".ts") && !line.endsWith(" check"));
}

test("a segment whose peer leaves midway costs the CDN one plain request, as it does without Rivulet", async (t) => {
  const files = Object.fromEntries(SEGMENTS.map((bytes, number) => [`${number}.ts`, bytes]));
  const requests = await loadWithLeavingPeer(t, { ...files, "index.m3u8": tsPlaylist(NAMES) }, PLAIN_CORS);
  // The last one is that of the access check, whose aborted response the HTTP cache may resume with a range.
  assert.deepEqual(
    requests.filter((line) => !line.startsWith(`GET /${NAMES.at(-1)}`)),
    NAMES.slice(0, -1).map((name) => `GET /${name}`),
  );
});

test("a segment that is a byte range costs the player's own request and its preflight", async (t) => {
  const ranges = SEGMENTS.map(({ length }, at) => ({
    length,
    offset: Buffer.concat(SEGMENTS.slice(0, at)).length,
  }));
  const playlist = tsPlaylist(
    ranges.map(({ length, offset }) => `#EXT-X-BYTERANGE:${length}@${offset}\nall.ts`),
  );
  const requests = await loadWithLeavingPeer(
    t,
    { "all.ts": Buffer.concat(SEGMENTS), "index.m3u8": playlist },
    {},
  );
  assert.deepEqual(
    requests.filter((line) => line.startsWith("GET")),
    ranges.map(({ length, offset }) => `GET /all.ts bytes=${offset}-${offset + length - 1}`),
  );
  assert.ok(requests.length <= 2 * SEGMENTS.length + 1, "one more preflight is the access check's");
});
