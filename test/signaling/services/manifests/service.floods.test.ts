import assert from "node:assert/strict";
import { test } from "node:test";
import { fullTest } from "#test/support/full.ts";
import { cdn, paths, type Site, titleStage, vod } from "#test/support/signaling/title-stage.ts";
import { sampleOf } from "../../../support/signaling/figures.ts";

const titles =
  (segments: number): Site =>
  ({ pathname, search }) => {
    if (pathname.startsWith("/unknown")) return undefined;
    return pathname.endsWith(".m3u8") ? vod(segments, (n) => `${n}.ts${search}`) : pathname;
  };

for (const path of ["unknown", "known"])
  test(`one address's flood of ${path} titles is refused without a fetch, and other addresses are served`, async (t) => {
    const origin = await cdn(t, titles(1));
    const { failure, names, service } = await titleStage(t, [origin.url], { manifestFetchBurst: 5 });
    const request = (n: number) =>
      failure([], { playlist: `/${path}/${n}/i.m3u8`, public: { url: `${origin.url}/${path}/${n}/0.ts` } });
    for (let n = 0; n < 5; n++) assert.equal(await request(n), "204");
    assert.equal(await request(5), "429 too-many-fetches-from-address");
    assert.equal(origin.playlists().length, 5);
    assert.deepEqual(await names(["/0.ts"], { address: "192.0.2.2" }), ["/0.ts"]);
    const segmentRequests = sampleOf(service, "rivulet_manifest_segment_requests_total");
    assert.deepEqual([segmentRequests, sampleOf(service, "rivulet_manifest_failures_total")], [7, 1]);
  });

test("one address's flood of segments and viewer ids causes no more fetches than its burst, until it slows down", async (t) => {
  const origin = await cdn(t, titles(1000));
  const { ask, names, clock } = await titleStage(t, [origin.url], { manifestSegmentBurst: 50 });
  const responses = [];
  for (let n = 0; n < 100; n++) responses.push(await ask(paths(10 * n, 10 * n + 4), { viewer: `${n}` }));
  assert.deepEqual(
    [responses[0]?.status, responses[99]?.status, responses[99]?.headers["retry-after"]],
    [200, 429, "2"],
  );
  assert.equal(origin.downloads().length, 40);
  clock.pass(1000);
  assert.deepEqual(await names(paths(93, 97)), ["/93.ts", "/94.ts", "/95.ts", "/96.ts"]);
});

test("a flood of titles from many addresses leaves the origin fetch queue to the viewers of known ones", async (t) => {
  const origin = await cdn(t, titles(8));
  const options = { manifestConcurrentFetches: 1, manifestMaxQueuedFetches: 8 };
  const { failure, names } = await titleStage(t, [origin.url], options);
  await names(["/0.ts"]);
  const flood = Array.from({ length: 20 }, (_, n) =>
    failure([`/unknown/${n}/0.ts`], { playlist: `/unknown/${n}.m3u8`, address: `${n}` }),
  );
  assert.deepEqual(await names(["/7.ts"]), ["/7.ts"]);
  assert.deepEqual(await Promise.all(flood), [
    ...Array(8).fill("404 resource-missing"),
    // An empty list.
    ...Array(12).fill("200"),
  ]);
});

fullTest(
  "100 viewers behind one address, each with a signed playlist of their own, are never refused",
  async (t) => {
    const origin = await cdn(t, titles(20));
    const { list, clock } = await titleStage(t, [origin.url]);
    for (let n = 0; n < 2; n++) {
      const lists = Array.from({ length: 200 }, (_, index) => {
        const viewer = `${index >> 1}`;
        const wanted = paths(n, n + 4, (at) => `/${index % 2 ? "audio" : "video"}/${at}.ts?token=${viewer}`);
        return list(wanted, { playlist: `/master.m3u8?token=${viewer}`, viewer });
      });
      for (const { segments } of await Promise.all(lists)) assert.ok(segments.length > 0);
      clock.pass(2000);
    }
    assert.equal(origin.downloads().length, 2 * 5);
    assert.equal(origin.playlists().length, 0);
  },
);

test("a viewer's playlist of 3 hours takes under 100 kB, so that the default cache holds hundreds", async (t) => {
  const origin = await cdn(t, titles(2700));
  const { ask, service } = await titleStage(t, [origin.url]);
  await ask([], { playlist: `/i.m3u8?token=${"7".repeat(200)}`, public: { url: `${origin.url}/0.ts` } });
  assert.deepEqual(origin.playlists(), ["/i.m3u8"]);
  assert.ok(service.load().cacheBytes < 100_000, `${service.load().cacheBytes}`);
});
