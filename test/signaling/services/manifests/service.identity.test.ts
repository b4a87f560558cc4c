import assert from "node:assert/strict";
import { test } from "node:test";
import { fullTest } from "#test/support/full.ts";
import { mediaPlaylist } from "#test/support/signaling/manifest-stage.ts";
import { cdn, hashOf, paths, type Site, titleStage } from "#test/support/signaling/title-stage.ts";

const FOUR = ["0.ts", "1.ts", "2.ts", "3.ts"];
const RULES = { manifestIgnoreQuery: ["auth"], manifestIgnorePath: ["/s-[^/]+", "_w\\d{1,9}"] };
const withoutValidators = { etagOf: () => undefined };

/** A file's URL for viewer `v`. */
const STYLES: Record<string, (v: number, name: string) => string> = {
  "a CDN's signature": (v, name) => `/film/${name}?Expires=${v}&Signature=${v}&Key-Pair-Id=k`,
  "a token of the site's own": (v, name) => `/film/${name}?auth=${v}`,
  "a session in the path": (v, name) => `/s-${v}/film/${name}`,
  "a session in the file name": (v, name) => `/film/${name.replace(".", `_w${v}.`)}`,
};

for (const [style, urlOf] of Object.entries(STYLES))
  for (const [validators, options] of Object.entries({ with: {}, without: withoutValidators }))
    test(`viewers with ${style} cost one copy together, ${validators} validators`, async (t) => {
      const origin = await cdn(t, ({ pathname }) => /\/(\d)[._]/.exec(pathname)?.[1], options);
      const { hashes } = await titleStage(t, [origin.url], RULES);
      const watch = (v: number) =>
        hashes(
          FOUR.map((name) => urlOf(v, name)),
          { viewer: `${v}`, playlist: urlOf(v, "index.m3u8") },
        );
      const lists = [...(await Promise.all([1, 2, 3].map(watch))), await watch(4)];
      assert.deepEqual(lists, Array(4).fill(["0", "1", "2", "3"].map(hashOf)));
      // Without validators, one segment has to show that a viewer's URLs get the same bytes.
      assert.equal(origin.downloads().length, validators === "with" ? 4 : 4 + 3);
    });

for (const isSigned of [false, true])
  test(`HLS, DASH and playlists with stitched adverts share their ${isSigned ? "signed" : "plain"} segments`, async (t) => {
    const origin = await cdn(t, ({ pathname }) => pathname);
    const { hashes } = await titleStage(t, [origin.url]);
    const film = ["/0.m4s", "/1.m4s", "/2.m4s"];
    for (const playlist of ["/film.m3u8", "/film.mpd", "/ann.m3u8", "/bob.m3u8"]) {
      const played = playlist.startsWith("/film")
        ? film
        : [...film.slice(0, 2), `/ads${playlist}.ts`, ...film.slice(2)];
      const query = isSigned ? `?token=${hashOf(playlist)}` : "";
      assert.deepEqual(
        await hashes(
          played.map((path) => path + query),
          { playlist, viewer: playlist },
        ),
        played.map(hashOf),
      );
    }
    assert.deepEqual(origin.downloads(), [...film, "/ads/ann.m3u8.ts", "/ads/bob.m3u8.ts"]);
  });

for (const [validators, options] of Object.entries({ with: {}, without: withoutValidators }))
  test(`segments that only an ignored query tells apart get their own hashes, ${validators} validators`, async (t) => {
    const origin = await cdn(t, ({ search }) => search, options);
    const { hashes } = await titleStage(t, [origin.url]);
    const queries = ["?token=0", "?token=1"];
    assert.deepEqual(await hashes(queries.map((query) => `/part.ts${query}`)), queries.map(hashOf));
    assert.deepEqual(await hashes(["/part.ts?token=1&CMCD=a"]), [hashOf("?token=1")]);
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
      const site: Site = ({ pathname, search }) =>
        (pathname + search).includes("evil") ? "evil" : pathname.slice(-4);
      const origin = await cdn(t, site, options);
      const { hashes } = await titleStage(t, [origin.url], RULES);
      for (const _turn of ["before the honest viewer", "after"]) {
        assert.deepEqual(await hashes([segment], { playlist, viewer: "evil" }), [hashOf("evil")]);
        assert.deepEqual(
          await hashes(FOUR.map(honest), { playlist: honest("index.m3u8") }),
          FOUR.map(hashOf),
        );
      }
    });

test("a query that the player adds is sent to the origin, and its bytes are listed for no other viewer", async (t) => {
  const origin = await cdn(t, ({ search }) => `0${search}`);
  const { hashes } = await titleStage(t, [origin.url]);
  assert.deepEqual(await hashes(["/0.ts?token=evil"]), [hashOf("0?token=evil")]);
  assert.deepEqual(await hashes(["/0.ts"], { viewer: "b" }), [hashOf("0")]);
});

const signed = (from: number, to: number, token: string) => paths(from, to, (n) => `/${n}.ts?token=${token}`);

test("where the signature selects the bytes, each viewer gets the hashes of their own, and the log says so", async (t) => {
  const origin = await cdn(t, ({ pathname, search }) => pathname + search);
  const { hashes, clock, warnings } = await titleStage(t, [origin.url]);
  for (let n = 0; n < 6; n++)
    for (const viewer of n % 2 ? ["a", "b"] : ["b", "a"]) {
      const wanted = signed(n, n + 4, viewer);
      assert.deepEqual(await hashes(wanted, { viewer }), wanted.map(hashOf));
      clock.pass(2000);
    }
  assert.equal(warnings.filter((line) => line.includes("different bytes")).length, 1);
});

test("nor does a viewer get another's watermarked segments further ahead, after some of their own", async (t) => {
  const origin = await cdn(t, ({ search }) => search);
  const { hashes } = await titleStage(t, [origin.url]);
  await hashes(signed(4, 8, "b"), { viewer: "b" });
  assert.deepEqual(new Set(await hashes(signed(0, 8, "a"))), new Set([hashOf("?token=a")]));
});

fullTest(
  "an origin with an ETag for each signature soon gets no more revalidations, as each is a download",
  async (t) => {
    const origin = await cdn(t, ({ pathname }) => pathname, { etagOf: (_body, { href }) => hashOf(href) });
    const { list, clock } = await titleStage(t, [origin.url]);
    for (let n = 0; n < 37; n++) {
      for (const viewer of ["a", "b", "c"]) await list(signed(n, n + 4, viewer), { viewer });
      clock.pass(4000);
    }
    assert.equal(origin.downloads().length, 40 + 5);
  },
);

test("who cannot read the segments gets no hashes, and harms no other viewer", async (t) => {
  const origin = await cdn(t, ({ pathname, search }) => (search === "?token=good" ? pathname : 403));
  const { failure, names } = await titleStage(t, [origin.url]);
  const playlist = "/index.m3u8?token=good";
  for (const _turn of ["before they are hashed", "after"]) {
    assert.equal(await failure(paths(0, 4), { playlist }), "502 origin-failed");
    assert.equal(await failure(signed(0, 4, "old"), { playlist }), "502 origin-failed");
    assert.deepEqual(await names(signed(0, 4, "good"), { playlist }), signed(0, 4, "good"));
  }
});

test("when a playlist's signature expires its viewers keep their lists", async (t) => {
  const origin = await cdn(t, ({ pathname }) => (pathname === "/index.m3u8" ? 403 : pathname));
  const { names } = await titleStage(t, [origin.url]);
  assert.deepEqual(await names(["/8.ts"], { playlist: "/index.m3u8?token=old" }), ["/8.ts"]);
});

for (const [validators, options] of Object.entries({ with: {}, without: withoutValidators }))
  test(`after a new broadcast with the same names no list has a hash of the last one, ${validators} validators`, async (t) => {
    let broadcast = "red";
    const site: Site = ({ pathname }) =>
      pathname === "/index.m3u8" ? mediaPlaylist(paths(0, 11)) : broadcast;
    const origin = await cdn(t, site, options);
    const { hashes, clock } = await titleStage(t, [origin.url]);
    for (const n of [0, 4, 8]) await hashes(paths(n, n + 4));
    broadcast = "blue";
    clock.pass(500);
    for (const n of [0, 1, 8])
      assert.deepEqual(new Set(await hashes(paths(n, n + 8), { viewer: "b" })), new Set([hashOf("blue")]));
    broadcast = "green";
    for (const viewer of ["c", "d"]) {
      clock.pass(500);
      const wanted = paths(0, 8).map((url, sequence) => ({ url, sequence }));
      assert.deepEqual(new Set(await hashes(wanted, { viewer, live: true })), new Set([hashOf("green")]));
    }
  });

test("one replaced segment is noticed when it is requested, and otherwise after manifestMaxAgeMs", async (t) => {
  const bytes = ["a", "b", "c", "d"];
  const origin = await cdn(t, ({ pathname }) => bytes[Number(pathname[1])]);
  const { hashes, clock } = await titleStage(t, [origin.url]);
  await hashes(paths(0, 4));
  bytes[2] = "advert";
  clock.pass(60_000);
  assert.deepEqual(await hashes(paths(0, 4)), bytes.map(hashOf));
  bytes[3] = "another";
  clock.pass(500);
  assert.deepEqual(await hashes(["/3.ts"]), [hashOf("another")]);
  assert.equal(origin.downloads().length, 6);
});
