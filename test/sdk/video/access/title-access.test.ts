import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { test } from "node:test";
import { NAMED_SEGMENTS } from "#sdk/content/segment-query.ts";
import { canonicalUrl, NO_RULES } from "#sdk/content/stream-urls.ts";
import { checkAccess } from "#sdk/video/access/access-check.ts";
import { TitleAccess } from "#sdk/video/access/title-access.ts";
import { replaceFor } from "#test/support/client/replace-for.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";

const [SITE, CDN] = ["https://site.example", "https://cdn.example"];
const SIZE = 100_000;

const film = (count: number, name = (n: number) => `/film/seg-${n}.ts`, host = CDN) =>
  Array.from({ length: count }, (_, n) => ({ url: host + name(n) }));
const numberOf = (url: string) => Number(/(\d+)\.ts/.exec(url)?.[1]);
const refusal = () => new Response(null, { status: 403 });
const oneByte = (headers: Record<string, string> = {}) =>
  Object.defineProperty(
    new Response("x", { status: 206, headers: { "content-length": "1", ...headers } }),
    "type",
    { value: "cors" },
  );

interface Listed {
  readonly url: string;
  readonly range?: { offset: number; sizeBytes: number };
}

interface World {
  /** The origin's response to this viewer. */
  respond?(url: string, range: string | null): Response | Promise<Response>;
  sizeOf?(url: string): number | undefined;
  /** How the page changes the playlist's URLs. */
  sign?(url: string): string;
  readonly sharesPrivate?: boolean;
  readonly live?: boolean;
  readonly durationMs?: number;
}

/** A player whose peers have everything. It loads from the origin what it is not given, and stops at a refusal. */
function viewer({ respond = () => oneByte(), sizeOf, sign = String, ...world }: World = {}) {
  const { live = false, durationMs = 4000, sharesPrivate = false } = world;
  const clock = { now: 0 };
  const checks: { url: string; range: string | null; init: RequestInit }[] = [];
  const fetch = async (input: unknown, init: RequestInit = {}) => {
    const check = { url: `${input}`.replace(/#.*/, ""), range: new Headers(init.headers).get("range"), init };
    checks.push(check);
    return respond(check.url, check.range);
  };
  const access = new TitleAccess({
    environment: { fetch, now: () => clock.now, pageUrl: `${SITE}/watch` },
    canonical: () => canonicalUrl(NO_RULES),
    sizeOf: ({ url }) => sizeOf?.(url),
    sharesPrivate: () => sharesPrivate,
  });
  const causes = new Set<string>();
  const requestOf = (playlist: readonly Listed[], at: number) => {
    const { url, range } = playlist[at] as Listed;
    const segments = playlist.slice(at, at + (live ? 1 : NAMED_SEGMENTS));
    return {
      url: sign(url),
      range: range ? `bytes=${range.offset}-${range.offset + range.sizeBytes - 1}` : null,
      signal: undefined,
      playback: { dueInMs: 8000, live, durationMs, segments },
    };
  };
  async function load(playlist: readonly Listed[], at: number): Promise<"origin" | "refused"> {
    const { url, range, playback } = requestOf(playlist, at);
    const response = await respond(url, range);
    if (!response.ok) return "refused";
    const offset = playlist[at]?.range?.offset;
    const bytes = new Uint8Array(Number(response.headers.get("x-size") ?? SIZE));
    const cause = access.loaded({ url, offset, bytes, playback, headers: [...response.headers] })?.cause;
    if (cause) causes.add(cause);
    return "origin";
  }
  async function request(playlist: readonly Listed[], at: number, init = {}) {
    const decision = access.request({ ...requestOf(playlist, at), init: { headers: {}, ...init } });
    const fromPeer = new Response("peer", { headers: { "content-length": `${SIZE}` } });
    return !decision.refusal && (await decision.admit(fromPeer)) ? "peer" : load(playlist, at);
  }
  /** Resolves with the source of each segment. */
  async function play(playlist: readonly Listed[], { from = 0, stepMs = durationMs } = {}) {
    const sources: string[] = [];
    for (let at = from; at < playlist.length && sources.at(-1) !== "refused"; at++) {
      sources.push(await request(playlist, at));
      await new Promise(setImmediate);
      clock.now += stepMs;
    }
    return sources;
  }
  return { access, clock, checks, causes, requestOf, load, request, play };
}

const count = (sources: readonly string[], source: string) => sources.filter((one) => one === source).length;
const hashed = (n: number) => `/film/${hash("md5", `${n}`)}.ts`;
const ranges = (length: number) =>
  Array.from({ length }, (_, n) => ({
    url: `${CDN}/film.mp4`,
    range: { offset: n * SIZE, sizeBytes: SIZE },
  }));

for (const [what, playlist, world, stepMs] of [
  ["VOD", film(100), {}, 4000],
  ["VOD that loads as fast as it can", film(100), {}, 100],
  [
    "VOD with a signature for each segment",
    film(100, (n) => `/${n}.ts?token=${n * 7919}&expires=1`),
    {},
    4000,
  ],
  ["VOD with a folder for each segment", film(100, (n) => `/${n}/720p.m4s`), {}, 4000],
  ["VOD whose names are hashes", film(100, hashed), {}, 4000],
  ["VOD whose names have two numbers", film(100, (n) => `/film/${1700 + 4 * n}_${n}.ts`), {}, 4000],
  ["VOD in byte ranges", ranges(100), {}, 4000],
  ["VOD in segments of 2 s", film(200), { durationMs: 2000 }, 2000],
  ["a live stream", film(100), { live: true }, 4000],
  ["a live stream whose names are hashes", film(100, hashed), { live: true }, 4000],
] as const)
  test(`400 s of ${what} come from peers, for at most one check in 40 s`, async () => {
    const { play, checks } = viewer(world);
    assert.equal(count(await play(playlist, { stepMs }), "peer"), playlist.length);
    assert.ok(checks.length >= 6 && checks.length <= 10, `${checks.length} checks`);
  });

test("a check requests one byte past the HTTP cache, with the player's login", async () => {
  const { request, checks } = viewer();
  await request(film(40), 3, { headers: { authorization: "Bearer 7" }, credentials: "include" });
  const [{ url, range, init } = assert.fail()] = checks;
  assert.deepEqual(
    [url, range, init.method, init.cache, init.credentials, new Headers(init.headers).get("authorization")],
    [`${CDN}/film/seg-19.ts`, "bytes=0-0", undefined, "no-store", "include", "Bearer 7"],
  );
});

test("where a range would cost a preflight, a check has none, and is aborted at its headers", async (t) => {
  replaceFor(t, globalThis, { importScripts: () => undefined, location: { origin: SITE } });
  const { request, checks } = viewer({ respond: () => new Response("whole") });
  assert.equal(await request(film(4), 0), "peer");
  assert.deepEqual([checks[0]?.range, checks[0]?.init.signal?.aborted], [null, true]);
});

for (const free of [1, 16, 17, 18, 49])
  for (const stepMs of [100, 4000])
    test(`a preview of ${free} segments ends there, at one segment in ${stepMs} ms`, async () => {
      const { play, checks } = viewer({ respond: (url) => (numberOf(url) < free ? oneByte() : refusal()) });
      const sources = await play(film(50), { stepMs });
      assert.equal(sources.indexOf("refused"), free);
      assert.ok(count(sources, "peer") >= free - 17, "all but its last minute is shared");
      assert.ok(checks.length <= 1 + free / 10 + 1, `${checks.length} checks`);
    });

test("a preview of byte ranges ends at its offset", async () => {
  const isFree = (range: string | null) => Number(/\d+/.exec(range ?? "")) < 30 * SIZE;
  const { play } = viewer({ respond: (_, range) => (isFree(range) ? oneByte() : refusal()) });
  assert.equal((await play(ranges(60))).indexOf("refused"), 30);
});

for (const [what, advert] of [
  ["on another host", (n: number) => `https://ads.example/film/seg-${n}.ts`],
  ["in the film's folder", (n: number) => `${CDN}/media/7/ad-${n}.ts`],
  ["whose folder has another number", (n: number) => `${CDN}/media/8/seg-${n}.ts`],
] as const)
  test(`an advert ${what} vouches for nothing but itself`, async () => {
    for (const live of [false, true]) {
      const programme = film(8, (n) => `/media/7/seg-${live ? 900 + n : n}.ts`);
      const adverts = [0, 1, 2, 3].map((n) => ({ url: advert(n) }));
      const playlist = [...programme, ...adverts];
      const respond = (url: string) => (programme.some((one) => one.url === url) ? refusal() : oneByte());
      for (const at of [2, 7]) {
        const { load, request } = viewer({ respond, live });
        for (const one of adverts.keys()) await load(playlist, programme.length + one);
        assert.deepEqual([await request(playlist, 9), await request(playlist, at)], ["peer", "refused"]);
      }
    }
  });

test("a rendition vouches for no other, and its refusal stops no other", async () => {
  const [sd, hd] = [0, 1].map((rendition) => film(40, (n) => `/film/stream${rendition}-${n}.ts`));
  const { request } = viewer({ respond: (url) => (url.includes("stream1") ? refusal() : oneByte()) });
  const sources = [];
  for (const [playlist, at] of [
    [sd, 1],
    [hd, 2],
    [sd, 30],
  ] as const)
    sources.push(await request(playlist ?? [], at));
  assert.deepEqual(sources, ["peer", "refused", "peer"]);
});

test("the page's own download vouches for earlier segments for a minute, and for no later one", async () => {
  const { load, request, checks, clock } = viewer();
  const playlist = film(12);
  await load(playlist, 10);
  clock.now = 49_000;
  assert.deepEqual([await request(playlist, 4), checks.length], ["peer", 0]);
  assert.deepEqual([await request(playlist, 11), checks.length], ["peer", 1]);

  const revoked = viewer({ respond: () => (revoked.clock.now > 0 ? refusal() : oneByte()) });
  await revoked.load(playlist, 10);
  revoked.clock.now = 60_000;
  assert.equal(await revoked.request(playlist, 4), "refused");
});

test("a live viewer who loads a segment itself now and then sends no check", async () => {
  const { load, request, checks, clock } = viewer({ live: true });
  const playlist = film(60);
  for (const at of playlist.keys()) {
    clock.now = at * 4000;
    await (at % 9 === 0 ? load(playlist, at) : request(playlist, at));
  }
  assert.deepEqual(checks, []);
});

for (const refusedAt of [1, 20_000, 41_000, 79_000])
  test(`a live viewer who is refused after ${refusedAt} ms gets segments for at most 45 s more`, async () => {
    const { play, clock } = viewer({
      live: true,
      respond: () => (clock.now < refusedAt ? oneByte() : refusal()),
    });
    const endedAt = 4000 * (await play(film(100))).indexOf("refused");
    assert.ok(endedAt >= refusedAt && endedAt <= refusedAt + 45_000, `${endedAt}`);
  });

const redirected = (url: string) =>
  Object.defineProperties(oneByte(), { url: { value: url }, redirected: { value: true } });

for (const [what, respond, isListed, source] of [
  ["an error", () => new Response(null, { status: 503 }), false, "origin"],
  ["a network failure", () => Promise.reject(new TypeError("fetch failed")), false, "origin"],
  [
    "a sign-in page",
    () => new Response("<html>", { headers: { "content-type": "text/html" } }),
    false,
    "origin",
  ],
  ["a redirect to a slate", () => redirected(`${CDN}/slate.ts`), false, "origin"],
  ["a slate of another size", () => oneByte({ "content-range": "bytes 0-0/5000" }), true, "origin"],
  ["a longer file whose size CORS hides", () => oneByte({ "content-length": "2" }), true, "origin"],
  ["a redirect to an edge", () => redirected("https://edge.example/a/seg-3.ts"), false, "peer"],
  ["a renamed file of the listed size", () => redirected(`${CDN}/blob/7f3a`), true, "peer"],
  ["a wrong type with the listed size", () => oneByte({ "content-type": "text/html" }), true, "peer"],
  ["the whole file", () => new Response("whole", { headers: { "content-length": `${SIZE}` } }), true, "peer"],
] as const)
  test(`after a check that gets ${what}, the segment comes from the ${source}`, async () => {
    const { request, causes } = viewer({
      respond: (_, range) => (range ? respond() : oneByte()),
      sizeOf: () => (isListed ? SIZE : undefined),
    });
    assert.deepEqual(
      [await request(film(4), 0), [...causes]],
      [source, source === "peer" ? [] : ["access-refused"]],
    );
  });

test("a slate in place of a file of byte ranges is noticed by the file's size", async () => {
  const respond = () => oneByte({ "content-range": `bytes 0-0/${5 * SIZE}` });
  const request = (listedBytes: number) =>
    viewer({ respond, sizeOf: () => listedBytes }).request(ranges(4), 0);
  assert.deepEqual([await request(5 * SIZE), await request(4 * SIZE)], ["peer", "origin"]);
});

test("a slate is noticed when the hashes of the checked segment arrive", async () => {
  let isListed = false;
  const { request } = viewer({
    respond: () => oneByte({ "content-range": "bytes 0-0/5000" }),
    sizeOf: () => (isListed ? SIZE : undefined),
  });
  assert.equal(await request(film(9), 0), "peer");
  isListed = true;
  assert.equal(await request(film(9), 1), "origin");
});

test("a live slate that the player has loaded itself vouches for nothing", async () => {
  const slate = () => oneByte({ "x-size": "5000", "content-range": "bytes 0-0/5000" });
  const { load, play } = viewer({ live: true, respond: slate, sizeOf: () => SIZE });
  await load(film(30), 0);
  assert.equal(count(await play(film(30), { from: 1 }), "peer"), 0);
});

test("sharing resumes 40 s after a failed check", async () => {
  const { play, clock } = viewer({
    respond: (_, range) => (range && clock.now === 0 ? refusal() : oneByte()),
  });
  assert.deepEqual(await play(film(12)), [...Array(10).fill("origin"), "peer", "peer"]);
});

test("a page that signs each request itself shares with a check for each segment", async () => {
  const sign = (url: string) => `${url}?token=${numberOf(url)}&expires=1`;
  const respond = (url: string) => (url === sign(url.replace(/\?.*/, "")) ? oneByte() : refusal());
  const sources = await viewer({ sign, respond }).play(film(60));
  assert.deepEqual(sources, [...Array(17).fill("origin"), ...Array(43).fill("peer")]);
});

test("a signature that is renewed after a failed check costs no further checks", async () => {
  const { play, checks, clock } = viewer({
    sign: (url) => `${url}?token=${clock.now < 10_000 ? "old" : "new"}&expires=1`,
    respond: (_, range) => (range && clock.now === 0 ? new Response(null, { status: 503 }) : oneByte()),
  });
  assert.equal(count(await play(film(100), { stepMs: 1000 }), "origin"), 17);
  assert.ok(checks.length <= 10, `${checks.length} checks`);
});

test("a check that hangs delays a stalled player by a second, and only once", async (t) => {
  useVirtualTime(t);
  const { access, requestOf, clock } = viewer({ respond: () => new Promise(() => undefined) });
  const waits = [];
  for (const at of [0, 1]) {
    const request = requestOf(film(9), at);
    const decision = access.request({ ...request, playback: { ...request.playback, dueInMs: 0 } });
    assert.equal(await decision.admit(new Response("peer")), undefined);
    waits.push(performance.now() - clock.now);
    clock.now = performance.now();
  }
  assert.deepEqual(waits, [1000, 1]);
});

test("a check fails after 10 s without a response", async (t) => {
  useVirtualTime(t);
  const startedAt = performance.now();
  const segment = { url: `${CDN}/film/seg-0.ts`, range: undefined };
  const failure = await checkAccess(() => new Promise(() => undefined), segment, {
    init: undefined,
    listedBytes: SIZE,
  });
  assert.deepEqual([typeof failure, Math.round(performance.now() - startedAt)], ["string", 10_000]);
});

test("a small segment that nothing vouches for is left to the player", async () => {
  const { access, requestOf, checks } = viewer();
  const decision = access.request(requestOf([{ url: `${CDN}/init.mp4` }], 0));
  assert.deepEqual(
    [await decision.admit(new Response("init", { headers: { "content-length": "800" } })), checks],
    [undefined, []],
  );
});

for (const [headers, host, init, isShared] of [
  [{ "cache-control": "no-store" }, SITE, {}, false],
  [{ "cache-control": "max-age=0, No-Store" }, CDN, { credentials: "include" }, false],
  [{ "cache-control": "no-store" }, CDN, {}, true],
  [{ "cache-control": "no-store" }, SITE, { credentials: "omit" }, true],
  [{ "cache-control": "private, max-age=60" }, CDN, {}, false],
  [{ "cache-control": 'no-cache, private="set-cookie"' }, SITE, {}, true],
  [{ vary: "Accept-Encoding, Cookie" }, SITE, {}, false],
  [{ vary: "Origin" }, SITE, {}, true],
] as const)
  test(`${JSON.stringify(headers)} from ${host} with ${JSON.stringify(init)} is ${isShared ? "shared" : "shared only if the owner says so"}`, async () => {
    const playlist = film(4, undefined, host);
    const respond = () => oneByte(headers);
    assert.equal(await viewer({ respond }).request(playlist, 0, init), isShared ? "peer" : "origin");
    assert.equal(await viewer({ respond, sharesPrivate: true }).request(playlist, 0, init), "peer");
  });

test("a viewer whose own segments are private sends no check", async () => {
  const { load, play, checks, causes } = viewer({ respond: () => oneByte({ "cache-control": "no-store" }) });
  const playlist = film(40, undefined, SITE);
  await load(playlist, 0);
  assert.deepEqual(
    [count(await play(playlist, { from: 1 }), "peer"), checks, [...causes]],
    [0, [], ["private-segments"]],
  );
});
