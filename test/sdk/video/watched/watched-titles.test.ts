import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { minute } from "#sdk/base/time.ts";
import type { RivuletOptions } from "#sdk/client/options.ts";
import { canonicalNames } from "#sdk/client/segments/canonical-names.ts";
import { hashUrl } from "#sdk/client/segments/stored/index-entry.ts";
import { readWatchList, removeFromWatchList } from "#sdk/client/segments/stored/watch-list.ts";
import { sha256 } from "#sdk/platform/crypto.ts";
import { pageShared } from "#sdk/platform/page-shared.ts";
import type { IndexedSegment } from "#sdk/platform/store/segment-index.ts";
import type { ManifestServiceInfo } from "#sdk/protocol/signaling/index.ts";
import { type Offer, WatchedTitles } from "#sdk/video/watched/watched-titles.ts";
import { memorySegmentIndex } from "#test/support/client/memory-segment-index.ts";
import { memoryStorage } from "#test/support/client/memory-storage.ts";

const [SITE, CDN] = ["https://site.example", "https://cdn.example"];
const SERVICE = { origins: [SITE, CDN], ignoreQuery: [], ignorePath: ["/s-[^/]+"] };
const playlistOf = (title: string | number) => `${CDN}/${title}/index.m3u8`;

interface PageSetup {
  readonly options?: Partial<RivuletOptions>;
  readonly service?: ManifestServiceInfo;
  readonly maySeed?: boolean;
  readonly stopped?: string[];
}

function openBrowser(t: TestContext) {
  const [storage, index] = [memoryStorage(), memorySegmentIndex()];
  const warned = t.mock.method(console, "warn", () => undefined);
  t.after(() => pageShared("said", new Set()).clear());

  function open({ options, service = SERVICE, maySeed = true, stopped }: PageSetup = {}) {
    let onOffers = (_: readonly Offer[]): void => undefined;
    const next = () => new Promise<readonly Offer[]>((resolve) => (onOffers = resolve));
    const titles = new WatchedTitles({
      ...{ storage, index, hasher: sha256, pageUrl: `${SITE}/page.html`, stoppedTitles: new Set(stopped) },
      options: { signal: "", ...options },
      service: () => service,
      maySeed: () => maySeed,
      onOffers: (offers) => onOffers(offers),
    });
    t.after(() => titles.close());
    /** The playlists of the next review's offers. */
    const offered = async () => [...new Set((await next()).map(({ playlist }) => playlist))];
    return { titles, next, offered };
  }

  /** Indexes segments as a page does. */
  async function store(playlist: string, urls: readonly string[], given: Partial<IndexedSegment> = {}) {
    const { title, canonical } = canonicalNames(playlist, SERVICE);
    for (const url of urls) {
      const urlHash = await hashUrl({ url, range: undefined }, sha256);
      const file = { sizeBytes: 1000, root: new Uint8Array(32) };
      const entry = { key: canonical(url), urlHash, title, file, loadedAt: Date.now(), keptIn: "both" };
      await index.put({ ...entry, ...given } as IndexedSegment);
    }
  }

  async function watch(title: string | number, given?: Partial<IndexedSegment>) {
    const urls = [1, 2, 3].map((number) => `${CDN}/${title}/${number}.ts`);
    await store(playlistOf(title), urls, given);
    assert.ok(open().titles.record(playlistOf(title), `${urls[0]}?CMCD=br%3D1`));
  }
  const warnings = () => warned.mock.calls.map(({ arguments: [text] }) => `${text}`);
  return { storage, index, open, store, watch, warnings };
}

test("a later page offers the last eight titles, but not one that it plays itself", async (t) => {
  const { open, watch } = openBrowser(t);
  for (const title of [1, 2, 3, 4, 5, 6, 7, 8, 1, 9]) await watch(title);
  const page = open();
  assert.deepEqual(await page.offered(), [3, 4, 5, 6, 7, 8, 1, 9].map(playlistOf));
  page.titles.played(`${playlistOf(1)}#t=5`, `${CDN}/1/1.ts`);
  assert.deepEqual(await page.offered(), [3, 4, 5, 6, 7, 8, 9].map(playlistOf));
});

test("a title that was stored without the option is not offered", async (t) => {
  const { open, store } = openBrowser(t);
  await store(playlistOf("a"), [`${CDN}/a/1.ts`]);
  assert.deepEqual(await open().offered(), []);
});

for (const [what, playlist, url, why] of [
  ["a signature", playlistOf("a"), `${CDN}/a/1.ts?token=secret`, /a query or a token/],
  ["an unknown query", playlistOf("a"), `${CDN}/a/1.ts?auth=secret`, /a query or a token/],
  ["a token in its path", playlistOf("a"), `${CDN}/s-secret/a/1.ts`, /a query or a token/],
  ["a signed playlist", `${playlistOf("a")}?token=secret`, `${CDN}/a/1.ts`, /a query or a token/],
  [
    "a playlist with an unknown query",
    `${playlistOf("a")}?auth=secret`,
    `${CDN}/a/1.ts`,
    /a query or a token/,
  ],
  ["a playlist with the site's cookies", `${SITE}/a.m3u8`, `${CDN}/a/1.ts`, /cookies/],
  ["the site's cookies", playlistOf("a"), `${SITE}/a/1.ts`, /cookies/],
  ["no hashes", "https://other.example/a.m3u8", "https://other.example/1.ts", /manifest service/],
] as const)
  test(`a title with ${what} is not listed, and the owner is told why`, (t) => {
    const { open, storage, warnings } = openBrowser(t);
    assert.equal(open().titles.record(playlist, url), false);
    assert.equal(storage.read("watched"), undefined);
    assert.match(warnings().join(), why);
  });

test("a title whose responses are not stored is not listed, nor one that a page plays without uploading", (t) => {
  const { open, storage, warnings } = openBrowser(t);
  assert.equal(open().titles.record(playlistOf("a"), `${CDN}/a/1.ts`, false), false);
  assert.equal(open({ maySeed: false }).titles.record(playlistOf("a"), `${CDN}/a/1.ts`), false);
  assert.equal(open().titles.record(playlistOf("a"), "blob:https://site.example/1"), false);
  assert.equal(storage.read("watched"), undefined);
  assert.match(warnings().join(), /forbid storage/);
});

test("an exclusion that the server adds while the page runs replaces the offer", async (t) => {
  const { open, watch } = openBrowser(t);
  await watch("a");
  const service: ManifestServiceInfo = { ...SERVICE };
  const page = open({ service });
  const [before] = await page.next();
  Object.assign(service, { exclude: [`${CDN}/a/3.ts`] });
  page.titles.review();
  const after = await page.next();
  assert.ok(
    after.length > 0 &&
      !after.some(
        ({ id, segments }) => id === before?.id || segments.some(({ key }) => key.endsWith("3.ts")),
      ),
  );
});

test("an entry that is no URL ends no other offer", async (t) => {
  const { open, watch, storage } = openBrowser(t);
  await watch("a");
  storage.write("watched", JSON.stringify([["junk", playlistOf("a")], ...readWatchList(storage)]));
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
  await store(playlist, [`${CDN}/a/10.ts`], { loadedAt: Date.now() - 30 * 24 * 60 * minute });
  const offers = await open().next();
  assert.deepEqual(
    offers.flatMap(({ segments }) => segments.map(({ key }) => key)).sort(),
    [1, 2, 3].map((number) => `${CDN}/a/${number}.ts`),
  );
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
    const page = open(setup);
    assert.deepEqual(await page.offered(), [playlistOf("b")]);
    assert.deepEqual([page.titles.record(playlistOf("a"), `${CDN}/a/1.ts`), warnings()], [false, []]);
  });

test("a page that may not upload, or may not look streams up, offers nothing", async (t) => {
  const { open, watch } = openBrowser(t);
  await watch("a");
  for (const setup of [{ maySeed: false }, { options: { streamDiscovery: false } }])
    assert.deepEqual(await open(setup).offered(), []);
});

test("a stopped title is no longer offered, and a late segment does not list it again", async (t) => {
  const { open, watch, storage } = openBrowser(t);
  for (const title of ["a", "b"]) await watch(title);
  const page = open({ stopped: [playlistOf("a")] });
  await page.offered();
  removeFromWatchList(storage, playlistOf("a"));
  page.titles.record(playlistOf("a"), `${CDN}/a/1.ts`);
  page.titles.review();
  assert.deepEqual(await page.offered(), [playlistOf("b")]);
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
