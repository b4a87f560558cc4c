import assert from "node:assert/strict";
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../../../scripts/root.ts";
import { freePort } from "../../support/free-port.ts";
import { CliProcess } from "../../support/signaling/cli-process.ts";
import { startTestOrigin } from "../../support/test-origin.ts";
import { complaints, openCdnStage } from "./support/cdn-stage.ts";
import { liveStreamIn } from "./support/live-folder.ts";
import { assertSharedLive, pausedPlayer, playNewest, untilAtEdge } from "./support/live-viewers.ts";

const [VIDEO = ""] = /^### Video$.*?^##/ms.exec(readFileSync(join(root, "README.md"), "utf8")) ?? [];
const [, FLAGS = ""] = /^npx rivulet-signal (.*?)```/ms.exec(VIDEO) ?? [];
const [TAGS = ""] = /(<script src=.*\n)+/.exec(VIDEO) ?? [];

test("with the README's command and tags, two viewers share a live stream", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "rivulet-video-"));
  const channel = await liveStreamIn(folder);
  const cdn = await startTestOrigin({ mounts: { "/video/": folder } });
  t.after(() => cdn.close());
  const { site, visit } = await openCdnStage(t, { mounts: {}, files: {}, playlists: {} });
  site.files.set("/hls.min.js", readFileSync(join(root, "node_modules/hls.js/dist/hls.min.js")));
  const flags = FLAGS.replace("http://localhost:8080", cdn.url)
    .replace("public/video", folder)
    .replace("8787", `${await freePort()}`);
  const server = await CliProcess.start(...(flags.match(/[^\s\\]+/g) ?? []));
  t.after(() => server.kill());
  const watch = () =>
    visit(TAGS.replace("ws://localhost:8787", server.url) + pausedPlayer(`${cdn.url}/video/index.m3u8`));

  const first = await watch();
  await untilAtEdge(first, channel);
  const viewers = [first, await watch()] as const;
  await assertSharedLive(cdn, channel, viewers);
  await playNewest(viewers[1]);
  const downloads = cdn.log.requests().filter(({ path, bytes }) => path.endsWith(".ts") && bytes > 0);
  assert.ok(
    downloads.every(({ headers }) => headers["sec-fetch-mode"]),
    "the service reads the folder, and downloads nothing",
  );
  assert.ok(
    downloads.every(({ headers }) => headers.origin === site.url),
    "page and video are on two origins",
  );
  assert.deepEqual(complaints(...viewers), []);
});
