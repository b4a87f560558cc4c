import assert from "node:assert/strict";
import { after, afterEach, before, describe, it } from "node:test";
import { LAZY_START_MS } from "#sdk/client/deadlines.ts";
import { holdResponses } from "../../support/hold-responses.ts";
import type { Viewer } from "../../support/pages/stage.ts";
import { type RivuletWindow, segmentBytes, stats, waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { isFromBusyMachine } from "./support/hls-errors.ts";
import { type HlsStage, mediaBytes, openHlsStage } from "./support/hls-stage.ts";
import { untilReceived } from "./support/peer-bytes.ts";
import { mediaFiles, mediaPlaylists } from "./support/player-page-media.ts";

declare const window: RivuletWindow;

const SEGMENTS = ["stream-1.ts", "stream-2.ts", "stream-3.ts", "stream-4.ts"];

/** What a page without a bundler has: it knows nothing of Rivulet. */
const PAGES_OWN_SCRIPT = `<script>
  const video = document.querySelector("video");
  const hls = new Hls();
  const errors = [];
  hls.on(Hls.Events.ERROR, (_, data) => {
    if (!(${isFromBusyMachine})(data)) errors.push(data.details);
  });
  hls.loadSource("/assets/stream.m3u8");
  hls.attachMedia(video);
  video.addEventListener("loadeddata", () => {
    video.playbackRate = 8;
    video.play();
  });
</script>`;

interface Seen {
  readonly ended: boolean;
  readonly errors: readonly string[];
}

/** How the page's video went, once it is over. */
async function outcome({ page }: Viewer): Promise<Seen> {
  await waitFor(() => page.evaluate("video.ended || errors.length > 0"), { seconds: 60 });
  return page.evaluate("({ ended: video.ended, errors })") as Promise<Seen>;
}

describe("hls.js from a script tag", () => {
  let stage: HlsStage;
  before(async () => {
    stage = await openHlsStage({
      media: mediaFiles(),
      playlists: mediaPlaylists(),
      latencyMs: 20,
    });
  });
  afterEach(() => {
    stage.origin.faults.clear();
    return stage.closeViewers();
  });
  after(() => stage.close());

  function putPage(path: string, scripts: readonly string[]): void {
    const tags = scripts.map((attributes) => `<script ${attributes}></script>`).join("\n");
    const head = `<!doctype html><meta charset="utf-8"><title>video</title><link rel="icon" href="data:,">`;
    stage.put(path, `${head}<video muted></video>\n${tags}\n${PAGES_OWN_SCRIPT}`);
  }

  const hls = 'src="/hls.min.js"';
  const rivulet = (src = "/sdk/rivulet.js") =>
    `src="${src}" data-signal="${stage.signalUrl}" data-manifest="/rivulet.json"`;
  const rivuletHls = 'src="/sdk/rivulet-hls.js"';
  const ours = (viewer: Viewer) => viewer.console.filter((line) => line.startsWith("[rivulet]"));

  /** No segment is requested before the page's Rivulet runs, and has this many peers. */
  async function openHeld(path: string, peerCount = 0): Promise<Viewer> {
    const release = holdResponses(stage.origin, "/assets/stream.m3u8");
    const viewer = await stage.open(path);
    await viewer.page.evaluate(() => window.Rivulet.current?.ready);
    await waitForStats(viewer, ({ peers }) => peers.length === peerCount);
    release();
    return viewer;
  }

  it("loads its segments through Rivulet in a page whose own script is as it was", async () => {
    putPage("/script.html", [hls, rivulet(), rivuletHls]);
    const first = await openHeld("/script.html");
    assert.deepEqual(await outcome(first), { ended: true, errors: [] });
    const whole = mediaBytes(stage, SEGMENTS);
    await waitForStats(first, (now) => segmentBytes(now).originBytes === whole);
    const line = await first.page.evaluate("Object.keys(window.Rivulet.current.line).join()");
    assert.equal(line, "bytesPerSecond,firstByteMs,hasPeers", "two scripts have the same names for it");

    holdResponses(stage.origin, ...SEGMENTS.map((name) => `/assets/${name}`));
    const second = await openHeld("/script.html", 1);
    assert.deepEqual(await outcome(second), { ended: true, errors: [] });
    await untilReceived(second, whole);
    assert.deepEqual([...ours(first), ...ours(second)], []);
  });

  it("loads a lazy engine only when the player is ahead of playback, and counts what came before", async () => {
    putPage("/lazy.html", [
      hls,
      `${rivulet()} data-engine-start="lazy" data-patience-ms="60000"`,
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

  it("is missed in one line on the console by a rivulet-hls.js that comes before it", async () => {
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
