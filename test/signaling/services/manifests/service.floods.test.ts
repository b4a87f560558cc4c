import assert from "node:assert/strict";
import { test } from "node:test";
import { fullTest } from "#test/support/full.ts";
import { cdn, multivariant, type Site, titleStage, vod } from "#test/support/signaling/title-stage.ts";
import { sampleOf } from "../../../support/signaling/figures.ts";

const titles =
  (segments: number): Site =>
  ({ pathname, search }) => {
    if (pathname.startsWith("/unknown")) return undefined;
    if (pathname.endsWith("master.m3u8"))
      return multivariant([`audio/i.m3u8${search}`, `video/i.m3u8${search}`]);
    return pathname.endsWith(".m3u8") ? vod(segments, (n) => `${n}.ts${search}`) : pathname;
  };

for (const path of ["unknown", "known"])
  test(`one address's flood of ${path} titles is refused without a fetch, and other addresses are served`, async (t) => {
    const origin = await cdn(t, titles(1));
    const { ask, failure, names, service } = await titleStage(t, [origin.url], { manifestFetchBurst: 5 });
    for (let n = 0; n < 5; n++) await ask(`/${path}/${n}/i.m3u8`, `/${path}/${n}/0.ts`);
    assert.equal(await failure(`/${path}/5/i.m3u8`, "/0.ts"), "429 too-many-fetches-from-address");
    assert.equal(origin.playlists().length, 5);
    assert.deepEqual(await names("/i.m3u8", "/0.ts", { address: "192.0.2.2" }), ["/0.ts"]);
    const segmentRequests = sampleOf(service, "rivulet_manifest_segment_requests_total");
    const failures = sampleOf(service, "rivulet_manifest_failures_total");
    assert.deepEqual([segmentRequests, failures], [7, path === "known" ? 1 : 6]);
  });

test("one address's flood of segments and viewer ids causes no more fetches than its burst, until it slows down", async (t) => {
  const origin = await cdn(t, titles(1000));
  const { ask, names, clock } = await titleStage(t, [origin.url], { manifestSegmentBurst: 50 });
  const responses = [];
  for (let n = 0; n < 100; n++) responses.push(await ask("/i.m3u8", `/${10 * n}.ts`, { viewer: `${n}` }));
  assert.deepEqual(
    [responses[0]?.status, responses[99]?.status, responses[99]?.headers["retry-after"]],
    [200, 429, "2"],
  );
  assert.equal(origin.downloads().length, 39);
  clock.pass(1000);
  assert.deepEqual(await names("/i.m3u8", "/93.ts"), ["/93.ts", "/94.ts", "/95.ts", "/96.ts"]);
});

test("a flood of titles from many addresses leaves the origin fetch queue to the viewers of known ones", async (t) => {
  const origin = await cdn(t, titles(8));
  const options = { manifestConcurrentFetches: 1, manifestMaxQueuedFetches: 8 };
  const { failure, names } = await titleStage(t, [origin.url], options);
  await names("/i.m3u8", "/0.ts");
  const flood = Array.from({ length: 20 }, (_, n) =>
    failure(`/unknown/${n}.m3u8`, "/0.ts", { address: `${n}` }),
  );
  assert.deepEqual(await names("/i.m3u8", "/7.ts"), ["/7.ts"]);
  assert.deepEqual(await Promise.all(flood), [
    ...Array(9).fill("404 resource-missing"),
    // An empty list.
    ...Array(11).fill("200 undefined"),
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
        const segment = `/${index % 2 ? "audio" : "video"}/${n}.ts?token=${viewer}`;
        return list(`/master.m3u8?token=${viewer}`, segment, { viewer });
      });
      for (const { segments } of await Promise.all(lists)) assert.ok(segments.length > 0);
      clock.pass(2000);
    }
    assert.equal(origin.downloads().length, 2 * 5);
    assert.equal(origin.playlists().length, 300);
  },
);

test("a viewer's playlist of 3 hours takes under 100 kB, so that the default cache holds hundreds", async (t) => {
  const origin = await cdn(t, titles(2700));
  const { list, service } = await titleStage(t, [origin.url]);
  await list(`/i.m3u8?token=${"7".repeat(200)}`, "/0.ts");
  assert.ok(service.load().cacheBytes < 100_000, `${service.load().cacheBytes}`);
});
