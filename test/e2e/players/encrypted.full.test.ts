import assert from "node:assert/strict";
import { createCipheriv } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../../../scripts/root.ts";
import { packageEncrypted } from "../../support/packagers.ts";
import { assertShared, complaints, exampleOf, hlsPlayer, openCdnStage } from "./support/cdn-stage.ts";
import { LONG_SECONDS, longFiles, longPlaylists } from "./support/long-video.ts";

const PACKAGES = Object.fromEntries(
  ["hls.js", "video.js", "shaka-player"].map((name) => [`/${name}/`, join(root, "node_modules", name)]),
);
const TAGS = exampleOf("Players built on hls.js", "html");
/** Text, so that it is served like a playlist: the manifest lists neither. */
const KEY = "0123456789abcdef";
const IV = Buffer.alloc(16, 7);

const AES_PAGES = {
  "hls.js": TAGS + hlsPlayer("master.m3u8"),
  "Video.js": `<video></video>${exampleOf("Video.js", "html")}
    <script>videojs(document.querySelector("video")).src("https://cdn.example/video/master.m3u8")</script>`,
};

for (const [player, page] of Object.entries(AES_PAGES))
  test(`viewers of ${player} share AES-128 segments, and each gets the key from the origin`, async (t) => {
    const files = longFiles();
    for (const [name, bytes] of Object.entries(files).filter(([name]) => name.endsWith(".m4s"))) {
      const cipher = createCipheriv("aes-128-cbc", KEY, IV);
      files[name] = Buffer.concat([cipher.update(bytes), cipher.final()]);
    }
    const tag = `#EXT-X-KEY:METHOD=AES-128,URI="key.bin",IV=0x${IV.toString("hex")}\n`;
    const playlists = Object.fromEntries(
      Object.entries(longPlaylists()).map(([name, text]) => [name, text.replace("#EXTINF", `${tag}#EXTINF`)]),
    );
    const stage = await openCdnStage(t, {
      mounts: PACKAGES,
      files,
      playlists: { ...playlists, "key.bin": KEY },
    });
    const viewers = await assertShared(t, stage, () => stage.visit(page));
    assert.ok(stage.origin.log.requests("/assets/key.bin").length > 0, "the second viewer requested the key");
    assert.deepEqual(complaints(...viewers), []);
  });

test("viewers of Shaka Player share segments with Common Encryption, and decrypt them with ClearKey", async (t) => {
  const key = { id: "11".repeat(16), value: "22".repeat(16) };
  const folder = await packageEncrypted(t, key, Math.floor(LONG_SECONDS / 8));
  const names = readdirSync(folder).filter((name) => /^(video|audio)-/.test(name));
  const files = Object.fromEntries(names.map((name) => [name, readFileSync(join(folder, name))]));
  const playlists = { "a.mpd": readFileSync(join(folder, "a.mpd"), "utf8") };
  const stage = await openCdnStage(t, { mounts: PACKAGES, files, playlists });
  const page = `<video></video><script src="/shaka-player/dist/shaka-player.compiled.js"></script>
<script src="/rivulet.js" data-signal="wss://signal.example"></script>
<script type="module">
  import { rivuletShaka } from "/shaka.js";
  const player = new shaka.Player();
  await player.attach(document.querySelector("video"));
  player.configure({ drm: { clearKeys: { "${key.id}": "${key.value}" } }, streaming: { bufferingGoal: 60 } });
  rivuletShaka(player, Rivulet.current);
  await player.load("https://cdn.example/video/a.mpd");
  window.keySystem = player.keySystem();
</script>`;
  const viewers = await assertShared(t, stage, () => stage.visit(page));
  for (const viewer of viewers) assert.equal(await viewer.page.evaluate("keySystem"), "org.w3.clearkey");
  assert.deepEqual(complaints(...viewers), []);
});
