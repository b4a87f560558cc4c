import assert from "node:assert/strict";
import { after, afterEach, before, describe, it } from "node:test";
import { LAZY_START_MS } from "#sdk/client/deadlines.ts";
import { fullTest } from "../../support/full.ts";
import { versionsOf } from "../../support/older/versions.ts";
import type { Viewer } from "../../support/pages/stage.ts";
import { type RivuletWindow, segmentBytes, stats, waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { type HlsStage, mediaBytes, openHlsStage } from "./support/hls-stage.ts";
import { mediaFiles, mediaPlaylists } from "./support/player-page-media.ts";

declare const window: RivuletWindow;

const SEGMENTS = ["stream-1.ts", "stream-2.ts", "stream-3.ts", "stream-4.ts"];

/** What a page without a bundler has: it knows nothing of Rivulet. */
const pagesOwnScript = (rate: number) => `<script>
  const video = document.querySelector("video");
  const hls = new Hls();
  const errors = [];
  // At such a rate a busy machine stands still for a moment, which is no fault of the video's.
  hls.on(Hls.Events.ERROR, (_, { details }) => {
    if (details !== Hls.ErrorDetails.BUFFER_STALLED_ERROR) errors.push(details);
  });
  hls.loadSource("/assets/stream.m3u8");
  hls.attachMedia(video);
  video.addEventListener("loadeddata", () => {
    video.playbackRate = ${rate};
    video.play();
  });
</script>`;

interface Seen {
  readonly ended: boolean;
  readonly errors: readonly string[];
}

/** How the page's video went, once it is over. */
function outcome(viewer: Viewer): Promise<Seen> {
  return viewer.page.evaluate(async () => {
    const video = document.querySelector("video");
    for (let turn = 0; turn < 600 && !video?.ended; turn++)
      await new Promise((resolve) => setTimeout(resolve, 50));
    // A page's constants are no properties of its window.
    const errors = new Function("return errors")() as string[];
    return { ended: video?.ended === true, errors };
  });
}

for (const { title, folder } of versionsOf("hls.js"))
  describe(`${title} from a script tag`, () => {
    let stage: HlsStage;
    before(async () => {
      stage = await openHlsStage({
        hls: folder,
        media: mediaFiles(),
        playlists: mediaPlaylists(),
        latencyMs: 20,
      });
    });
    afterEach(() => stage.closeViewers());
    after(() => stage.close());

    function putPage(path: string, scripts: readonly string[], rate = 8): void {
      const tags = scripts.map((attributes) => `<script ${attributes}></script>`).join("\n");
      const head = `<!doctype html><meta charset="utf-8"><title>video</title><link rel="icon" href="data:,">`;
      stage.put(path, `${head}<video muted></video>\n${tags}\n${pagesOwnScript(rate)}`);
    }

    const hls = 'src="/hls.min.js"';
    const rivulet = (src = "/sdk/rivulet.js") =>
      `src="${src}" data-signal="${stage.signalUrl}" data-manifest="/rivulet.json"`;
    const rivuletHls = 'src="/sdk/rivulet-hls.js"';
    const ours = (viewer: Viewer) => viewer.console.filter((line) => line.startsWith("[rivulet]"));

    /** No segment comes before the page's Rivulet runs, however slow the machine: its playlist is held back so long. */
    async function openHeld(path: string): Promise<Viewer> {
      let release: () => void = () => undefined;
      const until = new Promise<void>((resolve) => {
        release = resolve;
      });
      stage.origin.faults.set("/assets/stream.m3u8", { until, times: 1 });
      const viewer = await stage.open(path);
      await viewer.page.evaluate(() => window.Rivulet.current?.ready);
      release();
      return viewer;
    }

    fullTest("loads its segments through Rivulet in a page whose own script is as it was", async (t) => {
      putPage("/script.html", [hls, rivulet(), rivuletHls], 4);
      const first = await openHeld("/script.html");
      assert.deepEqual(await outcome(first), { ended: true, errors: [] });
      assert.equal(segmentBytes(await stats(first)).originBytes, mediaBytes(stage, SEGMENTS));
      const line = await first.page.evaluate("Object.keys(window.Rivulet.current.line).join()");
      assert.equal(line, "bytesPerSecond,firstByteMs,hasPeers", "two scripts have the same names for it");

      const second = await openHeld("/script.html");
      assert.deepEqual(await outcome(second), { ended: true, errors: [] });
      const whole = mediaBytes(stage, SEGMENTS);
      const { peerBytes } = await waitForStats(
        second,
        (now) => segmentBytes(now).originBytes + now.peerBytes === whole,
      );
      t.diagnostic(`the second viewer had ${peerBytes} of ${whole} bytes from peers`);
      assert.ok(peerBytes > 0);
      assert.deepEqual([...ours(first), ...ours(second)], []);
    });

    it("loads a lazy engine only when the player is ahead of playback, and counts what came before", async () => {
      putPage("/lazy.html", [
        hls,
        `${rivulet()} data-engine-start="lazy" data-patience-ms="2500"`,
        rivuletHls,
      ]);
      // Without the timeout, which a slow machine would reach first.
      const noTimeout = `<script>
        const { setTimeout: set } = window;
        window.setTimeout = (run, ms, ...rest) => set(run, ms === ${LAZY_START_MS} ? 1e6 : ms, ...rest);
      </script>`;
      const page = new TextDecoder().decode(stage.origin.files.get("/lazy.html"));
      stage.put("/lazy.html", page.replace("<video", `${noTimeout}<video`));
      const askedBefore = stage.origin.log.requests().length;
      const viewer = await stage.open("/lazy.html");
      assert.deepEqual(await outcome(viewer), { ended: true, errors: [] });
      await waitForStats(viewer, (now) => segmentBytes(now).originBytes === mediaBytes(stage, SEGMENTS));
      const asked = stage.origin.log.requests().slice(askedBefore);
      const [first] = asked.filter(({ path }) => /\.ts$|rivulet-core|rivulet\.json/.test(path));
      assert.equal(first?.path, "/assets/stream-1.ts");
      assert.deepEqual(ours(viewer), []);
    });

    it("plays from the origin all the same when rivulet.js cannot be loaded", async () => {
      putPage("/missing.html", [hls, rivulet("/sdk/nowhere.js"), rivuletHls]);
      const askedBefore = stage.origin.log.requests().length;
      const viewer = await stage.open("/missing.html");
      assert.deepEqual(await outcome(viewer), { ended: true, errors: [] });
      const asked = stage.origin.log.requests().slice(askedBefore);
      const segments = asked.filter(({ path }) => path.endsWith(".ts")).map(({ path }) => path);
      assert.deepEqual(
        segments,
        SEGMENTS.map((name) => `/assets/${name}`),
      );
      assert.equal(asked.find(({ path }) => path.endsWith("nowhere.js"))?.status, 404);
    });

    fullTest("is missed in one line on the console by a rivulet-hls.js that comes before it", async () => {
      putPage("/early.html", [rivulet(), rivuletHls, hls]);
      const viewer = await stage.open("/early.html");
      assert.deepEqual(await outcome(viewer), { ended: true, errors: [] });
      await waitFor(() => ours(viewer).length > 0);
      assert.equal(ours(viewer).length, 1, ours(viewer).join("\n"));
      assert.match(ours(viewer)[0] ?? "", /adapter-too-early.*after hls\.js/);
      const { peerBytes, storeBytes } = await stats(viewer);
      assert.equal(peerBytes + storeBytes, 0);
      assert.equal(
        await viewer.page.evaluate("window.Rivulet.current.line"),
        undefined,
        "the engine loaded nothing",
      );
    });
  });
