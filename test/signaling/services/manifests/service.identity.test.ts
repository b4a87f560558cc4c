import assert from "node:assert/strict";
import { test } from "node:test";
import { parseManifest } from "#sdk/content/manifest.ts";
import { fullTest } from "#test/support/full.ts";
import { mediaPlaylist } from "#test/support/signaling/manifest-stage.ts";
import {
  cdn,
  hashOf,
  multivariant,
  type Site,
  titleStage,
  vod,
} from "#test/support/signaling/title-stage.ts";

const FOUR = ["0.ts", "1.ts", "2.ts", "3.ts"];
const RULES = { manifestIgnoreQuery: ["auth"], manifestIgnorePath: ["/s-[^/]+", "_w\\d{1,9}"] };
const withoutValidators = { etagOf: () => undefined };

/** The playlist's and a segment's URL of viewer `v`. */
const STYLES: Record<string, (v: number, name: string) => string> = {
  "a CDN's signature": (v, name) => `/film/${name}?Expires=${v}&Signature=${v}&Key-Pair-Id=k`,
  "a token of the site's own": (v, name) => `/film/${name}?auth=${v}`,
  "a session in the path": (v, name) => `/s-${v}/film/${name}`,
  "a session in the file name": (v, name) => `/film/${name.replace(".", `_w${v}.`)}`,
};

for (const [style, urlOf] of Object.entries(STYLES))
  for (const [validators, options] of Object.entries({ with: {}, without: withoutValidators }))
    test(`viewers with ${style} cost one copy together, ${validators} validators`, async (t) => {
      const site: Site = ({ pathname, search }) => {
        const v = Number(/(?:s-|_w|=)(\d)/.exec(pathname + search)?.[1]);
        return pathname.endsWith(".m3u8")
          ? vod(4, (n) => urlOf(v, `${n}.ts`))
          : /\/(\d)[._]/.exec(pathname)?.[1];
      };
      const origin = await cdn(t, site, options);
      const { names } = await titleStage(t, [origin.url], RULES);
      const watch = (v: number) => names(urlOf(v, "index.m3u8"), urlOf(v, "0.ts"), { viewer: `${v}` });
      const lists = [...(await Promise.all([1, 2, 3].map(watch))), await watch(4)];
      assert.deepEqual(lists, Array(4).fill(FOUR.map((name) => `/film/${name}`)));
      // Without validators, one segment has to show that a viewer's URLs get the same bytes.
      assert.equal(origin.downloads().length, validators === "with" ? 4 : 4 + 3);
    });

const MPD = `<MPD xmlns="urn:mpeg:dash:schema:mpd:2011" type="static" mediaPresentationDuration="PT16S"><Period>
  <AdaptationSet mimeType="video/mp4"><Representation id="v" bandwidth="1">
  <SegmentTemplate media="$Number$.m4sQUERY" initialization="init.mp4QUERY" duration="4" startNumber="0"/>
  </Representation></AdaptationSet></Period></MPD>`;

for (const isSigned of [false, true])
  test(`HLS, DASH, playlists with stitched adverts and /manifest share their ${isSigned ? "signed" : "plain"} segments`, async (t) => {
    const queryOf = (playlist: string) => (isSigned ? `?token=${hashOf(playlist)}` : "");
    const origin = await cdn(t, ({ pathname }) => {
      const query = queryOf(pathname);
      if (pathname === "/film.mpd") return MPD.replaceAll("QUERY", query);
      if (!pathname.endsWith(".m3u8")) return pathname;
      const names = [0, 1, 2, 3].map((n) => `${n}.m4s${query}`);
      if (pathname !== "/film.m3u8") names.splice(2, 0, `ads${pathname}.ts`);
      return vod(names.length, (n) => `${names[n]}`, `#EXT-X-MAP:URI="init.mp4${query}"\n`);
    });
    const { names, get } = await titleStage(t, [origin.url]);
    const film = ["/0.m4s", "/1.m4s", "/2.m4s", "/3.m4s"];
    for (const playlist of ["/film.m3u8", "/film.mpd", "/ann.m3u8", "/bob.m3u8"]) {
      const listed = await names(playlist, `/0.m4s${queryOf(playlist)}`);
      assert.deepEqual(
        listed.filter((name) => !name.startsWith("/ads")),
        ["/init.mp4", ...film],
      );
    }
    const { body } = await get("/manifest", { url: `${origin.url}/film.m3u8` });
    assert.equal(parseManifest(Buffer.from(body).toString()).resources.length, 5);
    assert.deepEqual(origin.downloads(), [...film, "/ads/ann.m3u8.ts", "/ads/bob.m3u8.ts", "/init.mp4"]);
  });

test("a query stays in a name when it alone tells two segments or two renditions apart", async (t) => {
  const origin = await cdn(t, ({ pathname, search }) => {
    if (pathname === "/one.m3u8") return vod(2, (n) => `part.ts?token=${n}`);
    if (pathname === "/master.m3u8") return multivariant(["media.m3u8?token=low", "media.m3u8?token=high"]);
    return pathname === "/media.m3u8" ? vod(1, () => `0.ts${search}`) : search;
  });
  const { names, hashes } = await titleStage(t, [origin.url]);
  assert.deepEqual(await names("/one.m3u8", "/part.ts?token=0"), ["/part.ts?token=0", "/part.ts?token=1"]);
  assert.deepEqual(await hashes("/one.m3u8", "/part.ts?token=1&CMCD=a"), [hashOf("?token=1")]);
  for (const query of ["?token=low", "?token=high"]) {
    assert.deepEqual(await names("/master.m3u8", `/0.ts${query}`), [`/0.ts${query}`]);
    assert.deepEqual(await hashes("/master.m3u8", `/0.ts${query}`), [hashOf(query)]);
  }
});

/** What an attacker requests, and the honest viewer's URL of a file. */
const ATTACKS: Record<
  string,
  readonly [playlist: string, segment: string, honest: (name: string) => string]
> = {
  "an uploaded playlist": ["/uploads/evil.m3u8", "/film/2.ts?token=evil", (name) => `/film/${name}`],
  "an uploaded playlist on a site with signatures": [
    "/uploads/evil.m3u8",
    "/film/2.ts?token=evil",
    (name) => `/film/${name}?token=1`,
  ],
  "a parameter that the playlist passes on": [
    "/film/index.m3u8?hdnts=evil",
    "/film/2.ts?hdnts=evil",
    (name) => `/film/${name}?token=1`,
  ],
  "a session that leads to another folder": [
    "/s-1%2F..%2Fevil/film/index.m3u8",
    "/s-1%2F..%2Fevil/film/2.ts",
    (name) => `/s-2/film/${name}`,
  ],
};

for (const [attack, [playlist, segment, honest]] of Object.entries(ATTACKS))
  for (const [validators, options] of Object.entries({ with: {}, without: withoutValidators }))
    test(`${attack} puts no other bytes under a name, ${validators} validators`, async (t) => {
      const site: Site = ({ pathname, search }) => {
        const isEvil = (pathname + search).includes("evil");
        if (pathname.endsWith(".m3u8"))
          return isEvil ? vod(1, () => segment) : vod(4, (n) => honest(`${n}.ts`));
        return isEvil ? "evil" : pathname.slice(-4);
      };
      const origin = await cdn(t, site, options);
      const { hashes } = await titleStage(t, [origin.url], RULES);
      for (const _turn of ["before the honest viewer", "after"]) {
        assert.deepEqual(await hashes(playlist, segment, { viewer: "evil" }), [hashOf("evil")]);
        assert.deepEqual(await hashes(honest("index.m3u8"), honest("0.ts")), FOUR.map(hashOf));
      }
    });

test("a query that the player adds is sent to the origin, and its bytes are listed for no other viewer", async (t) => {
  const origin = await cdn(t, ({ pathname, search }) => (pathname === "/index.m3u8" ? vod(1) : `0${search}`));
  const { hashes } = await titleStage(t, [origin.url]);
  assert.deepEqual(await hashes("/index.m3u8", "/0.ts?token=evil"), [hashOf("0?token=evil")]);
  assert.deepEqual(await hashes("/index.m3u8", "/0.ts", { viewer: "b" }), [hashOf("0")]);
});

/** Playlists pass their query on to their segments. */
const signing =
  (bytesOf: Site): Site =>
  (url) =>
    url.pathname === "/index.m3u8" ? vod(40, (n) => `${n}.ts${url.search}`) : bytesOf(url);

test("where the signature selects the bytes, each viewer gets the hashes of their own, and the log says so", async (t) => {
  const origin = await cdn(
    t,
    signing(({ pathname, search }) => pathname + search),
  );
  const { list, clock, warnings } = await titleStage(t, [origin.url]);
  for (let n = 0; n < 6; n++)
    for (const viewer of n % 2 ? ["a", "b"] : ["b", "a"]) {
      const query = `?token=${viewer}`;
      const { segments } = await list(`/index.m3u8${query}`, `/${n}.ts${query}`, { viewer });
      assert.ok(segments.length > 0);
      for (const { url, hashes } of segments)
        assert.equal(Buffer.from(hashes).toString("hex"), hashOf(new URL(url).pathname + query));
      clock.pass(2000);
    }
  assert.equal(warnings.filter((line) => line.includes("different bytes")).length, 1);
});

test("nor does a viewer get another's watermarked segments further ahead, after some of their own", async (t) => {
  const origin = await cdn(
    t,
    signing(({ search }) => search),
  );
  const { hashes } = await titleStage(t, [origin.url]);
  await hashes("/index.m3u8?token=b", "/10.ts", { viewer: "b" });
  assert.deepEqual(new Set(await hashes("/index.m3u8?token=a", "/0.ts")), new Set([hashOf("?token=a")]));
});

fullTest(
  "an origin with an ETag for each signature soon gets no more revalidations, as each is a download",
  async (t) => {
    const origin = await cdn(
      t,
      signing(({ pathname }) => pathname),
      { etagOf: (_body, { href }) => hashOf(href) },
    );
    const { list, clock } = await titleStage(t, [origin.url]);
    for (let n = 0; n < 37; n++) {
      for (const viewer of ["a", "b", "c"])
        await list(`/index.m3u8?token=${viewer}`, `/${n}.ts?token=${viewer}`, { viewer });
      clock.pass(4000);
    }
    assert.equal(origin.downloads().length, 40 + 5);
  },
);

test("who cannot read the playlist or its segments gets no hashes, and harms no other viewer", async (t) => {
  const site = signing(({ pathname, search }) => (search === "?token=good" ? pathname : 403));
  const origin = await cdn(t, (url) => (url.search.startsWith("?token=") ? site(url) : 403));
  const { failure, names } = await titleStage(t, [origin.url]);
  for (const _turn of ["before they are hashed", "after"]) {
    assert.equal(await failure("/index.m3u8", "/0.ts"), "502 origin-failed");
    assert.equal(await failure("/index.m3u8?token=old", "/0.ts?token=good"), "502 origin-failed");
    assert.equal((await names("/index.m3u8?token=good", "/0.ts?token=good")).length, 4);
  }
});

test("when a playlist's signature expires its viewers keep their lists, and a newcomer gets none", async (t) => {
  let isExpired = false;
  const origin = await cdn(t, ({ pathname }) =>
    pathname !== "/index.m3u8" ? pathname : isExpired ? 403 : vod(9),
  );
  const { failure, names, clock } = await titleStage(t, [origin.url]);
  await names("/index.m3u8?token=1", "/0.ts");
  isExpired = true;
  clock.pass(2 * 3_600_000);
  assert.equal(await failure("/index.m3u8?token=1", "/0.ts", { viewer: "new" }), "502 origin-failed");
  assert.deepEqual(await names("/index.m3u8?token=1", "/8.ts"), ["/8.ts"]);
});

for (const [validators, options] of Object.entries({ with: {}, without: withoutValidators }))
  test(`after a new broadcast with the same names no list has a hash of the last one, ${validators} validators`, async (t) => {
    let [broadcast, count, ended] = ["red", 12, true];
    const names = () => Array.from({ length: count }, (_, n) => `${n}.ts`);
    const site: Site = ({ pathname }) =>
      pathname === "/index.m3u8" ? mediaPlaylist(names(), { ended }) : broadcast;
    const origin = await cdn(t, site, options);
    const { hashes, list, clock } = await titleStage(t, [origin.url]);
    for (const n of [0, 4, 8]) await hashes("/index.m3u8", `/${n}.ts`);
    [broadcast, count] = ["blue", 11];
    clock.pass(500);
    for (const n of [0, 1, 8]) {
      const listed = await hashes("/index.m3u8", `/${n}.ts`, { viewer: "b" });
      assert.deepEqual(new Set(listed), new Set([hashOf("blue")]));
    }
    [broadcast, ended] = ["green", false];
    for (const viewer of ["c", "d"]) {
      clock.pass(500);
      const { segments, isLive } = await list("/index.m3u8", "/0.ts", { viewer });
      assert.ok(segments.every(({ sizeBytes }) => sizeBytes === broadcast.length));
      if (viewer === "d") assert.ok(isLive);
    }
  });

test("one replaced segment is noticed when it is requested, and otherwise after manifestMaxAgeMs", async (t) => {
  const bytes = ["a", "b", "c", "d"];
  const origin = await cdn(t, ({ pathname }) =>
    pathname === "/index.m3u8" ? vod(4) : bytes[Number(pathname[1])],
  );
  const { hashes, clock } = await titleStage(t, [origin.url]);
  await hashes("/index.m3u8", "/0.ts");
  bytes[2] = "advert";
  clock.pass(60_000);
  assert.deepEqual(
    (await hashes("/index.m3u8", "/0.ts")).filter((one) => one === hashOf("c")),
    [],
  );
  assert.deepEqual(await hashes("/index.m3u8", "/0.ts"), bytes.map(hashOf));
  bytes[3] = "another";
  clock.pass(500);
  assert.deepEqual(await hashes("/index.m3u8", "/3.ts"), [hashOf("another")]);
  assert.equal(origin.downloads().length, 6);
});
