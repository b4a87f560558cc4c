import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../../../scripts/root.ts";
import { exampleOf, openCdnStage } from "../players/support/cdn-stage.ts";
import { pausedPlayer } from "../players/support/live-viewers.ts";
import { openLiveStage } from "./support/live-stage.ts";

const [TAGS = ""] = /(<script src=.*\n)+/.exec(exampleOf("Video", "html", "README.md")) ?? [];

test("with the README's tags and a CDN, Chromium 87 gets a live stream from a peer, and sends it to one", async (t) => {
  const { signalUrl, playlist, assertSharedBothWays } = await openLiveStage(t);
  const { site, visit } = await openCdnStage(t, { mounts: {}, files: {}, playlists: {} });
  site.files.set("/hls.min.js", readFileSync(join(root, "node_modules/hls.js/dist/hls.min.js")));
  const page = TAGS.replace("ws://localhost:8787", signalUrl) + pausedPlayer(playlist);
  await assertSharedBothWays((browser) => visit(page, browser));
});
