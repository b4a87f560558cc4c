import assert from "node:assert/strict";
import { test } from "node:test";
import { sampleOf } from "#test/support/signaling/figures.ts";
import { cdn, hashOf, titleStage } from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const FAULTY = "203.0.113.9";

const saved = (url: string, peerBytes: number) => ({
  loaded: [{ folder: `${url}/`, files: [], originBytes: 0, peerBytes }],
});

test("useless downloads pause hashing only for the addresses that have caused them", async (t) => {
  const origin = await cdn(t, ({ pathname }) => pathname.padEnd(1000));
  const { post } = await titleStage(t, [origin.url]);
  const askSecond = async (name: string, first: string, address: string) => {
    const loaded = [{ folder: `${origin.url}/`, files: [name], originBytes: 0, peerBytes: 0 }];
    await post([], { viewer: "first", address: first, loaded });
    return Object.keys(await post([`/${name}`], { viewer: name, address })).length;
  };
  for (let n = 0; n < 40; n++) await askSecond(`${n}.ts`, FAULTY, `faulty ${n % 4}`);
  assert.deepEqual([origin.downloads().length, await askSecond("40.ts", "a", "b")], [4 * 2, 1]);
});

test("a segment that changes with each request is unstable only for the addresses that have named it", async (t) => {
  let version = 0;
  const origin = await cdn(t, ({ pathname }) => `${pathname} ${pathname === "/0.ts" ? version++ : ""}`);
  const { post, clock } = await titleStage(t, [origin.url]);
  const results = [];
  for (let n = 0; n < 16; n++) {
    results.push(await post(["/0.ts"], { address: `faulty ${n % 4}`, ...saved(origin.url, 1e6) }));
    clock.pass(500);
  }
  assert.deepEqual(
    [results.at(-1), Object.keys(await post(["/1.ts"]))],
    ["502 resource-unstable", ["/1.ts"]],
  );
});

for (const live of [false, true])
  test(`without a playlist, what any addresses found in a growing ${live ? "live" : "VOD"} segment is given to no other`, async (t) => {
    let bytes = "half";
    const origin = await cdn(t, ({ pathname }) => (pathname === "/0.ts" ? bytes : 404));
    const { post, clock } = await titleStage(t, [origin.url]);
    for (const address of ["a", "b", "c"])
      await post(["/0.ts"], { address, live, ...saved(origin.url, 1e6) });
    bytes = "whole";
    assert.deepEqual(await post(["/0.ts"], { address: "d", live }), { "/0.ts": hashOf("whole") });
    clock.pass(10_000);
    await post(["/0.ts"], { address: "e", live });
    const before = origin.downloads().length + origin.requests.filter(({ status }) => status === 304).length;
    await post(["/0.ts"], { address: "f", live });
    assert.equal(origin.requests.filter(({ url }) => url === "/0.ts").length, before, "it has settled");
  });

test("long queries count by their size, and the status page says that an address was refused", async (t) => {
  const origin = await cdn(t, () => 404);
  const { post, service } = await titleStage(t, [origin.url], { manifestSegmentBurst: 100 });
  assert.equal(await post([`/0.ts?${"a=1&".repeat(200)}`], { address: "b" }), "400 query-malformed");
  const long = Array.from({ length: 8 }, (_, n) => `/${n}.ts?${"a=1&".repeat(120)}`);
  const results = [];
  for (let n = 0; n < 4; n++) results.push(await post(long));
  assert.deepEqual(
    [results, await post(long, { address: "b" })],
    [[{}, {}, {}, "429 too-many-fetches-from-address"], {}],
  );
  assert.match(
    service.status().service.problems[0]?.message ?? "",
    /an address is refused.*--manifest-segment-rate/,
  );
});

test("a full queue and a slow origin are reported, and counted as failures of segment lists alone", async (t) => {
  const origin = await cdn(t, () => new Promise(() => {}));
  const options = { manifestConcurrentFetches: 1, manifestMaxQueuedFetches: 0 };
  const { post, service, clock } = await titleStage(t, [origin.url], options);
  const slow = post(["/0.ts"], saved(origin.url, 1e6));
  await waitFor(() => service.load().fetchesRunning === 1);
  assert.deepEqual(await post(["/1.ts"]), {});
  clock.pass(2000);
  assert.deepEqual(await slow, {});
  assert.match(
    service
      .status()
      .service.problems.map(({ message }) => message)
      .join(),
    /queue is full.*not ready in time/,
  );
  const counts = ["failures", "segment_requests", "requests"].map((name) =>
    sampleOf(service, `rivulet_manifest_${name}_total`),
  );
  assert.deepEqual(counts, [2, 2, 0]);
});

test("savings that no viewer can have had are not counted", async (t) => {
  const origin = await cdn(t, () => 404);
  const { post, service } = await titleStage(t, [origin.url]);
  await post([], saved(origin.url, 2 ** 40));
  assert.equal(service.status().service.savedBytes, 0);
  for (let n = 0; n < 100; n++) await post([], saved(origin.url, 4e9));
  assert.equal(service.status().service.savedBytes, 46 * 4e9);
});
