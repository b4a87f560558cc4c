import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../../../scripts/root.ts";
import { complaints, openCdnStage } from "./support/cdn-stage.ts";
import { startHlsChannel } from "./support/hls-live-channel.ts";
import { assertSharedLive, pausedPlayer, playNewest, WINDOW_SEGMENTS } from "./support/live-viewers.ts";

test("viewers of a live channel with a published manifest share its new segments", async (t) => {
  const mounts = { "/hls.js/": join(root, "node_modules/hls.js") };
  const { origin, visit } = await openCdnStage(t, { mounts, files: {}, playlists: {} });
  const { channel, manifest, playlist } = await startHlsChannel({
    origin,
    folder: "/live",
    manifestDelayMs: 0,
    windowSegments: WINDOW_SEGMENTS,
    isPaced: false,
  });
  const page = `<script src="/hls.js/dist/hls.min.js"></script>
<script src="/rivulet.js" data-signal="wss://signal.example" data-manifest="${origin.url}${manifest}"></script>
<script src="/rivulet-hls.js"></script>
${pausedPlayer(origin.url + playlist)}`;
  const viewers = [await visit(page), await visit(page)] as const;
  await assertSharedLive(origin, channel, viewers);
  await playNewest(viewers[1]);
  assert.deepEqual(complaints(...viewers), []);
});
