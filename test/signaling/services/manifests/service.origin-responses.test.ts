import assert from "node:assert/strict";
import { test } from "node:test";
import { brotliCompressSync, deflateSync, gzipSync } from "node:zlib";
import { PUBLIC_HEADER } from "#sdk/content/segment-query.ts";
import { sampleOf } from "../../../support/signaling/figures.ts";
import { mediaPlaylist, serve } from "../../../support/signaling/manifest-stage.ts";
import { mpd, NUMBERED, period } from "../../../support/signaling/reader-stage.ts";
import { cdn, hashOf, paths, titleStage, vod } from "../../../support/signaling/title-stage.ts";
import { waitFor } from "../../../support/wait-for.ts";

const CODINGS = { gzip: gzipSync, "X-Gzip": gzipSync, br: brotliCompressSync, deflate: deflateSync };

for (const [coding, compress] of Object.entries(CODINGS))
  test(`playlists are requested compressed, and decoded up to their limit: ${coding}`, async (t) => {
    const hls = vod(2, (n) => `${n + 1}.m4s`);
    const bodies: Record<string, Buffer> = {
      "/i.m3u8": compress(hls),
      "/video.php": compress(mediaPlaylist(["2.m4s"])),
      "/i.mpd": compress(mpd(period(NUMBERED))),
      "/bomb.m3u8": compress(hls + "\n".repeat(5000)),
      "/cut.m3u8": compress(hls).subarray(0, 20),
    };
    const accepted = new Map<string, unknown>();
    const origin = await serve(t, ({ url = "", headers }, response) => {
      accepted.set(url, headers["accept-encoding"]);
      const body = bodies[url];
      if (body) response.writeHead(200, { "content-encoding": coding, "content-type": "audio/mpegurl" });
      response.end(body ?? url);
    });
    const { hashes, ask, get } = await titleStage(t, [origin], { manifestMaxPlaylistBytes: 5000 });
    for (const playlist of ["/i.m3u8", "/i.mpd"])
      assert.equal(
        (await ask([], { playlist, public: { url: `${origin}/1.m4s` } })).headers[PUBLIC_HEADER],
        "1",
      );
    assert.deepEqual(await hashes(["/1.m4s"]), [hashOf("/1.m4s")]);
    assert.deepEqual([accepted.get("/i.mpd"), accepted.get("/1.m4s")], ["gzip, br, deflate", "identity"]);
    const manifestOf = async (path: string) =>
      Buffer.from((await get("/manifest", { url: origin + path })).body).toString();
    assert.match(await manifestOf("/bomb.m3u8"), /resource-too-large/);
    assert.match(await manifestOf("/cut.m3u8"), /origin-failed/);
    assert.match(await manifestOf("/video.php"), /2\.m4s/);
  });

for (const early of ["416", "short"])
  test(`a live byte range that is not there yet blocks no other, and is retried after 1 s: ${early}`, async (t) => {
    const ranges = Array.from({ length: 6 }, (_, n) => `#EXT-X-BYTERANGE:2000@${n * 2000}\nall.ts`);
    let size = early === "416" ? 10_000 : 11_000;
    const origin = await serve(t, ({ headers }, response) => {
      if (!headers.range) return void response.end(mediaPlaylist(ranges));
      const [first = 0, last = 0] = headers.range.slice(6).split("-").map(Number);
      const end = Math.min(size, last + 1);
      if (first >= size) return void response.writeHead(416).end();
      response.writeHead(206, { "content-range": `bytes ${first}-${end - 1}/${size}` });
      response.end("\0".repeat(end - first));
    });
    const { list, clock } = await titleStage(t, [origin]);
    const listed = async (sequence: number) => {
      const wanted = { url: "/all.ts", range: { offset: sequence * 2000, sizeBytes: 2000 }, sequence };
      return (await list([wanted], { live: true })).segments.map((one) => `${one.offset}+${one.sizeBytes}`);
    };
    assert.deepEqual(await listed(5), []);
    size = 12_000;
    assert.deepEqual(await listed(4), ["8000+2000"]);
    clock.pass(1000);
    assert.deepEqual(await listed(5), ["10000+2000"]);
  });

test("no queued fetch starts after closing", async (t) => {
  const origin = await cdn(t, ({ pathname }) => (pathname === "/0.ts" ? "first" : new Promise(() => {})));
  const { ask, service } = await titleStage(t, [origin.url], { manifestConcurrentFetches: 1 });
  const asked = ask(paths(0, 4));
  await waitFor(() => service.load().fetchesWaiting === 2, { otherwise: "Nothing is queued" });
  const originFetches = sampleOf(service, "rivulet_manifest_fetches_total");
  await service.stop();
  await waitFor(() => service.load().fetchesWaiting < 2, { otherwise: "The queue stays" });
  assert.equal(sampleOf(service, "rivulet_manifest_fetches_total"), originFetches);
  await asked;
  assert.deepEqual([service.load().fetchesRunning, service.load().fetchesWaiting], [0, 0]);
});
