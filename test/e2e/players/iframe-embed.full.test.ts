import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { plant } from "#test/support/cli/run-cli.ts";
import { openStage } from "#test/support/pages/stage.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { root } from "../../../scripts/root.ts";
import { complaints, exampleOf, watchWithPeer } from "./support/cdn-stage.ts";
import { endingBytes, longFiles, longPlaylists } from "./support/long-video.ts";

test("viewers of the iframe of docs/embeds.md share across two hosts, with only the player's origin allowed", async (t) => {
  const { "master.m3u8": master = "", ...playlists } = longPlaylists();
  const video = plant(t, { ...longFiles(), ...playlists, "index.m3u8": master });
  const player = await startTestOrigin({
    root: join(root, "packages/sdk/dist"),
    mounts: { "/video/42/": video },
    cacheControl: "max-age=3600",
  });
  t.after(() => player.close());
  const server = await runningServer(t, {
    allowOrigins: [player.url],
    originMap: [`${player.url}/video/42/=${video}`],
  });
  const stage = await openStage({ sizes: {}, signaling: false });
  t.after(() => stage.close());

  const printed = (heading: string) =>
    Buffer.from(
      exampleOf(heading, "html", "docs/embeds.md")
        .replace(/https:\/\/(player|cdn)\.example/g, player.url)
        .replace("wss://signal.example", server.url),
    );
  player.files.set("/hls.min.js", readFileSync(join(root, "node_modules/hls.js/dist/hls.min.js")));
  player.files.set("/embed.html", printed("The player page"));
  stage.origin.files.set("/host.html", printed("The embed code"));

  async function visit(host: string) {
    const viewer = await stage.open("/blank.html");
    await viewer.page.goto(`${stage.origin.url.replace("127.0.0.1", host)}/host.html`);
    const frame = await viewer.page.waitForFrame((one) => one.url().startsWith(player.url));
    return { ...viewer, has: (stat: string) => frame.evaluate(`window.Rivulet?.current.stats.${stat}`) };
  }

  const first = await visit("news.localhost");
  const videoBytes = Object.values(longFiles()).reduce((sum, { byteLength }) => sum + byteLength, 0);
  await waitFor(() => first.has(`originBytes >= ${videoBytes}`), { seconds: 60 });
  const second = await watchWithPeer(
    player,
    () => visit("blog.localhost"),
    ({ has }) => has("peers.length > 0"),
    ({ has }) => waitFor(() => has(`peers[0]?.downloadedBytes >= ${endingBytes()}`), { seconds: 60 }),
  );
  assert.deepEqual(complaints(first, second), []);
});
