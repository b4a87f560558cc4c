import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setImmediate as nextTask } from "node:timers/promises";
import { minute } from "#sdk/base/time.ts";
import { canonicalNames } from "#sdk/client/media/canonical-names.ts";
import { readWatchList, removeFromWatchList } from "#sdk/client/media/watch-list.ts";
import type { RivuletOptions } from "#sdk/client/options.ts";
import { sha256 } from "#sdk/platform/crypto.ts";
import { pageShared } from "#sdk/platform/page-shared.ts";
import type { IndexedSegment } from "#sdk/platform/store/segment-index.ts";
import type { ManifestServiceInfo } from "#sdk/protocol/signaling/index.ts";
import { hashUrl } from "#sdk/segments/stored/index-entry.ts";
import { type Offer, WatchedTitles } from "#sdk/video/watched/watched-titles.ts";
import { memorySegmentIndex } from "#test/support/client/memory-segment-index.ts";
import { memoryStorage } from "#test/support/client/memory-storage.ts";
import { playBrowser } from "#test/support/platform/played-browser.ts";

const [SITE, CDN] = ["https://site.example", "https://cdn.example"];
const SERVICE = { origins: [SITE, CDN], ignoreQuery: [], ignorePath: ["/s-[^/]+"] };
const SEGMENT = { range: undefined, sizeBytes: 100_000 };
const DAY_MS = 24 * 60 * minute;
const playlistOf = (title: string | number) => `${CDN}/${title}/index.m3u8`;
const numbered = (pattern: string, count = 3) =>
  Array.from({ length: count }, (_, n) => pattern.replace("*", `${n + 1}`));

interface PageSetup {
  readonly options?: Partial<RivuletOptions>;
  readonly service?: ManifestServiceInfo;
  readonly maySeed?: boolean;
  readonly stopped?: string[];
}

/** Its manifest service finds the titles public, except `members`, and does not know of `down`. */
function openBrowser(t: TestContext) {
  const [storage, index] = [memoryStorage(), memorySegmentIndex()];
  const warned = t.mock.method(console, "warn", () => undefined);
  t.after(() => pageShared("said", new Set()).clear());
  const fetch = t.mock.fn(async (url: string) => {
    const headers = url.includes("down") ? {} : { "rivulet-public": url.includes("members") ? "0" : "1" };
    return new Response(null, { status: 204, headers });
  });

  function open({ options, service = SERVICE, maySeed = true, stopped }: PageSetup = {}) {
    let onOffers = (_: readonly Offer[]): void => undefined;
    const next = () => new Promise<readonly Offer[]>((resolve) => (onOffers = resolve));
    const titles = new WatchedTitles({
      ...{
        storage,
        index,
        fetch,
        hasher: sha256,
        pageUrl: `${SITE}/page.html`,
        stoppedTitles: new Set(stopped),
      },
      options: { signal: "wss://signal.example", ...options },
      service: () => service,
      maySeed: () => maySeed,
      onOffers: (offers) => onOffers(offers),
    });
    t.after(() => titles.close());
    /** The playlists of the next review's offers. */
    const offered = async () => [...new Set((await next()).map(({ playlist }) => playlist))].sort();
    return { titles, next, offered };
  }

  /** Indexes segments as a page does. */
  async function store(playlist: string, urls: readonly string[], given: Partial<IndexedSegment> = {}) {
    const { title, canonical } = canonicalNames(playlist, SERVICE);
    for (const url of urls) {
      const urlHash = await hashUrl({ url, range: undefined }, sha256);
      const file = { ...SEGMENT, root: new Uint8Array(32) };
      const entry = { key: canonical(url), urlHash, title, file, loadedAt: Date.now(), keptIn: "both" };
      await index.put({ ...entry, ...given } as IndexedSegment);
    }
  }

  /** Resolves with whether its last segment was listed. */
  async function play(
    playlist: string,
    urls: readonly string[],
    setup: PageSetup & { isPreload?: boolean } = {},
  ) {
    await store(playlist, urls);
    const { titles } = open(setup);
    const segment = { ...SEGMENT, isPreload: setup.isPreload };
    const results = await Promise.all(urls.map((url) => titles.record(playlist, url, segment)));
    titles.close();
    return results.at(-1);
  }

  const watch = (title: string | number, count = 3, setup: Parameters<typeof play>[2] = {}) =>
    play(playlistOf(title), numbered(`${CDN}/${title}/*.ts?CMCD=br%3D1`, count), setup);
  const warnings = () => warned.mock.calls.map(({ arguments: [text] }) => `${text}`);
  const { now } = Date;
  const pass = (ms: number) => t.mock.method(Date, "now", () => now() + ms);
  return { storage, index, fetch, open, store, play, watch, warnings, pass };
}

test("a later page offers the eight titles of which it has most, but not one that it plays itself", async (t) => {
  const { open, watch } = openBrowser(t);
  await watch("film", 30);
  for (const title of [1, 2, 3, 4, 5, 6, 7, 8, 9]) await watch(title, title === 2 ? 4 : 3);
  const page = open();
  assert.deepEqual(await page.offered(), [2, 4, 5, 6, 7, 8, 9, "film"].map(playlistOf));
  page.titles.played(`${playlistOf(2)}#t=5`, `${CDN}/2/1.ts`);
  assert.deepEqual(await page.offered(), [4, 5, 6, 7, 8, 9, "film"].map(playlistOf));
});

test("a film enters a list that previews have filled, with all of its bytes", async (t) => {
  const { open, watch } = openBrowser(t);
  for (const title of [1, 2, 3, 4, 5, 6, 7, 8]) await watch(title, 5);
  await watch("film", 30);
  const offers = await open().next();
  const film = offers.find(({ playlist }) => playlist === playlistOf("film"));
  assert.deepEqual([offers.length, film?.track.bytes], [8, 30 * SEGMENT.sizeBytes]);
});

test("a page without a peer reads two entries of a track at most, and a peer gets it from its first segment on", async (t) => {
  const { open, watch, index } = openBrowser(t);
  await watch("a", 100);
  const [get, ofTitle] = [t.mock.method(index, "get"), t.mock.method(index, "ofTitle")];
  const [offer] = await open().next();
  assert.deepEqual([get.mock.callCount(), ofTitle.mock.callCount()], [1, 0]);
  assert.deepEqual([offer?.playing?.segment, (await offer?.segments())?.length], [100, 100]);
});

test("a title's name is deleted after 30 days, also by a page that may not upload", async (t) => {
  const { open, watch, storage, pass } = openBrowser(t);
  await watch("a");
  pass(30 * DAY_MS - minute);
  const page = open();
  assert.deepEqual(await page.offered(), [playlistOf("a")]);
  pass(30 * DAY_MS);
  open({ maySeed: false });
  assert.equal(storage.read("watched"), undefined);
  page.titles.review();
  assert.deepEqual(await page.offered(), []);
});

test("each page deletes the segments that were loaded more than 30 days ago", async (t) => {
  const { open } = openBrowser(t);
  // An IndexedDB that gets as far as the query. test/browser/old-segments.test.ts has the rest.
  const upperBound = t.mock.fn((_: number) => assert.fail());
  const records = { index: () => ({ getAll() {} }) };
  const result = { transaction: () => ({ objectStore: () => records }), close() {} };
  const openDatabase = () => {
    const request = { result, onsuccess() {} };
    queueMicrotask(() => request.onsuccess());
    return request;
  };
  playBrowser(t, { indexedDB: { open: openDatabase }, IDBKeyRange: { upperBound } });
  let day = 0;
  t.mock.method(Date, "now", () => day * DAY_MS);
  for (day of [100, 107]) {
    open({ maySeed: day === 100 });
    await nextTask();
  }
  assert.deepEqual(
    upperBound.mock.calls.map(({ arguments: [time] }) => time / DAY_MS),
    [70, 77],
  );
});

test("a title that nobody has started lasts ten minutes, displaces no watched one, and renews none", async (t) => {
  const { open, watch, storage, pass } = openBrowser(t);
  for (const title of [1, 2, 3, 4, 5, 6, 7]) await watch(title);
  const [before] = readWatchList(storage);
  pass(minute);
  await watch(1, 3, { isPreload: true });
  await watch("a", 20, { isPreload: true });
  await watch("b", 10, { isPreload: true });
  assert.deepEqual(await open().offered(), [1, 2, 3, 4, 5, 6, 7, "a"].map(playlistOf));
  assert.deepEqual(readWatchList(storage).at(-1), before);
  pass(11 * minute);
  assert.deepEqual(await open().offered(), [1, 2, 3, 4, 5, 6, 7].map(playlistOf));
});

test("a title is watched from its third segment", async (t) => {
  const { open, watch } = openBrowser(t);
  for (const count of [2, 3]) await watch(count, count);
  assert.deepEqual(await open().offered(), [playlistOf(3)]);
});

test("a segment of each track, as Shaka Player loads of a live stream, lists nothing", async (t) => {
  const { play, storage } = openBrowser(t);
  await play(playlistOf("a"), [`${CDN}/a/v0/7.m4s`, `${CDN}/a/a0/7.m4s`], {
    options: { seedWatched: [CDN] },
  });
  assert.equal(storage.read("watched"), undefined);
});

test("segments whose names have no order are offered in the title's swarm", async (t) => {
  const { play, open } = openBrowser(t);
  await play(
    playlistOf("a"),
    [..."uvwxyz"].map((name) => `${CDN}/a/${name}.ts`),
  );
  const [offer] = await open().next();
  assert.deepEqual([offer?.name, (await offer?.segments())?.length], [playlistOf("a"), 6]);
});

test("a title that was stored without the option is not offered", async (t) => {
  const { open, store } = openBrowser(t);
  await store(playlistOf("a"), [`${CDN}/a/1.ts`]);
  assert.deepEqual(await open().offered(), []);
});

test("any spelling of a path is public", async (t) => {
  const { watch, open, warnings } = openBrowser(t);
  const names = ["Film%20%282024%29", "2026-01-04T12:30", "film[1080p]", "caf%c3%a9"];
  for (const name of names) await watch(name);
  const counts = await Promise.all(
    (await open().next()).map(async (offer) => (await offer.segments()).length),
  );
  assert.deepEqual([counts, warnings()], [[3, 3, 3, 3], []]);
});

for (const [what, playlist, url, why] of [
  ["a signature", playlistOf("a"), `${CDN}/a/*.ts?token=secret`, /a query or a token/],
  ["an unknown query", playlistOf("a"), `${CDN}/a/*.ts?v=2`, /a query or a token/],
  ["a token in its path", playlistOf("a"), `${CDN}/s-secret/a/*.ts`, /a query or a token/],
  ["a signed playlist", `${playlistOf("a")}?token=secret`, `${CDN}/a/*.ts`, /a query or a token/],
  ["a playlist with an unknown query", `${playlistOf("a")}?v=2`, `${CDN}/a/*.ts`, /a query or a token/],
  ["a playlist with the site's cookies", `${SITE}/a/index.m3u8`, `${CDN}/a/*.ts`, /cookies/],
  ["the site's cookies", playlistOf("a"), `${SITE}/a/*.ts`, /cookies/],
  ["a playlist behind a login", playlistOf("members"), `${CDN}/a/*.ts`, /without a login/],
  ["a playlist that the service cannot reach", playlistOf("down"), `${CDN}/a/*.ts`, /without a login/],
] as const)
  test(`a title with ${what} is seeded only below a prefix, and the owner is told to name one`, async (t) => {
    const { play, open, storage, warnings, fetch } = openBrowser(t);
    assert.equal(await play(playlist, numbered(url)), false);
    assert.equal(storage.read("watched"), undefined);
    assert.match(warnings().join(), why);
    assert.match(warnings().join(), /name its prefix in the option, such as "https:\/\/\w+\.example\/\w+\/"/);

    fetch.mock.resetCalls();
    const options = { seedWatched: ["/a/", CDN] };
    assert.equal(await play(playlist, numbered(url), { options }), true);
    const [offer] = await open({ options }).next();
    assert.deepEqual([(await offer?.segments())?.length, fetch.mock.callCount()], [3, 0]);
    assert.doesNotMatch(`${storage.read("watched")} ${warnings()}`, /secret/);
    assert.deepEqual(await open().offered(), [], "the owner has removed the prefix");
  });

test("with prefixes, nothing else is seeded, and a prefix ends at a path segment", async (t) => {
  const { watch, play, open, warnings } = openBrowser(t);
  const options = { seedWatched: [`${CDN}/free`] };
  await watch("earlier");
  for (const title of ["free", "free/a", "free/...and", "free-members"]) await watch(title, 3, { options });
  for (const parent of ["..%2F", "..%5c", "..;/", "a%2F%252e%252e%2F"])
    await watch(`free/${parent}paid`, 3, { options });
  await play(playlistOf("members"), numbered(`${CDN}/free/b/*.ts`), { options });
  assert.deepEqual(await open({ options }).offered(), ["free/...and", "free/a", "free"].map(playlistOf));
  assert.match(warnings().join(), /not below one of the option's prefixes/);
});

test("a title without hashes or whose responses are not stored is not listed, nor one that a page plays without uploading", async (t) => {
  const { open, play, watch, storage, warnings } = openBrowser(t);
  await open().titles.record(playlistOf("a"), `${CDN}/a/1.ts`, undefined);
  assert.match(warnings().join(), /forbid storage/);
  await play("https://other.example/a.m3u8", numbered("https://other.example/*.ts"));
  await watch("a", 3, { maySeed: false });
  await open().titles.record(playlistOf("a"), "blob:https://site.example/1", SEGMENT);
  assert.equal(storage.read("watched"), undefined);
});

test("an entry of 0.6.0 is offered if it is public, removed if not, and kept while that is unknown", async (t) => {
  const { open, store, storage } = openBrowser(t);
  const playlists = ["a", "members", "down"].map(playlistOf);
  for (const playlist of playlists) await store(playlist, numbered(playlist.replace("index.m3u8", "*.ts")));
  storage.write("watched", JSON.stringify(playlists.map((playlist) => [playlist, playlist])));
  assert.deepEqual(await open().offered(), [playlistOf("a")]);
  assert.deepEqual(
    readWatchList(storage)
      .map(([playlist]) => playlist)
      .sort(),
    ["a", "down"].map(playlistOf),
  );
});

test("an exclusion that the server adds while the page runs replaces the offer", async (t) => {
  const { open, watch } = openBrowser(t);
  await watch("a");
  const service: ManifestServiceInfo = { ...SERVICE };
  const page = open({ service });
  const [before] = await page.next();
  Object.assign(service, { exclude: [`${CDN}/a/3.ts`] });
  page.titles.review();
  const [after] = await page.next();
  assert.notEqual(after?.id, before?.id);
  assert.equal((await after?.segments())?.length, 2);
});

test("a damaged entry ends no other offer", async (t) => {
  const { open, watch, storage } = openBrowser(t);
  await watch("a");
  const [entry] = readWatchList(storage);
  const damaged = [
    ["junk", playlistOf("a")],
    ["more", "junk", entry?.[2]],
    [playlistOf("b"), "b", { at: 1, tracks: [null] }],
  ];
  storage.write("watched", JSON.stringify([...damaged, entry]));
  assert.deepEqual(await open({ options: { exclude: ["/b/**"] } }).offered(), [playlistOf("a")]);
});

test("of a listed title, only public and current segments in the store are offered", async (t) => {
  const { open, store, watch } = openBrowser(t);
  const playlist = playlistOf("a");
  await watch("a");
  await store(playlist, [
    `${CDN}/a/4.ts?token=secret`,
    `${CDN}/a/5.ts?auth=secret`,
    `${CDN}/s-secret/a/6.ts`,
    `${SITE}/a/7.ts`,
  ]);
  await store(playlist, [`${CDN}/a/8.ts`], { isOutdated: true });
  await store(playlist, [`${CDN}/a/9.ts`], { keptIn: "http-cache" });
  await store(playlist, [`${CDN}/a/10.ts`], { loadedAt: Date.now() - 30 * DAY_MS });
  const [offer] = await open().next();
  assert.deepEqual((await offer?.segments())?.map(({ key }) => key).sort(), numbered(`${CDN}/a/*.ts`));
});

test("a title that the store has evicted leaves the list", async (t) => {
  const { open, watch, index, storage, pass } = openBrowser(t);
  await watch("a");
  pass(2 * minute);
  await index.delete(`${CDN}/a/3.ts`);
  assert.deepEqual(await open().offered(), [playlistOf("a")]);
  index.segments.clear();
  assert.deepEqual([await open().offered(), storage.read("watched")], [[], undefined]);
});

for (const [what, setup] of [
  ["the option `exclude`, by playlist", { options: { exclude: ["/a/index.m3u8"] } }],
  ["the option `exclude`, by segment", { options: { exclude: ["/a/*.ts"] } }],
  ["the option `include`", { options: { include: ["/b/**"] } }],
  ["the server's exclusion", { service: { ...SERVICE, exclude: [`${CDN}/a/`] } }],
] as const)
  test(`${what} ends the offer, and lists nothing`, async (t) => {
    const { open, watch, warnings } = openBrowser(t);
    for (const title of ["a", "b"]) await watch(title);
    assert.deepEqual(await open(setup).offered(), [playlistOf("b")]);
    assert.deepEqual([await watch("a", 3, setup), warnings()], [false, []]);
  });

test("a page that may not upload, or may not look streams up, offers nothing", async (t) => {
  const { open, watch } = openBrowser(t);
  await watch("a");
  for (const setup of [{ maySeed: false }, { options: { streamDiscovery: false } }])
    assert.deepEqual(await open(setup).offered(), []);
});

test("a stopped title is no longer offered, and late segments do not list it again", async (t) => {
  const { open, watch, storage } = openBrowser(t);
  for (const title of ["a", "b"]) await watch(title);
  removeFromWatchList(storage, `${playlistOf("a")}?token=secret`);
  await watch("a", 3, { stopped: [playlistOf("a")] });
  assert.deepEqual(await open().offered(), [playlistOf("b")]);
});

test("all offers end when the index is deleted", async (t) => {
  const { open, watch, index } = openBrowser(t);
  await watch("a");
  const page = open();
  await page.offered();
  index.onGone?.();
  assert.deepEqual(await page.offered(), []);
});

test("a damaged list counts as empty", () => {
  const storage = memoryStorage();
  for (const text of ["{", "null", "{}", "[null]", '[[1,"a"]]']) {
    storage.write("watched", text);
    assert.deepEqual(readWatchList(storage), [], text);
  }
});
