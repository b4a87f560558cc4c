import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { pathToFileURL } from "node:url";
import { startSignalingServer } from "#signaling/index.ts";
import { openCdnStage } from "#test/e2e/players/support/cdn-stage.ts";
import type { Viewer } from "#test/support/pages/stage.ts";
import { stats, waitForStats } from "#test/support/pages/visit.ts";
import { packager, segmentBytes } from "#test/support/signaling/live-stage.ts";
import { root } from "../../scripts/root.mjs";
import { type Files, fixture } from "./fixture.ts";

const released = fixture<{ scripts: Files; server: Uint8Array }>("live");
const SEGMENT_BYTES = 100_000;

/** It imports its dependencies from this checkout. */
async function releasedServer(t: TestContext): Promise<typeof startSignalingServer> {
  const cache = join(root, "node_modules/.cache");
  mkdirSync(cache, { recursive: true });
  const folder = mkdtempSync(join(cache, "released-"));
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "server.mjs"), released.server);
  return (await import(pathToFileURL(join(folder, "server.mjs")).href)).startSignalingServer;
}

for (const isReleased of [false, true])
  test(`a page of 0.3.0 and a new one share a live stream through ${isReleased ? "that release's" : "today's"} server`, async (t) => {
    const { base, write, sources } = await packager(
      t,
      (_url, response) => void response.setHeader("access-control-allow-origin", "*"),
    );
    const start = isReleased ? await releasedServer(t) : startSignalingServer;
    const server = await start({ ...sources.mapped, port: 0, logLevel: "silent", manifestStoreBytes: 0 });
    t.after(() => server.close());
    const { site, visit } = await openCdnStage(t, { mounts: {}, files: {}, playlists: {} });
    for (const [name, bytes] of Object.entries(released.scripts)) site.files.set(`/released/${name}`, bytes);
    const open = (folder: string) =>
      visit(`<script src="${folder}/rivulet.js" data-signal="${server.url}"></script>`);
    const play = async ({ page }: Viewer, n: number, dueInMs: number) => {
      const playback = JSON.stringify({ dueInMs, live: true, playlist: `${base}index.m3u8` });
      const got = await page.evaluate(`Rivulet.current.fetch("${base}${n}.ts", { playback: ${playback} })
        .then((response) => response.arrayBuffer())
        .then((bytes) => crypto.subtle.digest("SHA-256", bytes))
        .then((hash) => btoa(String.fromCharCode(...new Uint8Array(hash))))`);
      assert.equal(
        got,
        createHash("sha256")
          .update(segmentBytes(`${n}`, SEGMENT_BYTES))
          .digest("base64"),
      );
    };
    const publish = (n: number) => write(`${n}.ts`, { bytes: segmentBytes(`${n}`, SEGMENT_BYTES) });
    publish(0);
    const pages = [await open("/released"), await open("")] as const;
    for (const viewer of pages) {
      await play(viewer, 0, 0);
      await viewer.page.evaluate("Rivulet.current.ready");
      await waitForStats(viewer, ({ tracker }) => tracker === "up");
    }
    for (const viewer of pages) await waitForStats(viewer, ({ peers }) => peers.length > 0);

    // A page that asks before its peer has announced the segment loads it from the origin.
    let n = 0;
    for (const [giver, taker] of [pages, [pages[1], pages[0]]])
      while ((await stats(taker)).peerBytes < 2 * SEGMENT_BYTES) {
        assert.ok(++n < 20, "segments come from the peer");
        publish(n);
        await play(giver, n, 0);
        await play(taker, n, 3000);
      }
    for (const viewer of pages) {
      assert.equal((await stats(viewer)).tracker, "up");
      assert.deepEqual(
        viewer.console.filter((line) => line.includes("[rivulet]")),
        [],
      );
    }
  });
