import assert from "node:assert/strict";
import { test } from "node:test";
import { isSigned, mediaPlaylist } from "#test/support/signaling/manifest-stage.ts";
import {
  cdn,
  hashOf,
  multivariant,
  type Site,
  storeFolder,
  titleStage,
  vod,
} from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const range = (from: number, to: number, nameOf = (n: number) => `/${n}.ts`) =>
  Array.from({ length: to - from }, (_, n) => nameOf(from + n));
/** 100 segments, each of which is its own path. */
const simple: Site = ({ pathname }) => (pathname === "/index.m3u8" ? vod(100) : pathname);

test("a video of 3 hours in 6 renditions costs the origin what is watched and the read-ahead, once, also across a restart", async (t) => {
  const renditions = ["240p", "360p", "480p", "720p", "1080p", "2160p"];
  const origin = await cdn(t, ({ pathname }) => {
    if (pathname === "/master.m3u8") return multivariant(renditions.map((name) => `${name}/index.m3u8`));
    return pathname.endsWith(".m3u8") ? vod(2700, undefined, '#EXT-X-MAP:URI="init.mp4"\n') : pathname;
  });
  const manifestStore = storeFolder(t);
  const watched = [...range(0, 5, (n) => `/720p/${n}.ts`), ...range(2555, 2560, (n) => `/1080p/${n}.ts`)];
  const expected = [
    ...["/720p/init.mp4", ...range(0, 8, (n) => `/720p/${n}.ts`)],
    ...["/1080p/init.mp4", ...range(2555, 2563, (n) => `/1080p/${n}.ts`)],
  ];
  for (const run of [1, 2]) {
    const { list, service, clock } = await titleStage(t, [origin.url], { manifestStore });
    for (const segment of watched) {
      await list("/master.m3u8", segment, { viewer: "b" });
      const { segments, isLive } = await list("/master.m3u8", segment);
      assert.deepEqual([isLive, segments[1]?.url], [false, origin.url + segment]);
      assert.equal(Buffer.from(segments[1]?.hashes ?? []).toString("hex"), hashOf(segment));
      clock.pass(4000);
    }
    await service.stop();
    assert.deepEqual(origin.downloads(), expected.sort());
    const playlists = ["/1080p/index.m3u8", "/720p/index.m3u8", "/master.m3u8"];
    assert.deepEqual(
      origin.playlists(),
      playlists.flatMap((path) => Array(run).fill(path)),
    );
  }
});

test("a list is signed, readable by any page and never cached, and has up to 16 hashed segments from the playhead on", async (t) => {
  const origin = await cdn(t, simple);
  const { ask, get, names } = await titleStage(t, [origin.url]);
  const response = await ask("/index.m3u8", "/0.ts");
  const key = JSON.parse(Buffer.from((await get("/manifest-key", {})).body).toString()).x;
  assert.ok(isSigned(response, key));
  assert.equal(response.headers["access-control-allow-origin"], "*");
  assert.equal(response.headers["cache-control"], "no-store");
  for (let n = 4; n < 24; n += 4) await names("/index.m3u8", `/${n}.ts`);
  assert.deepEqual(await names("/index.m3u8?CMCD=sid#t=9", "/2.ts?CMCD=br%3D1"), range(2, 18));
  assert.deepEqual(await names("/index.m3u8", "/98.ts"), range(98, 100));
  assert.deepEqual(origin.playlists(), ["/index.m3u8"]);
});

test("with next=1 the segment that the viewer is loading is not fetched", async (t) => {
  const origin = await cdn(t, simple);
  const { names } = await titleStage(t, [origin.url]);
  assert.deepEqual(await names("/index.m3u8", "/5.ts", { next: "1" }), range(6, 9));
  assert.deepEqual(await names("/index.m3u8", "/6.ts", { next: "1" }), range(6, 10));
  assert.deepEqual(origin.downloads(), range(6, 10));
});

for (const slow of ["/index.m3u8", "/0.ts"])
  test(`while ${slow} is on its way the list is empty, and later requests get the result`, async (t) => {
    let release: (() => void) | undefined;
    const origin = await cdn(t, async ({ pathname }) => {
      if (pathname === slow) await new Promise<void>((resolve) => (release = resolve));
      return pathname === "/index.m3u8" ? vod(1) : pathname;
    });
    const { names, clock } = await titleStage(t, [origin.url]);
    const first = names("/index.m3u8", "/0.ts");
    await waitFor(() => release !== undefined);
    clock.pass(2000);
    assert.deepEqual(await first, []);
    release?.();
    assert.deepEqual(await names("/index.m3u8", "/0.ts"), ["/0.ts"]);
    assert.equal(origin.requests.length, 2);
  });

test("a slow segment of the read-ahead does not hold back the requested one", async (t) => {
  const origin = await cdn(t, (url) => (url.pathname === "/1.ts" ? new Promise(() => {}) : simple(url)));
  const { names, clock, service } = await titleStage(t, [origin.url]);
  const listed = names("/index.m3u8", "/0.ts");
  await waitFor(
    () => origin.downloads().length === 3 && service.load().fetchesRunning === 1 && clock.timers === 2,
  );
  clock.pass(100);
  assert.deepEqual(await listed, ["/0.ts", "/2.ts", "/3.ts"]);
});

test("segments on several allowed hosts are listed, and one on another host gets an error with the fix", async (t) => {
  const second = await cdn(t, simple);
  const uris = ["0.ts", `${second.url}/1.ts`, "http://other.example/2.ts", "3.ts"];
  const origin = await cdn(t, ({ pathname }) =>
    pathname === "/index.m3u8" ? vod(4, (n) => `${uris[n]}`) : "x",
  );
  const { names, ask } = await titleStage(t, [origin.url, second.url]);
  assert.deepEqual(await names("/index.m3u8", "/0.ts"), ["/0.ts", `${second.url}/1.ts`, "/3.ts"]);
  const { status, body } = await ask("/index.m3u8", "http://other.example/2.ts");
  assert.equal(status, 403);
  assert.match(Buffer.from(body).toString(), /resource-origin-not-allowed.*other\.example.*--origins/);
});

test("any of 40 renditions is found, without reading the others", async (t) => {
  const origin = await cdn(t, ({ pathname }) => {
    if (pathname === "/master.m3u8") return multivariant(range(0, 40, (n) => `stream_${n}.m3u8`));
    return pathname.endsWith(".m3u8") ? vod(50, (n) => pathname.replace(".m3u8", `_${n}.ts`)) : pathname;
  });
  const { names } = await titleStage(t, [origin.url]);
  assert.equal((await names("/master.m3u8", "/stream_39_3.ts"))[0], "/stream_39_3.ts");
  assert.deepEqual(origin.playlists(), ["/master.m3u8", "/stream_39.m3u8"]);
});

test("a rendition whose URL is unlike its segments' is found too, past one that cannot be read", async (t) => {
  const playlists: Record<string, string> = {
    "/master.m3u8": multivariant(["a.m3u8", "gone.m3u8", "b.m3u8"]),
    "/a.m3u8": vod(1, () => "x.ts"),
    "/b.m3u8": vod(1, () => "y.ts"),
  };
  const origin = await cdn(t, ({ pathname }) => (pathname.endsWith(".ts") ? pathname : playlists[pathname]));
  const { names } = await titleStage(t, [origin.url]);
  assert.deepEqual(await names("/master.m3u8", "/y.ts"), ["/y.ts"]);
  assert.deepEqual(await names("/master.m3u8", "/x.ts"), ["/x.ts"]);
  assert.equal(origin.playlists().length, 4);
});

const FILE = range(0, 21, (n) => String(n).padEnd(100, ".")).join("");
const inRanges: Site = ({ pathname }) =>
  pathname === "/film.mp4"
    ? FILE
    : vod(
        20,
        (n) => `#EXT-X-BYTERANGE:100@${100 * (n + 1)}\nfilm.mp4`,
        '#EXT-X-MAP:URI="film.mp4",BYTERANGE="100@0"\n',
      );

test("of a byte-range segment only that range is fetched and hashed", async (t) => {
  const origin = await cdn(t, inRanges);
  const { list, failure } = await titleStage(t, [origin.url]);
  const { segments } = await list("/index.m3u8", "/film.mp4", { range: "500-599" });
  assert.deepEqual(
    segments.map(({ offset, sizeBytes, hashes }) => [offset, sizeBytes, Buffer.from(hashes).toString("hex")]),
    [0, 500, 600, 700, 800].map((offset) => [offset, 100, hashOf(FILE.slice(offset, offset + 100))]),
  );
  assert.deepEqual(
    origin.requests.slice(1).map(({ status }) => status),
    Array(5).fill(206),
  );
  assert.deepEqual(
    (await list("/index.m3u8", "/film.mp4", { range: "0-99" })).segments,
    segments.slice(0, 1),
  );
  assert.equal(await failure("/index.m3u8", "/film.mp4", { range: "550-599" }), "404 segment-unknown");
});

test("an origin that ignores Range is requested once, not for each segment", async (t) => {
  const origin = await cdn(t, inRanges, { ignoresRange: true });
  const { failure, clock } = await titleStage(t, [origin.url]);
  for (let n = 1; n < 20; n++) {
    assert.equal(
      await failure("/index.m3u8", "/film.mp4", { range: `${n}00-${n}99` }),
      "502 range-unsupported",
    );
    clock.pass(4000);
  }
  assert.deepEqual(origin.downloads(), ["/film.mp4"]);
});

test("a live playlist's list says so", async (t) => {
  const origin = await cdn(t, ({ pathname }) => (pathname === "/live.m3u8" ? mediaPlaylist(["0.ts"]) : "x"));
  const { list } = await titleStage(t, [origin.url]);
  assert.equal((await list("/live.m3u8", "/0.ts")).isLive, true);
});

test("each mistake in a request gets an error of its own, and the playlists are not read again for it", async (t) => {
  const origin = await cdn(t, ({ pathname }) => {
    if (pathname === "/master.m3u8") return multivariant(["a.m3u8", "b.m3u8"]);
    if (pathname === "/page.m3u8") return "<html>";
    return /^\/[ab]\.m3u8$/.test(pathname) ? vod(2) : undefined;
  });
  const { failure, ask, get } = await titleStage(t, [origin.url]);
  for (let time = 0; time < 3; time++) {
    assert.equal(await failure("/master.m3u8", `/secret-${time}.ts`), "404 segment-unknown");
    assert.equal(await failure("/master.m3u8", "/0.ts"), "404 resource-missing");
    assert.equal(await failure("/none.m3u8", "/0.ts"), "404 resource-missing");
    assert.equal(await failure("/page.m3u8", "/0.ts"), "502 playlist-malformed");
    assert.equal(await failure("http://other.example/a.m3u8", "/0.ts"), "403 resource-origin-not-allowed");
    assert.equal(await failure("/master.m3u8", `/${"x".repeat(9000)}`), "400 url-malformed");
    for (const bad of [{ range: "9-1" }, { range: "0-" }, { viewer: "" }, { viewer: "v".repeat(129) }])
      assert.equal(await failure("/master.m3u8", "/0.ts", bad), "400 query-malformed");
    assert.equal((await get("/segments", { viewer: "a" })).status, 400);
  }
  assert.deepEqual(origin.requests.map(({ url }) => url).sort(), [
    "/0.ts",
    "/a.m3u8",
    "/b.m3u8",
    "/master.m3u8",
    "/none.m3u8",
    "/page.m3u8",
  ]);
  const message = Buffer.from((await ask("/master.m3u8", "/0.ts?auth=secret")).body).toString();
  assert.match(message, /--manifest-ignore-query.*auth/);
  assert.doesNotMatch(message, /secret/);
});
