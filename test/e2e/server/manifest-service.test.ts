import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import type { RivuletRequestInit } from "#sdk/client/playback.ts";
import { type SignalingServer, startSignalingServer } from "#signaling/index.ts";
import { fullTest } from "#test/support/full.ts";
import { holdResponses } from "#test/support/hold-responses.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { openStage, type Stage, type Viewer } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, type RivuletWindow, stats, waitForStats } from "../../support/pages/visit.ts";

declare const window: RivuletWindow;

const NAMES = ["video.bin", "photo.bin"];
const SEGMENTS = ["s0.ts", "s1.ts", "s2.ts", "s3.ts", "s4.ts"];

/** A site without a build step: its origin has files and a live playlist, and no manifest. */
describe("the manifest service", () => {
  let stage: Stage;
  let server: SignalingServer;
  let http: string;
  let key: string;
  before(async () => {
    const sizes = Object.fromEntries([...NAMES, ...SEGMENTS].map((name, index) => [name, 300_000 + index]));
    stage = await openStage({ sizes, signaling: false });
    stage.origin.files.delete("/rivulet.json");
    const options = {
      port: 0,
      manifestStoreBytes: 0,
      manifestPatienceMs: 60_000,
      origins: [stage.origin.url],
      allowOrigins: [stage.origin.url],
    };
    server = await startSignalingServer(
      { ...options, manifestAllowPrivate: true },
      { logger: SILENT_LOGGER },
    );
    http = server.url.replace("ws:", "http:");
    key = (await (await fetch(`${http}/manifest-key`)).json()).x;
  });
  after(async () => {
    await stage.close();
    await server.close();
  });

  function manifestUrl(names: readonly string[]): string {
    const urls = names.map((name) => `url=${encodeURIComponent(`${stage.origin.url}/assets/${name}`)}`);
    return `${http}/manifest?${urls.join("&")}`;
  }

  /** A page whose manifest is that of these files of the origin. */
  function visit(names: readonly string[], manifestKey = key): Promise<Viewer> {
    const tag = `<script src="/sdk/rivulet.js" data-signal="${server.url}" data-store="memory" data-patience-ms="60000"
      data-manifest="${manifestUrl(names).replaceAll("&", "&amp;")}" data-manifest-key="${manifestKey}"></script>`;
    stage.origin.files.set(
      "/service.html",
      new TextEncoder().encode(`<!doctype html><title>service</title><link rel="icon" href="data:,">${tag}`),
    );
    return stage.open("/service.html");
  }

  /** Resolves when the service lists these segments. */
  const show = async (names: readonly string[]): Promise<void> => {
    const lines = names.map((name) => `#EXTINF:1,\n${name}\n`).join("");
    const text = `#EXTM3U\n#EXT-X-TARGETDURATION:1\n${lines}`;
    stage.origin.files.set("/assets/live.m3u8", new TextEncoder().encode(text));
    await waitFor(async () => (await fetch(manifestUrl(["live.m3u8"]))).text(), {
      until: (manifest) => names.every((name) => manifest.includes(name)),
    });
  };

  /** Asks for segments as a player does that needs them in half a minute. */
  const play = (viewer: Viewer, names: readonly string[]): Promise<number[]> =>
    viewer.page.evaluate(async (names) => {
      const rivulet = window.Rivulet.current;
      const init: RivuletRequestInit = { playback: { dueInMs: 30_000 } };
      const loads = names.map((name) => rivulet?.fetch(`/assets/${name}`, init));
      return Promise.all(loads.map(async (load) => (await (await load)?.arrayBuffer())?.byteLength ?? 0));
    }, names);

  it("gives a page a signed manifest, by which it verifies what another viewer sends", async () => {
    const first = await visit(NAMES);
    assertRight(stage, await fetchAll(first, NAMES));
    const second = await visit(NAMES);
    await waitForStats(second, ({ peers }) => peers.length > 0);
    const release = holdResponses(stage.origin, ...NAMES.map((name) => `/assets/${name}`));
    assertRight(stage, await fetchAll(second, NAMES));
    const { peerBytes, originBytes } = await stats(second);
    assert.deepEqual([peerBytes, originBytes], [600_001, 0]);
    // One copy for the service, one for the viewers.
    for (const name of NAMES) assert.equal(stage.origin.log.copies(`/assets/${name}`), 2, name);
    assert.deepEqual([...first.console, ...second.console], []);
    await Promise.all([first.close(), second.close()]);
    release();
  });

  fullTest(
    "has its manifest refused by a page that names another key, which is served from the origin",
    async () => {
      const viewer = await visit(NAMES, "A".repeat(43));
      assertRight(stage, await fetchAll(viewer, NAMES));
      const state = await viewer.page.evaluate(async () => {
        const ready = window.Rivulet.current?.ready;
        return ready?.catch((error: Error) => Reflect.get(error, "code"));
      });
      assert.equal(state, "manifest-untrusted");
      assert.match(viewer.console.join("\n"), /manifest-untrusted: .*not signed with `manifestKey`/);
      assert.equal((await stats(viewer)).peerBytes, 0);
      await viewer.close();
    },
  );

  fullTest("follows a live playlist, whose new segments come from peers too", async () => {
    await show(SEGMENTS.slice(0, 3));
    const [first, second] = [await visit(["live.m3u8"]), await visit(["live.m3u8"])];
    await waitForStats(second, ({ peers }) => peers.length > 0);
    await play(first, ["s2.ts"]);
    await show(SEGMENTS);
    assert.deepEqual(await play(first, ["s3.ts"]), [300_005]);
    assert.deepEqual(await play(first, ["s4.ts"]), [300_006]);
    // Only its own request is sure to update the second viewer's listing: if the first has reloaded the manifest, it has no
    // chain entry to forward. And by the end of a transfer from the first, the second knows what else that one has.
    assert.deepEqual(await play(second, ["s3.ts"]), [300_005]);
    const release = holdResponses(stage.origin, "/assets/s2.ts", "/assets/s4.ts");
    assert.deepEqual(await play(second, ["s2.ts"]), [300_004]);
    assert.deepEqual(await play(second, ["s4.ts"]), [300_006]);
    const { resources } = await stats(second);
    const fromPeers = (name: string) => resources.find(({ path }) => path === `assets/${name}`)?.peerBytes;
    assert.deepEqual([fromPeers("s2.ts"), fromPeers("s4.ts")], [300_004, 300_006]);
    await Promise.all([first.close(), second.close()]);
    release();
  });
});
