import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { waitForStats } from "#test/support/pages/visit.ts";
import { isProbe } from "#test/support/test-origin-log.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { withhold } from "#test/support/withhold.ts";
import { root } from "../../../scripts/root.ts";
import { openCdnStage, watch, watchWithPeer } from "./support/cdn-stage.ts";
import { BUILDS } from "./support/player-page.ts";

const FREE_SEGMENTS = 8;
const [HLS, DASH] = ["master.m3u8", "index.mpd"].map((name) => `"https://cdn.example/video/${name}"`);
const RIVULET = '<script src="/rivulet.js" data-signal="wss://signal.example"></script>';

const PLAYERS = {
  "hls.js": `<script src="/npm/hls.js/dist/hls.min.js"></script>${RIVULET}<script src="/rivulet-hls.js"></script><script>
    const hls = new Hls();
    hls.loadSource(${HLS});
    hls.attachMedia(video);`,
  "Shaka Player": `<script src="/npm/${BUILDS.shaka}"></script>${RIVULET}<script type="module">
    import { rivuletShaka } from "/shaka.js";
    const player = new shaka.Player();
    player.configure({ streaming: { bufferingGoal: 30 } });
    await player.attach(video);
    rivuletShaka(player, Rivulet.current);
    player.load(${DASH}).catch(() => undefined);`,
  "dash.js": `<script src="/npm/${BUILDS.dash}"></script>${RIVULET}<script type="module">
    import { rivuletDash } from "/dash.js";
    const player = dashjs.MediaPlayer().create();
    rivuletDash(player, Rivulet.current);
    player.initialize(video, ${DASH}, true);`,
  "Video.js": `<script src="/npm/video.js/dist/video.min.js"></script>${RIVULET}<script src="/rivulet-videojs.js"></script><script>
    videojs(video).src(${HLS});`,
};

for (const [name, player] of Object.entries(PLAYERS))
  test(`${name}: one check of each track admits a viewer, and a preview ends where the CDN ends it`, async (t) => {
    const stage = await openCdnStage(t, { mounts: { "/npm/": join(root, "node_modules") } });
    const { origin: cdn } = stage;
    const visit = () => stage.visit(`<video id="video" muted autoplay></video>${player}</script>`);
    await watch(await visit());

    cdn.log.reset();
    await watchWithPeer(cdn, visit, ({ page }) =>
      page.evaluate("window.Rivulet?.current?.stats.peers.length"),
    );
    const checked = cdn.log.requests().flatMap(({ path, range }) => (isProbe(range) ? path : []));
    assert.deepEqual(checked.sort(), ["/assets/audio-14.m4s", "/assets/video-14.m4s"]);

    // Both peers have what the CDN refuses from now on.
    for (const path of cdn.files.keys())
      if (Number(/-(\d+)\.m4s/.exec(path)?.[1]) > FREE_SEGMENTS) cdn.faults.set(path, { status: 403 });
    const release = withhold(cdn, (path) => path.endsWith("-2.m4s"));
    const guest = await visit();
    await waitForStats(guest, ({ peers }) => peers.length > 0, 60).finally(release);
    const isRefused = ({ path, range }: { path: string; range: string | undefined }) =>
      path.endsWith(`-${FREE_SEGMENTS + 1}.m4s`) && !range;
    await waitFor(() => cdn.log.requests().some((one) => one.status === 403 && isRefused(one)), {
      seconds: 60,
    });
    const end = await guest.page.$eval(
      "video",
      ({ buffered }) => buffered.length && buffered.end(buffered.length - 1),
    );
    assert.ok(end < 2 * FREE_SEGMENTS + 0.5, `${end} s are buffered`);
  });
