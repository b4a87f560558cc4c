import assert from "node:assert/strict";
import { after, afterEach, before, describe, it } from "node:test";
import { MAX_SEGMENTS } from "#sdk/client/media/segment-predictor.ts";
import { holdResponses } from "../../support/hold-responses.ts";
import type { TestOrigin } from "../../support/test-origin.ts";
import { waitFor } from "../../support/wait-for.ts";
import { startHlsChannel } from "../players/support/hls-live-channel.ts";
import { SEGMENT_SECONDS } from "../players/support/hls-segments.ts";
import { type NativeViewer, openNativeStage, SEGMENTS } from "./support/native-hls.ts";
import { roleOf } from "./support/worker-page.ts";

const FILM_SECONDS = SEGMENTS * SEGMENT_SECONDS;

describe("Chromium's own HLS player under the Service Worker", () => {
  let stage: Awaited<ReturnType<typeof openNativeStage>>;
  before(async () => {
    stage = await openNativeStage();
  });
  afterEach(async () => {
    await stage.closeViewers();
    stage.hold(() => false);
    for (const host of [stage.site, stage.cdn, stage.closedCdn]) host.faults.clear();
  });
  after(() => stage.close());

  const open = async (path: string, beside?: NativeViewer) => (await stage.open(path, beside)).ready();
  const loadsAll = (viewer: NativeViewer) => viewer.reaches(FILM_SECONDS - 1, "buffer");
  const hasPeer = (viewer: NativeViewer) => waitFor(async () => (await viewer.stats()).peers.length > 0);
  const says = (viewer: NativeViewer, pattern: RegExp) =>
    waitFor(() =>
      viewer.console
        .filter((line) => /own HLS player/.test(line))
        .join()
        .match(pattern),
    );
  /** Those of viewers, not of the manifest service. */
  const segmentRequests = (host: TestOrigin) =>
    host.log
      .requests()
      .filter(({ path, headers }) => path.endsWith(".ts") && /Chrome/.test(`${headers["user-agent"]}`));

  /** One viewer loads the whole video. Returns another, who has not begun, and gets the second half from no host. */
  async function secondViewer(host: TestOrigin, page: string, playlist: string): Promise<NativeViewer> {
    const first = await open(page);
    host.log.reset();
    await first.play(playlist, 8);
    await loadsAll(first);
    assert.equal(segmentRequests(host).length, SEGMENTS, "a viewer who is alone requests each segment once");
    stage.hold((path) => Number(/film-(\d+)\.ts$/.exec(path)?.[1]) >= SEGMENTS / 2);
    return open(page);
  }

  for (const [name, where, playlist, element] of [
    ["on the page's host", "site", "master.m3u8", ""],
    ["with AES-128 on a CDN, by an element with crossorigin", "cdn", "aes.m3u8", "crossorigin"],
  ] as const)
    it(`takes the second half of a video ${name} from the first viewer`, async () => {
      const host = stage[where];
      const { url } = await stage.publish(host);
      const second = await secondViewer(
        host,
        stage.page({ manifest: url("named.json"), element }),
        url(playlist),
      );
      await hasPeer(second);
      await second.play(url(playlist), 4);
      await loadsAll(second);
    });

  it("takes the second half of a video from the first viewer with nothing prepared", async () => {
    const { url } = await stage.publish(stage.cdn);
    const second = await secondViewer(stage.cdn, stage.page({}), url("master.m3u8"));
    await second.play(url("master.m3u8"));
    await loadsAll(second);
  });

  it("shares fMP4 with separate audio from a CDN, and seeks in it", async () => {
    const { url } = await stage.publish(stage.cdn);
    const page = stage.page({ manifest: url("named.json") });
    const first = await open(page);
    await first.play(url("segments.m3u8"));
    await first.reaches(7.5, "buffer");
    const second = await open(page);
    await hasPeer(second);
    await second.play(url("segments.m3u8"), 1);
    await second.reaches(7.5, "buffer");
    assert.ok((await second.stats()).peerBytes > 0);
    await second.seek(5);
    await second.reaches(6);
  });

  it("shares a live stream with another viewer", async (t) => {
    const origin = stage.cdn;
    const channel = await startHlsChannel({ origin, folder: "/live", manifestDelayMs: 0 });
    t.after(() => channel.stop());
    // Chromium reloads a cached playlist that has grown in two ranges, and may join two versions, also without Rivulet.
    origin.faults.set(channel.playlist, { headers: { "cache-control": "no-store" } });
    const page = stage.page({ manifest: origin.url + channel.manifest });
    const viewers = [await open(page), await open(page)];
    for (const viewer of viewers) await hasPeer(viewer);
    for (const viewer of viewers) await viewer.play(origin.url + channel.playlist, 1);
    const isShared = async () =>
      (await Promise.all(viewers.map((viewer) => viewer.stats()))).some(({ peerBytes }) => peerBytes > 0);
    await waitFor(isShared, { seconds: 60 });
    for (const viewer of viewers) await viewer.reaches(8);
  });

  it("continues with peers after the Service Worker was stopped, and after the leader tab has closed", async () => {
    const { url } = await stage.publish(stage.cdn);
    const page = stage.page({ manifest: url("named.json") });
    const leader = await secondViewer(stage.cdn, page, url("film.m3u8"));
    const follower = await open(page, leader);
    assert.equal(await roleOf(follower.page), "follower");
    await hasPeer(follower);
    // The tabs share a store, so the first leader must not prefetch as far as the last segments.
    const held = await follower.holdRequest(`film-${SEGMENTS - MAX_SEGMENTS - 3}.ts`);
    await follower.play(url("film.m3u8"));
    await follower.reaches(2);
    await follower.stopServiceWorker();
    await follower.reaches(6);
    await held.reached();
    // If the buffer drains or the next engine starts late, a segment rightly goes to the origin.
    await follower.page.$eval("video", (video) => video.pause());
    await leader.page.close();
    await waitFor(async () => (await roleOf(follower.page)) === "leader");
    await hasPeer(follower);
    await held.release();
    await follower.page.$eval("video", (video) => video.play());
    await loadsAll(follower);
    assert.ok((await follower.stats()).peerBytes > 0, "the new leader has peers again");
    await follower.seek(1);
    await follower.reaches(3);
  });

  it("uses peers from when the Service Worker takes control during playback", async () => {
    const { url } = await stage.publish(stage.cdn);
    const manifest = url("named.json");
    await (await secondViewer(stage.cdn, stage.page({ manifest }), url("master.m3u8"))).page.close();
    // The player buffers much of the video before it has a Service Worker.
    stage.hold((path) => path.endsWith(`film-${SEGMENTS - 1}.ts`));
    const release = holdResponses(stage.site, "/rivulet-sw.js");
    const late = await stage.open(stage.page({ manifest, element: `autoplay src="${url("master.m3u8")}"` }));
    await late.reaches(1);
    release();
    await hasPeer(late);
    await late.page.$eval("video", (video) => void Object.assign(video, { playbackRate: 4 }));
    await loadsAll(late);
    assert.ok((await late.stats()).peerBytes > 0);
    await late.seek(0);
    await late.reaches(2);
  });

  it("follows a playlist's redirect to a CDN", async () => {
    const { url } = await stage.publish(stage.cdn);
    stage.site.faults.set("/moved.m3u8", { status: 302, headers: { location: url("master.m3u8") } });
    const viewer = await open(stage.page({ manifest: url("named.json") }));
    await viewer.play("/moved.m3u8", 8);
    await loadsAll(viewer);
    assert.ok((await viewer.stats()).originBytes > 0, "segments went through Rivulet");
  });

  const CORS = { "access-control-allow-origin": "*" };
  for (const [name, where, playlist, reason, trouble] of [
    ["a CDN without CORS", "closedCdn", "segments.m3u8", /CORS/, {}],
    ["CORS for the playlist only", "closedCdn", "film.m3u8", /CORS/, { cors: /m3u8$/ }],
    [
      "CORS for all but initialization sections",
      "closedCdn",
      "segments.m3u8",
      /CORS/,
      { cors: /m3u8$|m4s$/ },
    ],
    ["CORS for all but segments", "closedCdn", "segments.m3u8", undefined, { cors: /m3u8$|mp4$/ }],
    ["a key on a CDN", "cdn", "aes.m3u8", /crossorigin/, {}],
    ["byte ranges", "site", "ranges.m3u8", /byte ranges/, {}],
    ["a page whose CSP forbids blob:", "site", "film.m3u8", /blob:/, { pageCsp: "media-src 'self'" }],
    [
      "a Service Worker whose CSP allows only its site",
      "cdn",
      "film.m3u8",
      /blob:/,
      { workerCsp: "default-src 'self'" },
    ],
    ["a missing rivulet-native.js", "site", "film.m3u8", undefined, { missing: "/sdk/rivulet-native.js" }],
  ] as const)
    it(`plays from the origin with ${name}`, async () => {
      const given: { cors?: RegExp; pageCsp?: string; workerCsp?: string; missing?: string } = trouble;
      const host = stage[where];
      const { url } = await stage.publish(host);
      for (const path of host.files.keys())
        if (given.cors?.test(path)) host.faults.set(path, { headers: CORS });
      if (given.missing) stage.site.faults.set(given.missing, { status: 404 });
      if (given.workerCsp)
        stage.site.faults.set("/rivulet-sw.js", { headers: { "content-security-policy": given.workerCsp } });
      const head = given.pageCsp
        ? `<meta http-equiv="content-security-policy" content="${given.pageCsp}">`
        : "";
      const viewer = await open(stage.page({ head }));
      await viewer.play(url(playlist), 8);
      await viewer.reaches(7);
      if (reason) await says(viewer, reason);
    });
});
