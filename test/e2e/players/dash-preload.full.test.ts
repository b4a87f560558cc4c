import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import type { BytesBySource } from "#sdk/entries/index.ts";
import { withhold } from "#test/support/withhold.ts";
import { packageVideo } from "../../support/packagers.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { runningServer } from "../../support/signaling/running-server.ts";
import { startTestOrigin } from "../../support/test-origin.ts";
import { complaints, openCdnStage } from "./support/cdn-stage.ts";
import { MODULES } from "./support/own-settings-stage.ts";
import { receivedBytes } from "./support/peer-bytes.ts";

const PRELOADED_BYTES = 1_800_000;

const loadedBytes = ({ originBytes, peerBytes, storeBytes }: BytesBySource) =>
  originBytes + peerBytes + storeBytes;

test("dash.js preloads from another viewer before it has an element", async (t) => {
  const folder = await packageVideo(t, "ffmpeg's $Number$ with a duration", 3);
  const cdn = await startTestOrigin({ mounts: { "/video/": folder } });
  t.after(() => cdn.close());
  const server = await runningServer(t, { originMap: [`${cdn.url}/video/=${folder}`] });
  const mounts = { "/dashjs/": fileURLToPath(new URL("dashjs/", MODULES)) };
  const stage = await openCdnStage(t, { mounts, files: {}, playlists: {} });
  const page = `<script src="/dashjs/dist/modern/umd/dash.all.min.js"></script>
<script src="/rivulet.js" data-signal="${server.url}"></script>
<script type="module">
  import { rivuletDash } from "/dash.js";
  const player = dashjs.MediaPlayer().create();
  rivuletDash(player, Rivulet.current);
  player.updateSettings({ streaming: { cacheInitSegments: true } });
  player.initialize(null, "${cdn.url}/video/a.mpd", false);
  player.preload();
</script>`;

  const first = await stage.visit(page);
  await waitForStats(first, (now) => loadedBytes(now) > PRELOADED_BYTES);
  // Or a slow machine would load all of it before it has a peer.
  const release = withhold(cdn, (path) => path.endsWith("stream0-00004.m4s"));
  withhold(cdn, (path) => /stream0-0001[01]\.m4s$/.test(path));
  const second = await stage.visit(page);
  await waitForStats(second, ({ peers }) => peers.length > 0).finally(release);
  // That is more than the segments up to the held ones have.
  await waitForStats(second, (now) => receivedBytes(now) > 0 && loadedBytes(now) > PRELOADED_BYTES, 60);
  assert.deepEqual(complaints(first, second), []);
});
