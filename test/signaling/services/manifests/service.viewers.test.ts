import assert from "node:assert/strict";
import { test } from "node:test";
import { PUBLIC_HEADER } from "#sdk/content/segment-query.ts";
import { mpd, period, timeline } from "../../../support/signaling/reader-stage.ts";
import { cdn, hashOf, multivariant, titleStage, vod } from "../../../support/signaling/title-stage.ts";

const LENGTH = 400;
const MPD = (query: string) => {
  const entries = Array.from({ length: LENGTH }, (_, n) => `<S d="${4 + (n % 2)}"/>`).join("");
  const rendition = (id: string) =>
    period(timeline(entries, `startNumber="0" media="${id}/$Number$.ts${query}"`)).replace('"v"', `"${id}"`);
  return mpd(
    (rendition("a") + rendition("b")).replace("</Period><Period >", ""),
    'mediaPresentationDuration="PT1H"',
  );
};
const options = { manifestIgnorePath: ["/s-\\w+"], manifestIgnoreQuery: ["auth"], manifestFetchBurst: 1000 };

/** A viewer's playlist and its folder, and the query of its segments. */
const KINDS: Record<string, (viewer: string) => readonly [folder: string, own: string, ofSegments: string]> =
  {
    "a signed playlist": (viewer) => ["", `?Signature=${viewer}`, ""],
    "signed segments": (viewer) => ["", `?auth=${viewer}`, `?auth=${viewer}`],
    "a session in the path": (viewer) => [`/s-${viewer}`, "", ""],
  };

for (const [kind, urlsOf] of Object.entries(KINDS))
  for (const file of ["main.m3u8", "main.mpd"])
    test(`the default cache holds 1,500 viewers whose playlists it reads, and each is checked by their own URLs: ${kind}, ${file}`, async (t) => {
      let isExpired = false;
      const origin = await cdn(t, ({ pathname, search }) => {
        const query = search.startsWith("?auth") ? search : "";
        if (pathname.endsWith(".ts")) return pathname.replace(/\/s-\w+/, "");
        if (!pathname.includes("main")) return vod(LENGTH, (n) => `${n}.ts${query}`);
        if (isExpired) return 403;
        return pathname.endsWith("mpd")
          ? MPD(query)
          : multivariant([`a/i.m3u8${search}`, `b/i.m3u8${search}`]);
      });
      const { service, hashes, ask } = await titleStage(t, [origin.url], options);
      const play = async (viewer: string, path: string) => {
        const [folder, own, query] = urlsOf(viewer);
        const naming = { viewer, playlist: `${folder}/${file}${own}` };
        const url = origin.url + folder + path + query;
        assert.equal((await ask([], { ...naming, public: { url } })).headers[PUBLIC_HEADER], "1");
        assert.deepEqual(await hashes([url], naming), [hashOf(path)]);
        assert.ok(origin.requests.some(({ url }) => url === folder + path + query));
      };
      await play("ann", "/a/300.ts");
      await play("ann", "/b/300.ts");
      const before = service.load().cacheBytes;
      await play("bob", "/a/300.ts");
      isExpired = true;
      await play("bob", "/b/300.ts");
      const bytes = service.load().cacheBytes - before;
      assert.ok(bytes < (24 * 2 ** 20) / 1500, `${bytes} bytes for a viewer`);
    });

test("titles beyond the cache evict the least recently used, which are read again", async (t) => {
  const origin = await cdn(t, ({ pathname }) =>
    pathname.endsWith("m3u8") ? vod(20, (n) => `${hashOf(pathname + n).repeat(n ? 1 : 0)}${n}.ts`) : pathname,
  );
  const manifestSegmentCacheBytes = 100_000;
  const { service, ask } = await titleStage(t, [origin.url], {
    ...options,
    manifestSegmentCacheBytes,
    manifestCacheBytes: 1000,
  });
  const play = async (n: number) => {
    const { headers } = await ask([], {
      playlist: `/${n}/i.m3u8`,
      public: { url: `${origin.url}/${n}/0.ts` },
    });
    assert.equal(headers[PUBLIC_HEADER], "1");
  };
  for (let n = 0; n < 30; n++) await play(n);
  assert.ok(service.load().cacheBytes <= manifestSegmentCacheBytes);
  for (const n of [25, 0]) await play(n);
  const reads = (n: number) => origin.playlists().filter((path) => path === `/${n}/i.m3u8`).length;
  assert.deepEqual([reads(25), reads(0)], [1, 2]);
});

test("without validators, a parameter that nobody declared keeps viewers' hashes apart", async (t) => {
  const origin = await cdn(t, ({ search }) => search, { etagOf: () => undefined });
  const { hashes } = await titleStage(t, [origin.url]);
  for (const query of ["?user=1", "?user=2", "?expires=1", "?expires=2", "?token=1&u=1", "?token=1&u=2"])
    assert.deepEqual(await hashes([`/0.ts${query}`]), [hashOf(query)]);
});
