import assert from "node:assert/strict";
import { test } from "node:test";
import { isSigned, mediaPlaylist } from "#test/support/signaling/manifest-stage.ts";
import {
  cdn,
  hashOf,
  paths,
  type Site,
  storeFolder,
  titleStage,
} from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

/** Each segment is its own path. */
const simple: Site = ({ pathname }) => pathname;

test("a long video costs the origin what is watched and the read-ahead, once, also across a restart", async (t) => {
  const origin = await cdn(t, simple);
  const manifestStore = storeFolder(t);
  const parts = [
    ["720p", 0],
    ["1080p", 2555],
  ] as const;
  const of = (rendition: string, from: number, count: number) =>
    paths(from, from + count, (n) => `/${rendition}/${n}.ts`);
  for (const _run of [1, 2]) {
    const { hashes, service, clock } = await titleStage(t, [origin.url], { manifestStore });
    for (const [rendition, first] of parts)
      for (let n = first; n < first + 5; n++) {
        for (const viewer of ["a", "b"])
          assert.deepEqual(
            (await hashes(of(rendition, n, 6), { viewer })).slice(0, 4),
            of(rendition, n, 4).map(hashOf),
          );
        clock.pass(4000);
      }
    await service.stop();
    assert.deepEqual(
      origin.downloads(),
      parts.flatMap(([rendition, first]) => of(rendition, first, 8)).sort(),
    );
    assert.deepEqual(origin.playlists(), []);
  }
});

test("a list is signed, readable by any page and never cached, and has all wanted segments that are hashed", async (t) => {
  const origin = await cdn(t, simple);
  const { ask, get, names } = await titleStage(t, [origin.url]);
  const response = await ask(paths(0, 4));
  const key = JSON.parse(Buffer.from((await get("/manifest-key", {})).body).toString()).x;
  assert.ok(isSigned(response, key));
  assert.equal(response.headers["access-control-allow-origin"], "*");
  assert.equal(response.headers["cache-control"], "no-store");
  await names(paths(4, 8));
  const withCmcd = paths(2, 10, (n) => `/${n}.ts?CMCD=br%3D1`);
  assert.deepEqual(await names(withCmcd, { playlist: "/index.m3u8?CMCD=sid#t=9" }), paths(2, 8));
});

test("segments that no player waits for yet are hashed from savings", async (t) => {
  const origin = await cdn(t, simple);
  const { names } = await titleStage(t, [origin.url]);
  assert.deepEqual(await names(paths(4, 10), { waiting: false }), paths(4, 8));
  assert.deepEqual(await names(paths(5, 11), { waiting: false }), paths(5, 9));
  assert.deepEqual(origin.downloads(), paths(4, 9));
});

for (const slow of ["/index.m3u8", "/0.ts"])
  test(`while ${slow} is on its way the list is empty, and later requests get the result`, async (t) => {
    let release: (() => void) | undefined;
    const origin = await cdn(t, async ({ pathname }) => {
      if (pathname === slow && !release) await new Promise<void>((resolve) => (release = resolve));
      return pathname === "/index.m3u8" ? mediaPlaylist(["0.ts"]) : pathname;
    });
    const { names, clock, service } = await titleStage(t, [origin.url]);
    // Only a live stream's playlist is read.
    const request = () => names([{ url: "/0.ts", sequence: 0 }], { live: slow === "/index.m3u8" });
    const first = request();
    await waitFor(() => release !== undefined);
    clock.pass(2000);
    assert.deepEqual(await first, []);
    // Meanwhile a live segment is hashed without its playlist.
    if (slow !== "/0.ts")
      await waitFor(() => origin.downloads().length === 1 && service.load().fetchesRunning === 1);
    release?.();
    assert.deepEqual(await request(), ["/0.ts"]);
    assert.deepEqual(origin.downloads(), ["/0.ts"]);
  });

test("a slow segment of the read-ahead does not hold back the requested one", async (t) => {
  const origin = await cdn(t, (url) => (url.pathname === "/1.ts" ? new Promise(() => {}) : simple(url)));
  const { names, clock, service } = await titleStage(t, [origin.url]);
  const listed = names(paths(0, 4));
  await waitFor(
    () => origin.downloads().length === 3 && service.load().fetchesRunning === 1 && clock.timers === 2,
  );
  clock.pass(100);
  assert.deepEqual(await listed, ["/0.ts", "/2.ts", "/3.ts"]);
});

test("segments on several allowed hosts are listed, and one on another host gets an error with the fix", async (t) => {
  const [origin, second] = [await cdn(t, simple), await cdn(t, simple)];
  const { names, ask } = await titleStage(t, [origin.url, second.url]);
  const wanted = ["/0.ts", `${second.url}/1.ts`, "http://other.example/2.ts", "/3.ts"];
  assert.deepEqual(await names(wanted), ["/0.ts", `${second.url}/1.ts`, "/3.ts"]);
  const { status, body } = await ask(wanted.slice(2));
  assert.equal(status, 403);
  assert.match(Buffer.from(body).toString(), /resource-origin-not-allowed.*other\.example.*--origins/);
});

const SIZE = 2000;
const FILE = paths(0, 21, (n) => `\0${n}`.padEnd(SIZE, ".")).join("");
const rangeAt = (n: number) => ({ url: "/film.mp4", range: { offset: n * SIZE, sizeBytes: SIZE } });

test("of a byte-range segment only that range is fetched and hashed", async (t) => {
  const origin = await cdn(t, () => FILE);
  const { list } = await titleStage(t, [origin.url]);
  const { segments } = await list([0, 5, 6, 7].map(rangeAt));
  assert.deepEqual(
    segments.map(({ offset, sizeBytes, hashes }) => [offset, sizeBytes, Buffer.from(hashes).toString("hex")]),
    [0, 5, 6, 7].map((n) => [n * SIZE, SIZE, hashOf(FILE.slice(n * SIZE, (n + 1) * SIZE))]),
  );
  assert.deepEqual((await list([rangeAt(0)])).segments, segments.slice(0, 1));
  assert.deepEqual(
    origin.requests.map(({ status }) => status),
    Array(4).fill(206),
  );
});

test("an origin that ignores Range is requested once for an address, not for each segment", async (t) => {
  const origin = await cdn(t, () => FILE, { ignoresRange: true });
  const { failure, clock } = await titleStage(t, [origin.url]);
  for (let n = 1; n < 20; n++) {
    assert.equal(await failure([rangeAt(n), rangeAt(n + 1)], { viewer: `${n}` }), "502 range-unsupported");
    clock.pass(4000);
  }
  assert.deepEqual(origin.downloads(), ["/film.mp4"]);
});

test("a live segment is listed with its playlist's sequence number", async (t) => {
  const live = mediaPlaylist(["s700.ts"], { sequence: 700 });
  const origin = await cdn(t, ({ pathname }) => (pathname === "/index.m3u8" ? live : "x"));
  const { list } = await titleStage(t, [origin.url]);
  const { segments } = await list([{ url: "/s700.ts", sequence: 3 }], { live: true });
  assert.deepEqual(
    segments.map(({ sequence }) => sequence),
    [700],
  );
});

test("each mistake in a request gets an error of its own, and the origin is not requested again for it", async (t) => {
  const origin = await cdn(t, () => undefined);
  const { failure, ask } = await titleStage(t, [origin.url]);
  for (let time = 0; time < 3; time++) {
    assert.equal(await failure(["/0.ts"]), "404 resource-missing");
    assert.equal(await failure(["http://other.example/0.ts"]), "403 resource-origin-not-allowed");
    assert.equal(await failure([`/${"x".repeat(9000)}`]), "400 query-malformed");
    assert.equal(await failure(paths(0, 9)), "400 query-malformed");
    for (const range of [
      { offset: 9, sizeBytes: -8 },
      { offset: 0, sizeBytes: 0 },
    ])
      assert.equal(await failure([{ url: "/0.ts", range }]), "400 query-malformed");
    for (const viewer of ["", "v".repeat(129)])
      assert.equal(await failure(["/0.ts"], { viewer }), "400 query-malformed");
  }
  assert.deepEqual(
    origin.requests.map(({ url }) => url),
    ["/0.ts"],
  );
  assert.doesNotMatch(Buffer.from((await ask(["/0.ts?auth=secret"])).body).toString(), /secret/);
});
