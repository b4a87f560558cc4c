import assert from "node:assert/strict";
import { test } from "node:test";
import { inVirtualTime } from "#test/support/client/virtual-site.ts";
import { fullTest } from "#test/support/full.ts";
import { bytesOf } from "../../../support/client/sample.ts";
import { bytesIn, VIDEO } from "../../../support/client/site.ts";
import { openStreamSite, SEGMENT_BYTES } from "../../../support/client/stream-site.ts";
import { waitFor } from "../../../support/wait-for.ts";

const openStream = inVirtualTime(openStreamSite);

test("a page without a manifest shares each source by the manifest beside its playlist", async (t) => {
  const { film, listBeside, viewer, copies } = await openStream(t);
  const [alice, bob] = [viewer(), viewer()];
  for (const folder of ["/one", "/two"]) {
    const segments = film(folder, 4);
    await listBeside(folder, segments);
    await alice.load(`${folder}/index.m3u8`, segments);
    await bob.follow(`${folder}/index.m3u8`, segments);
    assert.deepEqual(copies(segments.slice(1)), [1, 1, 1]);
  }
  assert.equal(alice.rivulet.stats.originBytes, 8 * SEGMENT_BYTES);
  assert.deepEqual([alice.rivulet.stats.unlistedBytes, ...alice.of("problem"), ...bob.of("problem")], [0]);
});

test("the first segment, which loads before the manifest, is seeded too", async (t) => {
  const { film, listBeside, viewer, copies } = await openStream(t);
  const segments = film("/film", 2);
  await listBeside("/film", segments);
  await viewer().load("/film/index.m3u8", segments);
  await viewer().follow("/film/index.m3u8", [...segments].reverse());
  assert.deepEqual(copies(segments), [1, 2]);
});

test("a manifest beside a playlist lists nothing for the page, nor for another playlist", async (t) => {
  const { film, listBeside, viewer, origin } = await openStream(t);
  const forged = { path: "/video.bin", bytes: bytesOf(VIDEO.byteLength, 99) };
  const segments = film("/foreign", 1);
  await listBeside("/foreign", [...segments, forged], "/");
  const { rivulet, load, play } = viewer();
  await load("/foreign/index.m3u8", segments);
  await rivulet.keep(forged.path, forged.bytes, {
    playback: { dueInMs: 0, playlist: `${origin.url}/foreign/index.m3u8` },
  });
  assert.deepEqual([rivulet.lists("/video.bin"), rivulet.client.catalogue().entries], [false, []]);
  assert.ok(Buffer.from(await bytesIn(await rivulet.fetch("/video.bin"))).equals(VIDEO));
  await play("/own/index.m3u8", [{ path: "/video.bin", bytes: VIDEO }]);
});

test("the playlist's query is sent with the request for its manifest", async (t) => {
  const { film, viewer } = await openStream(t);
  const requested: string[] = [];
  const noting = (input: RequestInfo | URL, init?: RequestInit) => {
    requested.push(String(input).replace(/^.*\/film/, ""));
    return fetch(input, init);
  };
  await viewer({}, { fetch: noting }).load("/film/index.m3u8?token=a", film("/film", 1));
  assert.ok(requested.includes("/rivulet.json?token=a"), requested.join());
});

fullTest("50 changes of source leave 16 manifests open, and the last 8 once they are idle", async (t) => {
  const { film, listBeside, viewer, server } = await openStream(t);
  let skippedMs = 0;
  const { rivulet, load } = viewer({}, { now: () => performance.now() + skippedMs });
  for (let number = 0; number < 50; number++) {
    const segments = film(`/${number}`, 1);
    await listBeside(`/${number}`, segments);
    await load(`/${number}/index.m3u8`, segments);
  }
  await waitFor(() => rivulet.stats.resources.length === 16);
  skippedMs = 31_000;
  await load("/49/index.m3u8", film("/advert", 1));
  await waitFor(() => rivulet.stats.resources.length === 8);
  // Each has its own swarm, and the page at most 8 file swarms.
  await waitFor(() => server.stats().rooms <= 16);
});

test("a stream without a manifest is requested once, reported once with the fix, and counted", async (t) => {
  const { film, viewer, origin } = await openStream(t);
  const { rivulet, play, of } = viewer();
  await play("/film/index.m3u8", film("/film", 4));
  assert.deepEqual(of("problem"), []);
  await play("/film/index.m3u8", film("/more", 8));
  const [problem, ...others] = of("problem");
  assert.deepEqual([problem?.code, others], ["segments-unlisted", []]);
  assert.ok(problem?.message.includes(`--origin-map ${origin.url}/more/=FOLDER`));
  assert.ok(problem?.message.includes(`--origins ${origin.url} `));
  assert.equal(origin.log.requests("/film/rivulet.json").length, 1);
  const { unlistedBytes, originBytes, originDecodedBytes } = rivulet.stats;
  assert.deepEqual([unlistedBytes, originBytes, originDecodedBytes], Array(3).fill(12 * SEGMENT_BYTES));
});

test("a manifest that lacks the segments is named, and a token in their URLs is not", async (t) => {
  const { film, listBeside, viewer } = await openStream(t);
  const segments = film("/film");
  await listBeside("/film", segments);
  const { play, of } = viewer();
  await play(
    "/film/index.m3u8",
    segments.map((one) => ({ ...one, path: `${one.path}?auth=secret` })),
  );
  assert.match(
    of("problem")[0]?.message ?? "",
    /film\/rivulet\.json does not list \S+seg-4\.ts\?…\..*ignoreQuery/,
  );
});

test("adverts in a stream that the page's manifest lists start no search and no warning", async (t) => {
  const { film, listBeside, viewer, origin } = await openStream(t);
  const segments = film("/film");
  await listBeside("/film", segments);
  const { rivulet, play, of } = viewer({ manifest: "/film/rivulet.json" });
  await play("/session/index.m3u8", [...segments, ...film("/advert", 6)]);
  assert.deepEqual([of("problem"), origin.log.requests("/session/rivulet.json")], [[], []]);
  assert.equal(rivulet.stats.unlistedBytes, 6 * SEGMENT_BYTES);
});

test("a film is shared around a house advert that the page's manifest lists", async (t) => {
  const { film, listBeside, viewer, copies } = await openStream(t);
  const [advert, segments] = [film("/house", 2), film("/film", 12)];
  await listBeside("/house", advert);
  await listBeside("/film", segments);
  const played = [...advert.slice(0, 1), ...segments.slice(0, 8), ...advert.slice(1), ...segments.slice(8)];
  const [alice, bob] = [0, 1].map(() => viewer({ manifest: "/house/rivulet.json" }));
  await alice?.load("/film/index.m3u8", played);
  await bob?.follow("/film/index.m3u8", played);
  assert.deepEqual(copies(segments.slice(8)), [1, 1, 1, 1]);
  assert.deepEqual([alice?.of("problem"), bob?.of("problem")], [[], []]);
});

test("the search beside a playlist ends after three failures, but not while the origin is busy", async (t) => {
  const { film, viewer, origin } = await openStream(t);
  origin.faults.set("/busy/rivulet.json", { status: 503 });
  let skippedMs = 0;
  const { play } = viewer({}, { now: () => performance.now() + skippedMs });
  for (const folder of ["/missing", "/busy"])
    for (const segment of film(folder, 5)) {
      skippedMs += 3_600_000;
      await play(`${folder}/index.m3u8`, [segment]);
    }
  assert.equal(origin.log.requests("/missing/rivulet.json").length, 3);
  assert.ok(origin.log.requests("/busy/rivulet.json").length >= 5);
});

test("preloaded segments, which name no playlist, are not reported; a player that never names one is", async (t) => {
  const { film, listBeside, viewer } = await openStream(t);
  const segments = film("/film", 1);
  await listBeside("/film", segments);
  const [shaka, own] = [viewer(), viewer()];
  const preload = async ({ rivulet }: typeof own, count: number) => {
    await rivulet.ready;
    for (const { path, bytes } of film("/next", count)) await rivulet.keep(path, bytes);
  };
  await preload(shaka, 6);
  await shaka.load("/film/index.m3u8", segments);
  await preload(shaka, 6);
  await preload(own, 12);
  assert.deepEqual(shaka.of("problem"), []);
  assert.match(own.of("problem")[0]?.message ?? "", /playback\.playlist/);
});

test("without `streamDiscovery` nothing is searched, and the page's manifest is named", async (t) => {
  const { film, viewer, origin } = await openStream(t, {});
  const { play, of } = viewer({ manifest: "/rivulet.json", streamDiscovery: false });
  await play("/film/index.m3u8", film("/film"));
  assert.deepEqual(origin.log.requests("/film/rivulet.json"), []);
  assert.ok(of("problem")[0]?.message.includes(`${origin.url}/rivulet.json does not list`));
});

test("excluded segments are neither searched nor reported", async (t) => {
  const { film, viewer, origin } = await openStream(t);
  const { rivulet, of } = viewer({ exclude: ["*.ts"] });
  await rivulet.ready;
  const playback = { dueInMs: 9000, playlist: `${origin.url}/film/index.m3u8` };
  for (const { path, bytes } of film("/film")) {
    await bytesIn(await rivulet.fetch(path, { playback }));
    await rivulet.keep(path, bytes, { playback });
  }
  assert.deepEqual([of("problem"), origin.log.requests("/film/rivulet.json")], [[], []]);
});

test("a manifest request that failed is repeated for a later segment", async (t) => {
  const { film, listBeside, viewer, origin } = await openStream(t);
  const segments = film("/film", 2);
  await listBeside("/film", segments);
  origin.faults.set("/film/rivulet.json", { status: 503, times: 1 });
  let skippedMs = 0;
  const { rivulet, play } = viewer({}, { now: () => performance.now() + skippedMs });
  await play("/film/index.m3u8", segments.slice(0, 1));
  skippedMs = 2000;
  await play("/film/index.m3u8", segments.slice(1));
  assert.deepEqual(rivulet.stats.resources.map(({ path }) => path).at(-1), "seg-1.ts");
});

test("unlisted segments keep the bandwidth estimate current", async (t) => {
  const { viewer } = await openStream(t);
  const { rivulet } = viewer();
  await rivulet.ready;
  await rivulet.keep("/a.ts", bytesOf(100_000), { timing: { firstByteMs: 30, bodyMs: 100 } });
  assert.deepEqual(rivulet.line, { bytesPerSecond: 1_000_000, firstByteMs: 30, hasPeers: false });
  await rivulet.keep("/b.ts", bytesOf(100_000), { timing: { firstByteMs: 30, bodyMs: 10_000 } });
  assert.ok((rivulet.line?.bytesPerSecond ?? 0) < 11_000);
});
