import assert from "node:assert/strict";
import { test } from "node:test";
import { parseManifest } from "#sdk/content/manifest.ts";
import { mediaPlaylist, pathsOf, serve } from "#test/support/signaling/manifest-stage.ts";
import { httpUrl, keptLog, runningServer } from "#test/support/signaling/running-server.ts";
import { cdn, hashOf, titleStage, vod } from "#test/support/signaling/title-stage.ts";
import { sampleOf } from "../../../support/signaling/figures.ts";

const byPath = ({ pathname }: URL) => pathname.padEnd(1000);
const names = (from: number, to: number, query = "") =>
  Array.from({ length: to - from }, (_, n) => `/${from + n}.ts${query}`);
const saved = (url: string, peerBytes: number) => ({
  loaded: [{ folder: `${url}/`, files: [], originBytes: 0, peerBytes }],
});

test("a segment is downloaded when a second viewer waits for it and has a peer, and no playlist is read", async (t) => {
  const origin = await cdn(t, byPath);
  const { post } = await titleStage(t, [origin.url]);
  for (const _again of [1, 2]) assert.deepEqual(await post(names(0, 6)), {});
  assert.deepEqual(await post(names(0, 6), { viewer: "b", connected: false }), {});
  assert.deepEqual(await post(names(0, 6), { viewer: "b", waiting: false }), {});
  assert.deepEqual(origin.requests, []);
  assert.deepEqual(await post(names(0, 6), { viewer: "b" }), { "/0.ts": hashOf("/0.ts".padEnd(1000)) });
  assert.deepEqual(origin.requests, [{ url: "/0.ts", status: 200 }]);
});

test("reading ahead is paid from savings", async (t) => {
  const origin = await cdn(t, byPath);
  const { post, postSecond, service } = await titleStage(t, [origin.url]);
  await postSecond(names(0, 6));
  assert.deepEqual(Object.keys(await post(names(1, 7), saved(origin.url, 9000))), names(1, 5));
  assert.deepEqual(service.status().service, { fetchedBytes: 5000, savedBytes: 9000, problems: [] });
  assert.deepEqual(
    [
      sampleOf(service, "rivulet_manifest_origin_bytes_total"),
      sampleOf(service, "rivulet_manifest_saved_bytes_total"),
    ],
    [5000, 9000],
  );
});

test("hashing pauses for a title that saves nothing, says so once, and resumes as viewers play on", async (t) => {
  const origin = await cdn(t, byPath);
  const { postSecond, warnings } = await titleStage(t, [origin.url]);
  for (let n = 0; n < 20; n++) await postSecond(names(n, n + 1), { viewer: `${n}` });
  assert.equal(origin.downloads().length, 5);
  assert.equal(warnings.filter((line) => /paused.*--origin-map/.test(line)).length, 1);
  const loaded = [{ folder: `${origin.url}/`, files: [], originBytes: 200_000, peerBytes: 0 }];
  assert.deepEqual(Object.keys(await postSecond(names(20, 21), { loaded })), ["/20.ts"]);
});

test("claimed savings cost no more than the byte budgets of an address and of all", async (t) => {
  const origin = await cdn(t, byPath);
  const budgets = { manifestAddressBytesPerHour: 3000, manifestBytesPerHour: 5000 };
  const { post, clock } = await titleStage(t, [origin.url], budgets);
  const lie = (n: number, address: string) => post(names(n, n + 1), { address, ...saved(origin.url, 1e9) });
  for (const n of [0, 1, 2]) await lie(n, "a");
  assert.equal(await lie(3, "a"), "429 too-many-bytes-from-address");
  for (const n of [3, 4]) await lie(n, "b");
  assert.equal(await lie(5, "c"), "503 too-many-bytes");
  clock.pass(500);
  assert.deepEqual(Object.keys(await lie(0, "a")), ["/0.ts"], "what is hashed is still confirmed");
  assert.equal(origin.downloads().length, 5);
  clock.pass(3_600_000);
  assert.deepEqual(Object.keys(await lie(5, "a")), ["/5.ts"]);
  for (const n of [6, 7]) assert.deepEqual(Object.keys(await lie(n, "a")), [`/${n}.ts`]);
  assert.equal(await lie(8, "a"), "429 too-many-bytes-from-address", "the second hour has the same budget");
});

test("a viewer whose own segment differs gets the hash that shows it, and no other", async (t) => {
  const origin = await cdn(t, byPath);
  const { postSecond, warnings } = await titleStage(t, [origin.url]);
  const check = { url: `${origin.url}/0.ts`, root: "other" };
  assert.deepEqual(Object.keys(await postSecond(names(1, 4), { check })), ["/0.ts"]);
  assert.deepEqual(origin.downloads(), ["/0.ts"]);
  assert.match(warnings.at(-1) ?? "", /other bytes.*--manifest-exclude/);
});

for (const [name, value, code] of [
  ["cache-control", "private, max-age=60", "403 resource-private"],
  ["vary", "Accept-Encoding, Cookie", "403 resource-private"],
  ["vary", "*", "403 resource-private"],
  ["content-type", "text/html", "502 resource-not-media"],
] as const)
  test(`a segment with ${name}: ${value} is not listed`, async (t) => {
    const url = await serve(t, (_request, response) =>
      response.writeHead(200, { [name]: value }).end("bytes"),
    );
    assert.equal(await (await titleStage(t, [url])).postSecond(["/0.ts"]), code);
    const allowing = await titleStage(t, [url], { manifestSharePrivate: [`${url}/`] });
    const expected = code.endsWith("private") ? { "/0.ts": hashOf("bytes") } : code;
    assert.deepEqual(await allowing.postSecond(["/0.ts"]), expected);
  });

test("a page in place of a segment is refused, whatever its type", async (t) => {
  const url = await serve(t, (_request, response) =>
    response.writeHead(200, { "content-type": "video/mp2t" }).end("\n<!DOCTYPE html>Sign in"),
  );
  assert.equal(await (await titleStage(t, [url])).postSecond(["/0.ts"]), "502 resource-not-media");
});

test("hotlink protection sees the viewer's site, and another site's page gets nothing of what is hashed", async (t) => {
  const url = await serve(t, ({ headers }, response) =>
    response.writeHead(headers.referer === "https://www.example/" ? 200 : 403).end("bytes"),
  );
  const { postSecond } = await titleStage(t, [url]);
  assert.deepEqual(await postSecond(["/0.ts"], { page: "https://www.example" }), {
    "/0.ts": hashOf("bytes"),
  });
  assert.equal(await postSecond(["/0.ts"], { page: "https://thief.example" }), "502 origin-failed");
});

test("a cookie that a playlist sets admits the viewers of that playlist, and no others", async (t) => {
  const url = await serve(t, ({ url, headers }, response) => {
    if (url === "/index.m3u8?key=1") response.setHeader("set-cookie", "session=7; HttpOnly").end(vod(1));
    else response.writeHead(headers.cookie === "session=7" ? 200 : 403).end("bytes");
  });
  const { postSecond } = await titleStage(t, [url]);
  assert.deepEqual(await postSecond(["/0.ts"], { playlist: "/index.m3u8?key=1" }), {
    "/0.ts": hashOf("bytes"),
  });
  assert.equal(await postSecond(["/0.ts"], { playlist: "/index.m3u8?key=2" }), "502 origin-failed");
});

test("an excluded title or prefix is never requested, on any route", async (t) => {
  const origin = await cdn(t, byPath);
  const manifestExclude = [`${origin.url}/private/`, `${origin.url}/film.m3u8`];
  const { postSecond, get } = await titleStage(t, [origin.url], { manifestExclude });
  assert.equal(await postSecond(["/private/0.ts?token=1"]), "403 resource-excluded");
  assert.equal(await postSecond(["/0.ts"], { playlist: "/film.m3u8?token=1" }), "403 resource-excluded");
  assert.equal((await get("/manifest", { url: `${origin.url}/private/0.ts` })).status, 403);
  assert.deepEqual(origin.requests, []);
});

test("/manifest lists a live stream and not its advert, wherever that stands", async (t) => {
  const adverts = await cdn(t, byPath);
  const origin = await cdn(t, (url) => {
    if (!url.pathname.endsWith("m3u8")) return byPath(url);
    const uris = ["0.ts", "1.ts", "2.ts"];
    uris.splice(Number(url.search.slice(1)), 0, `${adverts.url}/ad.ts`);
    return mediaPlaylist(uris);
  });
  for (const at of [0, 1, 3]) {
    const { get } = await titleStage(t, [origin.url, adverts.url]);
    const { body } = await get("/manifest", { url: `${origin.url}/index.m3u8?${at}` });
    const manifest = parseManifest(Buffer.from(body).toString());
    assert.deepEqual([manifest.base, pathsOf(manifest)], [`${origin.url}/`, ["0.ts", "1.ts", "2.ts"]]);
  }
});

test("a viewer with a signature adds under 5 kB to the caches", async (t) => {
  const origin = await cdn(t, byPath);
  const { post, service } = await titleStage(t, [origin.url]);
  const watch = (viewer: string) =>
    post(names(0, 6, `?token=${viewer}`), { viewer, ...saved(origin.url, 1e6) });
  await watch("ann");
  const before = service.load().cacheBytes;
  assert.equal(Object.keys(await watch("bob")).length, 4);
  assert.ok(service.load().cacheBytes - before < 5000, `${service.load().cacheBytes - before} bytes`);
});

test("a malformed body gets one error, and a cause is logged once and shown on the status page", async (t) => {
  const origin = await cdn(t, byPath);
  const { logger, lines } = keptLog();
  const server = await runningServer(t, { origins: [origin.url], metricsToken: "secret" }, { logger });
  const post = (body: string) =>
    fetch(httpUrl(server, `/segments?playlist=${origin.url}/i.m3u8`), { method: "POST", body });
  const query = (more: object) =>
    JSON.stringify({ viewer: "a", waiting: true, wanted: [], loaded: [], ...more });
  const malformed = [
    { viewer: 1 },
    { wanted: [null] },
    { wanted: [{ url: "file:///a" }] },
    { check: {} },
    { loaded: [{}] },
  ];
  for (const body of ["", "null", "{", ...malformed.map(query)])
    assert.equal((await (await post(body)).json()).code, "query-malformed", body);
  for (const n of [1, 2])
    await post(query({ wanted: [{ url: `https://adverts.example/${n}.ts?token=secret` }] }));
  const response = await fetch(httpUrl(server, "/status.json"), {
    headers: { authorization: "Bearer secret" },
  });
  const [{ message, count }, ...others] = (await response.json()).service.problems;
  assert.match(message, /adverts\.example.*--origins/);
  assert.deepEqual([count, others, lines.filter((line) => line.includes(message)).length], [2, [], 1]);
  assert.doesNotMatch(message, /secret/);
});

test("a viewer who has used up their rate limit gets no hash in place of the origin's refusal", async (t) => {
  let isRevoked = false;
  const origin = await cdn(t, (url) => (isRevoked ? 403 : byPath(url)));
  const { post, clock } = await titleStage(t, [origin.url], {
    manifestSegmentBurst: 4,
    manifestSegmentRate: 1,
  });
  await post(["/0.ts?token=1"], saved(origin.url, 1e6));
  isRevoked = true;
  clock.pass(60_000);
  for (let n = 0; n < 3; n++) await post([]);
  assert.equal(await post(["/0.ts?token=1"]), "429 too-many-fetches-from-address");
});

test("the cookie of a playlist URL that has expired admits no newcomer", async (t) => {
  let isExpired = false;
  const url = await serve(t, ({ url, headers }, response) => {
    if (url === "/index.m3u8" && !isExpired) response.setHeader("set-cookie", "session=7").end(vod(2));
    else response.writeHead(headers.cookie === "session=7" ? 200 : 403).end("bytes");
  });
  const { postSecond, clock } = await titleStage(t, [url]);
  await postSecond(["/0.ts"]);
  isExpired = true;
  clock.pass(60_000);
  assert.equal(await postSecond(["/1.ts"], { viewer: "new", address: "192.0.2.9" }), "502 origin-failed");
  assert.deepEqual(await postSecond(["/1.ts"]), { "/1.ts": hashOf("bytes") });
});

test("a live manifest lists nothing for a viewer whose segments are gone", async (t) => {
  const origin = await cdn(t, (url) => {
    if (url.pathname.endsWith("m3u8")) return mediaPlaylist(names(0, 3, url.search));
    return url.search === "?token=old" ? 410 : byPath(url);
  });
  const { get } = await titleStage(t, [origin.url]);
  const count = async (token: string) => {
    const { body } = await get("/manifest", { url: `${origin.url}/index.m3u8?token=${token}` });
    return parseManifest(Buffer.from(body).toString()).resources.length;
  };
  assert.deepEqual([await count("good"), await count("old")], [3, 0]);
});

test("a token in the path is not logged, and a flood of one cause hides no other", async (t) => {
  const origin = await cdn(t, () => 503);
  const { post, postSecond, warnings } = await titleStage(t, [origin.url], {
    manifestIgnorePath: ["/token=[^/]*"],
  });
  for (let n = 0; n < 120; n++) await post([`https://${n}.example/0.ts`]);
  await postSecond(["/token=secret/0.ts"]);
  assert.match(warnings.at(-1) ?? "", /\d\/0\.ts" responded with HTTP 503/);
  assert.doesNotMatch(warnings.join(), /secret/);
});

test("S3's 403 for a live segment that is not there yet is no refused login", async (t) => {
  const files: Record<string, string> = { "/index.m3u8": mediaPlaylist(["0.ts", "1.ts"]), "/0.ts": "bytes" };
  const origin = await cdn(t, ({ pathname }) => files[pathname] ?? 403);
  const { post, warnings } = await titleStage(t, [origin.url]);
  const before = warnings.length;
  await post(["/0.ts"], { live: true, ...saved(origin.url, 1e6) });
  assert.deepEqual(
    [await post(["/1.ts"], { live: true }), origin.playlists(), warnings.length],
    [{}, ["/index.m3u8"], before],
  );
});

for (const [status, expected] of [
  [500, "502 origin-failed"],
  [503, { "/0.ts?token=1": hashOf("/0.ts".padEnd(1000)) }],
] as const)
  test(`after HTTP ${status}, a viewer ${status === 500 ? "loses" : "keeps"} the hashes of its URLs, and gets no others`, async (t) => {
    let isFailing = false;
    const origin = await cdn(t, (url) => (isFailing ? status : byPath(url)));
    const { post, clock } = await titleStage(t, [origin.url]);
    await post(names(0, 3, "?token=2"), saved(origin.url, 1e6));
    await post(names(0, 2, "?token=1"));
    isFailing = true;
    clock.pass(500);
    assert.deepEqual(
      [await post(["/0.ts?token=1"]), await post(["/2.ts?token=1"])],
      [expected, "502 origin-failed"],
    );
  });

test("Vary: User-Agent does not prevent sharing", async (t) => {
  const url = await serve(t, (_request, response) =>
    response.writeHead(200, { vary: "User-Agent" }).end("bytes"),
  );
  assert.deepEqual(await (await titleStage(t, [url])).postSecond(["/0.ts"]), { "/0.ts": hashOf("bytes") });
});
