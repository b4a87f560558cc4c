import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, it } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { type SignalingServer, startSignalingServer } from "#signaling/index.ts";
import { holdResponses } from "#test/support/hold-responses.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { type Chromium, IN_PARALLEL, launchChromium } from "../../support/chromium.ts";
import { olderVersionsOf, versionsOf } from "../../support/older/versions.ts";
import { watchedPage } from "../../support/pages/watched-page.ts";
import { startTestOrigin, type TestOrigin } from "../../support/test-origin.ts";
import { loadSegment, serveHybridLoader } from "../../support/third-party/hybrid-loader-page.ts";
import { THIRD_PARTY } from "../../support/third-party/packages.ts";
import { connected, download, seed, serveWebTorrent } from "../../support/third-party/webtorrent-page.ts";
import { playerPages } from "../../support/video/player-pages.ts";
import { openViewer, type VideoViewer } from "../../support/video/viewer.ts";

const HLS = join(import.meta.dirname, "../../../node_modules/hls.js/dist/");
const media = (name: string) => readFileSync(new URL(`../../support/media/${name}`, import.meta.url));
const playlist = media("film.m3u8");
const video = media("film.mpegts");
const LARGEST_SEGMENT_BYTES = 162_432;

describe("pages of others that meet through the tracker", () => {
  let server: SignalingServer;
  let origin: TestOrigin;
  let chromium: Chromium;
  let tracker: string;
  const closers: (() => Promise<void>)[] = [];
  before(async () => {
    server = await startSignalingServer({ port: 0, logLevel: "warn" });
    closers.push(() => server.close());
    tracker = `${server.url}/announce`;
    origin = await startTestOrigin({
      files: await playerPages(["p2pml"]),
      mounts: { "/hls/": HLS },
    });
    closers.push(() => origin.close());
    origin.files.set("/film.m3u8", playlist);
    origin.files.set("/film.mpegts", video);
    chromium = await launchChromium({
      args: [...IN_PARALLEL, "--autoplay-policy=no-user-gesture-required", "--mute-audio"],
    });
    closers.push(() => chromium.close());
  });
  after(async () => {
    for (const close of closers.reverse()) await close();
  });

  for (const { title, folder } of versionsOf("webtorrent", THIRD_PARTY))
    it(`lets ${title} download by a magnet link what it seeds`, async () => {
      const bytes = randomBytes(MIB);
      serveWebTorrent(origin, folder);
      origin.files.set("/file.bin", bytes);
      origin.log.reset();
      const [seeder, leecher] = await Promise.all([
        openPage("/webtorrent.html"),
        openPage("/webtorrent.html"),
      ]);
      const seeded = await seed(seeder.page, "/file.bin", tracker);
      assert.deepEqual(seeded.announce, [tracker]);
      assert.deepEqual(await download(leecher.page, seeded.magnetURI), {
        name: "file.bin",
        bytes: MIB,
        sha256: createHash("sha256").update(bytes).digest("hex"),
      });
      assert.equal(origin.log.requests("/file.bin").length, 1);
      await Promise.all([seeder.close(), leecher.close()]);
    });

  it("lets pages meet that have all of a torrent, as those do that talk over one", async () => {
    serveWebTorrent(origin, new URL("webtorrent/", THIRD_PARTY));
    origin.files.set("/room.txt", new TextEncoder().encode("the name of a room"));
    const pages = await Promise.all([openPage("/webtorrent.html"), openPage("/webtorrent.html")]);
    for (const { page } of pages) await seed(page, "/room.txt", tracker);
    await Promise.all(pages.map(({ page }) => connected(page)));
    await Promise.all(pages.map((page) => page.close()));
  });

  it("lets a viewer with P2P Media Loader get segments of a video from another one", async () => {
    const first = await openPlayer();
    await waitFor(first.report, { until: ({ traffic }) => traffic?.originBytes === video.byteLength });
    // It requests the first segments from the origin in any case, and the others from a peer.
    const release = holdResponses(origin, "/film.mpegts");
    const second = await openPlayer();
    await waitFor(second.report, {
      until: ({ traffic }) => (traffic?.peerBytes ?? 0) >= LARGEST_SEGMENT_BYTES,
    });
    release();
    const report = await waitFor(second.report, { until: ({ bufferedToEnd }) => bufferedToEnd });
    const { peerBytes = 0, originBytes = 0 } = report.traffic ?? {};
    assert.ok(peerBytes + originBytes >= video.byteLength, JSON.stringify(report.traffic));
    assert.deepEqual(new Set(report.segments.map(({ sha256 }) => sha256)), new Set(segmentHashes()));
    await Promise.all([first.close(), second.close()]);
  });

  for (const { title, folder } of olderVersionsOf("p2p-media-loader-core"))
    it(`lets a viewer with ${title} get a segment from another one`, async () => {
      serveHybridLoader(origin, folder);
      const [first, second] = await Promise.all([
        openPage("/hybrid-loader.html"),
        openPage("/hybrid-loader.html"),
      ]);
      const segment = { path: "/film.mpegts", tracker };
      const bytes = video.byteLength;
      assert.deepEqual(await loadSegment(first.page, { ...segment, isDue: true }), {
        bytes,
        isFromPeer: false,
      });
      assert.deepEqual(await loadSegment(second.page, { ...segment, isDue: false }), {
        bytes,
        isFromPeer: true,
      });
      await Promise.all([first.close(), second.close()]);
    });

  async function openPage(path: string) {
    const context = await chromium.browser.createBrowserContext();
    const { page } = await watchedPage(context);
    await page.goto(origin.url + path);
    return { page, close: () => context.close() };
  }

  function openPlayer(): Promise<VideoViewer> {
    const visit = {
      engine: "p2pml",
      playlist: "/film.m3u8",
      manifest: "",
      swarm: "video",
      hash: true,
    } as const;
    return openViewer({ browser: chromium.browser, url: origin.url, signal: "", tracker, visit });
  }
});

/** The video's segments are ranges of one file. */
function segmentHashes(): string[] {
  return [...playlist.toString().matchAll(/^#EXT-X-BYTERANGE:(\d+)@(\d+)$/gm)].map(([, length, start]) => {
    const segment = video.subarray(Number(start), Number(start) + Number(length));
    return createHash("sha256").update(segment).digest("hex");
  });
}
