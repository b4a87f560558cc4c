import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { waitForStats } from "../../support/pages/visit.ts";
import { runningServer } from "../../support/signaling/running-server.ts";
import { complaints, openCdnStage } from "./support/cdn-stage.ts";
import { broadcast, MEDIAMTX, NGINX_RTMP } from "./support/live-servers.ts";
import { following, pausedPlayer, playNewest } from "./support/live-viewers.ts";

/* `npm run bench -- live-servers` measures the offload. */

const ROOT = new URL("../../../", import.meta.url);
const [TAGS = ""] = /(<script src=.*\n)+/.exec(readFileSync(new URL("docs/video.md", ROOT), "utf8")) ?? [];
/** Four seconds of the stream. */
const SHARED_BYTES = 1_000_000;

for (const [name, server, config] of [
  ["MediaMTX", MEDIAMTX, { liveSyncDuration: 2 }],
  ["nginx-rtmp", NGINX_RTMP, {}],
] as const)
  test(`a viewer of ${name} takes its segments from another, and plays them`, async (t) => {
    const playlist = await broadcast(t, server);
    const stage = await openCdnStage(t, { mounts: {}, files: {}, playlists: {} });
    stage.site.files.set("/hls.min.js", readFileSync(new URL("node_modules/hls.js/dist/hls.min.js", ROOT)));
    const signaling = await runningServer(t, {
      origins: [new URL(playlist).origin],
      manifestAllowPrivate: true,
    });
    const visit = (attributes = "") =>
      stage.visit(
        TAGS.replace('"wss://signal.example"', `"${signaling.url}" ${attributes}`) +
          pausedPlayer(playlist, config),
      );
    // One who does not upload leaves a segment to the other until its deadline. While it is paused, that grows with each segment.
    const [seeder, viewer] = [await visit(), await visit('data-upload="off"')];
    const untilShared = () => waitForStats(viewer, ({ peerBytes }) => peerBytes >= SHARED_BYTES, 120);
    // MediaMTX answers both players' blocking reloads at once.
    await (server === MEDIAMTX ? untilShared() : following(seeder, viewer, untilShared));
    await playNewest(viewer);
    // Whether the service's downloads pay is the benchmark's subject: on a busy machine they rightly pause.
    const others = complaints(seeder, viewer).filter((line) => !line.includes("(hashing-paused)"));
    assert.deepEqual(others, []);
  });
