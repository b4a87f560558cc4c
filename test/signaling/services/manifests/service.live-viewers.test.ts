import assert from "node:assert/strict";
import { test } from "node:test";
import { casesOf, fullTest } from "#test/support/full.ts";
import { broadcaster, ladder, type Playlists, sliding } from "#test/support/signaling/broadcaster-stage.ts";

const isPlaylist = ({ pathname }: URL) => /\.(m3u8|php|mpd)$/.test(pathname);
const viewerOf = ({ href }: URL) => /(ann|bob|cy)\d*/.exec(href)?.[0] ?? "";
const only =
  (write: Playlists): Playlists =>
  (url, edge) =>
    isPlaylist(url) ? write(url, edge) : undefined;
const plain = only((_, edge) => sliding(edge, (n) => `/live/s${n}.ts`));

/** Two renditions, each in its folder; `suffix` ends the URLs of their playlists. */
const renditions = (suffix: (url: URL) => string = () => "") =>
  only((url, edge) => {
    const rendition = /(hi|lo)\/index/.exec(url.pathname)?.[1];
    if (rendition) return sliding(edge, (n) => `/live/${rendition}/s${n}.m4s`);
    if (url.pathname.endsWith("m3u8"))
      return ladder(...["hi", "lo"].map((one) => `${one}/index.m3u8${suffix(url)}`));
    const timeline = `<SegmentTimeline><S t="${2 * (edge - 4)}" d="2" r="3"/></SegmentTimeline>`;
    return `<MPD type="dynamic" availabilityStartTime="2020-01-01T00:00:00Z" minimumUpdatePeriod="PT2S"><Period id="0" start="PT0S">
      <AdaptationSet mimeType="video/mp4"><SegmentTemplate media="$RepresentationID$/s$Number$.m4s" startNumber="${edge - 4}">${timeline}</SegmentTemplate>
      <Representation id="lo" bandwidth="1"/><Representation id="hi" bandwidth="2"/></AdaptationSet></Period></MPD>`;
  });

const adverts = (isAdvert: (n: number) => boolean, folder = "ads") =>
  only((url, edge) =>
    sliding(edge, (n) => (isAdvert(n) ? `/${folder}/${viewerOf(url)}/${n % 16}.ts` : `/live/s${n}.ts`), {
      length: 5,
    }),
  );

const QUERY = ["/live/index.m3u8?auth=ann", "/live/index.m3u8?auth=bob"] as const;

for (const [what, [playlists, viewers, ignorePath = []]] of casesOf(
  Object.entries<readonly [Playlists, readonly [string, string], (readonly string[])?]>({
    "an unknown token in the query": [plain, QUERY],
    "adverts at the live edge": [adverts((n) => n > 17 && n < 20), QUERY],
    "HLS and DASH": [renditions(), ["/live/index.m3u8", "/live/index.mpd"]],
    "session names in the segments' names": [
      only((url, edge) =>
        sliding(edge, (n) => `media_w${viewerOf(url).length}${viewerOf(url).charCodeAt(0)}_${n}.ts`),
      ),
      QUERY,
      ["_w\\d+"],
    ],
    "session names in the segments' folders": [
      only((_, edge) => sliding(edge, (n) => `s${n}.ts`)),
      ["/id=ann/index.m3u8", "/id=bob/index.m3u8"],
      ["/id=\\w+"],
    ],
    "an advert between common segments": [adverts((n) => n === 17, "spots"), QUERY],
    "a CDN's token in the query": [plain, ["/live/index.m3u8?token=ann", "/live/index.m3u8?token=bob"]],
    "a token in the path": [plain, ["/ann/live/index.m3u8", "/bob/live/index.m3u8"]],
    "a script as their playlist": [plain, ["/live.php?user=ann", "/live.php?user=bob"]],
    "media playlists of their own": [renditions(({ search }) => search), QUERY],
  }),
  4,
))
  test(`viewers with ${what} get one manifest, and each segment is fetched once`, async (t) => {
    const live = await broadcaster(t, playlists, { options: { manifestIgnorePath: ignorePath } });
    const stream = await live.streamOf(viewers[0]);
    assert.equal(await live.streamOf(viewers[1]), stream);
    await live.advance(6, viewers);
    const [one, other] = [await live.manifest(viewers[0]), await live.manifest(viewers[1])];
    assert.deepEqual(one, other);
    assert.equal(one.live?.stream, stream);
    assert.ok(one.resources.some(({ path }) => /\D25\./.test(path)));
    const segments = live.sent(/\.(ts|m4s)$/);
    assert.deepEqual(segments, [...new Set(segments)]);
  });

for (const order of casesOf([
  ["free", "premium", "lo/index"],
  ["premium", "lo/index", "free"],
]))
  test(`with required tokens only playlists with the same tracks are one stream: ${order}`, async (t) => {
    const others = renditions(({ search }) => search);
    const playlists: Playlists = (url, edge) =>
      url.pathname.includes("free") ? ladder("lo/index.m3u8") : others(url, edge);
    const live = await broadcaster(t, playlists, { options: { manifestRequireToken: true } });
    const urls = order.map((name) => `/live/${name}.m3u8`);
    for (const url of urls) await live.streamOf(url);
    await live.advance(6, urls);
    const hasHd = async (name: string) =>
      (await live.listed(`/live/${name}.m3u8`)).some((path) => path.includes("hi/"));
    assert.deepEqual(
      [await hasHd("free"), await hasHd("lo/index"), await hasHd("premium")],
      [false, false, true],
    );
    assert.equal(
      await live.streamOf("/live/premium.m3u8?token=bob"),
      await live.streamOf("/live/premium.m3u8"),
    );
  });

test("viewers who arrive together begin one stream, and 20 cost one read of each playlist and no place", async (t) => {
  const options = { manifestMaxPlaylists: 2, manifestMaxPlaylistsPerAddress: 2 };
  const live = await broadcaster(
    t,
    renditions(({ search }) => search),
    { options },
  );
  const urls = Array.from({ length: 20 }, (_, n) => `${live.site}/live/index.m3u8?auth=${n}`);
  const request = (url: string) => live.call("/manifest", { url });
  await Promise.all(urls.slice(0, 5).map(request));
  const before = live.sent(/m3u8/).length;
  const responses = await Promise.all(urls.map(request));
  assert.deepEqual(new Set(responses.map(({ status }) => status)), new Set([200]));
  assert.equal(new Set(responses.map(({ text }) => text)).size, 1);
  assert.equal(live.sent(/m3u8/).length - before, 3 * 15);
});

test("new URLs of a followed stream count towards the fetches of their address, and an unreadable one gets nothing", async (t) => {
  const playlists: Playlists = (url, edge) => (url.search === "?auth=wrong" ? 403 : plain(url, edge));
  const live = await broadcaster(t, playlists, { options: { manifestFetchBurst: 16 } });
  const statuses = [];
  for (const token of ["0", "wrong", "1", "2", "3", "0"])
    statuses.push(
      (await live.call("/manifest", { url: `${live.site}/live/index.m3u8?auth=${token}` })).status,
    );
  assert.deepEqual(statuses, [200, 502, 200, 200, 429, 200]);
});

const channelOf = ({ href }: URL) => /[=h](7|8)\b/.exec(href)?.[1];
const channels = (shared: (n: number) => string | false) =>
  only((url, edge) => sliding(edge, (n) => shared(n) || `/ch${channelOf(url)}/s${n}.ts`, { length: 5 }));
const SCRIPTS = ["/live.php?channel=7", "/live.php?channel=8"] as const;

for (const [what, [playlists, viewers]] of casesOf(
  Object.entries<readonly [Playlists, readonly [string, string]]>({
    "differ by a parameter": [channels(() => false), SCRIPTS],
    "differ by a token alone": [channels(() => false), ["/live.m3u8?token=7", "/live.m3u8?token=8"]],
    "have segments that differ by a parameter": [
      only((url, edge) => sliding(edge, (n) => `get?n=${n}&channel=${channelOf(url)}`)),
      SCRIPTS,
    ],
    "have one rendition in common": [
      only((url, edge) =>
        url.search
          ? ladder("common.m3u8", `ch${channelOf(url)}.m3u8`)
          : sliding(edge, (n) => `${url.pathname.replace(".m3u8", "")}/s${n}.ts`),
      ),
      ["/all.m3u8?channel=7", "/all.m3u8?channel=8"],
    ],
  }),
  2,
))
  test(`channels that ${what} are two streams`, async (t) => {
    const live = await broadcaster(t, playlists);
    const streams = [await live.streamOf(viewers[0]), await live.streamOf(viewers[1])];
    assert.notEqual(streams[0], streams[1]);
    await live.advance(6, viewers);
    assert.deepEqual([await live.streamOf(viewers[0]), await live.streamOf(viewers[1])], streams);
  });

for (const [what, shared] of casesOf(
  Object.entries({
    programme: (n: number) => n < 22 && `/national/s${n}.ts`,
    advert: (n: number) => n > 15 && n < 20 && `/spots/${n - 16}.ts`,
    "test card": (n: number) => n < 22 && "/card.ts",
  }),
))
  test(`channels with the same ${what} are one stream until they part, and then all their viewers move`, async (t) => {
    const live = await broadcaster(t, channels(shared));
    const viewers = [...SCRIPTS, `${SCRIPTS[1]}&user=ann`, `${SCRIPTS[1]}&user=bob`];
    const streams = async () => Promise.all(viewers.map(live.streamOf));
    const first = await live.streamOf(SCRIPTS[0]);
    assert.equal(new Set(await streams()).size, 1);
    await live.advance(12, viewers);
    const [seven, ...eight] = await streams();
    assert.equal(seven, first);
    assert.equal(new Set([first, ...eight]).size, 2);
    assert.ok((await live.listed(SCRIPTS[1])).includes("ch8/s31.ts"));
  });

test("viewers whose playlists began with nothing in common become one stream", async (t) => {
  const live = await broadcaster(
    t,
    adverts((n) => n < 20),
  );
  const first = await live.streamOf(QUERY[0]);
  assert.notEqual(await live.streamOf(QUERY[1]), first);
  await live.advance(6, QUERY);
  assert.equal(await live.streamOf(QUERY[1]), first);
});

fullTest("after a long break with adverts of their own, viewers are in one stream again", async (t) => {
  const live = await broadcaster(
    t,
    adverts((n) => n > 25 && n < 70),
  );
  const viewers = ["ann", "bob"].map((name) => `/live/index.m3u8?token=${name}`);
  const stream = await live.streamOf(viewers[0] ?? "");
  await live.advance(45, viewers);
  await live.advance(10, viewers);
  assert.deepEqual(await Promise.all(viewers.map(live.streamOf)), [stream, stream]);
});

for (const [kind, playlists] of casesOf([
  ["media", plain],
  ["multivariant", renditions(({ search }) => search)],
] as const))
  test(`when the token of a ${kind} playlist expires, its viewer is refused and the stream continues for others`, async (t) => {
    const live = await broadcaster(t, (url, edge) =>
      edge > 22 && viewerOf(url) === "ann" ? 403 : playlists(url, edge),
    );
    const stream = await live.streamOf(QUERY[0]);
    await live.advance(10, QUERY);
    assert.equal((await live.call("/manifest", { url: live.site + QUERY[0] })).status, 502);
    assert.equal(await live.streamOf(QUERY[1]), stream);
    const newest = (await live.listed(QUERY[1])).filter((path) => path.includes("s29."));
    assert.equal(newest.length, kind === "media" ? 1 : 2);
  });

const REAL = "/live/index.m3u8";
const CHOSEN = `${REAL}?chosen`;

for (const [what, write] of casesOf(
  Object.entries<(edge: number) => string>({
    stops: () => sliding(20, (n) => `s${n}.ts`),
    ends: (edge) => sliding(Math.min(edge, 21), (n) => `s${n}.ts`, { ended: edge > 20 }),
    "is delayed": (edge) => sliding(edge - 2, (n) => `s${n}.ts`),
    "turns to other segments": (edge) => sliding(edge, (n) => (n < 20 ? `s${n}.ts` : `other/s${n}.ts`)),
  }),
))
  for (const order of [
    [CHOSEN, REAL],
    [REAL, CHOSEN],
  ])
    test(`a viewer's playlist that ${what} and comes ${order[0] === REAL ? "second" : "first"} does not keep the stream from others`, async (t) => {
      const live = await broadcaster(t, (url, edge) => (url.search ? write(edge) : plain(url, edge)));
      for (const playlist of order) await live.streamOf(playlist);
      await live.advance(order[0] === REAL ? 1 : 14, order);
      const listed = await live.listed(REAL);
      assert.ok(listed.includes(`live/s${live.air.edge - 1}.ts`));
      assert.ok(!listed.includes(`live/other/s${live.air.edge - 1}.ts`));
    });

test("an uploaded multivariant playlist neither adds to a channel nor joins two", async (t) => {
  const live = await broadcaster(t, (url, edge) =>
    url.pathname.startsWith("/uploads/")
      ? ladder("/ch7/index.m3u8", "/ch8/index.m3u8")
      : channels(() => false)(url, edge),
  );
  const seven = await live.manifest("/ch7/index.m3u8");
  await live.manifest("/uploads/both.m3u8");
  assert.deepEqual(await live.manifest("/ch7/index.m3u8"), seven);
  await live.advance(6, ["/ch7/index.m3u8", "/uploads/both.m3u8"]);
  assert.equal(await live.streamOf("/ch7/index.m3u8"), seven.live?.stream);
  assert.ok((await live.listed("/ch8/index.m3u8")).every((path) => path.startsWith("ch8/")));
});

for (const hasValidators of [true, false])
  test(`an event's recording has its hashes without another download, and the next broadcast has its own, ${hasValidators ? "with" : "without"} validators`, async (t) => {
    const event = only((_, edge) =>
      sliding(Math.min(edge, 26), (n) => `s${n}.ts`, { length: 99, ended: edge > 25 }),
    );
    const live = await broadcaster(t, event, { hasValidators, options: { manifestLiveSegments: 3 } });
    await live.streamOf(REAL);
    await live.advance(6, [REAL]);
    const downloads = live.sent(/\.ts$/).length;
    const [recorded] = (await live.play(REAL, new URL("s20.ts", live.site + REAL).href, { live: false }))
      .segments;
    assert.ok(recorded);
    assert.equal(live.sent(/\.ts$/).length, downloads);
    Object.assign(live.air, { edge: 2, take: "second" });
    await live.advance(1);
    const next = await live.manifest(REAL);
    assert.ok(next.live);
    assert.equal(next.resources.length, 3);
    assert.ok(next.resources.every(({ root }) => String(root) !== String(recorded.root)));
  });

for (const hasValidators of [true, false])
  test(`a recording of a broadcast that nobody followed has no hash of the one before, ${hasValidators ? "with" : "without"} validators`, async (t) => {
    const event = only((_, edge) => sliding(20, (n) => `s${n}.ts`, { length: 99, ended: edge === 99 }));
    const live = await broadcaster(t, event, { hasValidators });
    const before = (await live.manifest(REAL)).resources[0] ?? assert.fail();
    await live.advance(50);
    Object.assign(live.air, { edge: 99, take: "second" });
    const [after] = (await live.play(REAL, `/${before.path}`, { live: false })).segments;
    assert.notDeepEqual(after?.root ?? assert.fail(), before.root);
  });

for (const hasValidators of [true, false])
  for (const tokens of casesOf([
    ["preview", "ann", "bob"],
    ["ann", "preview", "bob"],
  ]))
    test(`a token that selects other bytes has a stream of its own: ${tokens}, ${hasValidators ? "with" : "without"} validators`, async (t) => {
      const playlists: Playlists = (url, edge) =>
        isPlaylist(url)
          ? sliding(edge, (n) => `s${n}.ts${url.search}`)
          : url.search === "?token=preview"
            ? "preview"
            : undefined;
      const live = await broadcaster(t, playlists, { hasValidators });
      const viewers = tokens.map((token) => `${REAL}?token=${token}`);
      for (const viewer of viewers) await live.manifest(viewer);
      await live.advance(6, viewers);
      for (const viewer of viewers) {
        const sizes = (await live.manifest(viewer)).resources.map(({ sizeBytes }) => sizeBytes);
        assert.deepEqual(new Set(sizes), new Set([viewer.endsWith("preview") ? 7 : 64]));
      }
      assert.equal(await live.streamOf(`${REAL}?token=ann`), await live.streamOf(`${REAL}?token=bob`));
    });

test("a session name that may lead the origin to another folder is not taken for the others'", async (t) => {
  const playlists = only((_, edge) => sliding(edge, (n) => `s${n}.ts`));
  const live = await broadcaster(t, playlists, { options: { manifestIgnorePath: ["/id=[^/]*"] } });
  assert.notEqual(
    await live.streamOf("/id=1%2F..%2Fuploads/index.m3u8"),
    await live.streamOf("/id=2/index.m3u8"),
  );
});

for (const [name, parameter, hasValidators, between] of [
  ["a viewer whom an ETag has confirmed", "token", true, "bob"],
  ["a viewer whose segment fails", "token", true, "expired"],
  ["any viewer, if nobody declared the parameter", "user", false, "bob"],
] as const)
  test(`other bytes are noticed right after ${name}`, async (t) => {
    const playlists: Playlists = (url, edge) => {
      if (isPlaylist(url)) return sliding(edge, (n) => `s${n}.ts${url.search}`);
      if (url.search.endsWith("expired")) return 403;
      return url.search.endsWith("marked") ? "watermark" : undefined;
    };
    const live = await broadcaster(t, playlists, { hasValidators });
    const streamOf = (viewer: string) => live.streamOf(`${REAL}?${parameter}=${viewer}`);
    const first = await streamOf("ann");
    await live.call("/manifest", { url: `${live.site}${REAL}?${parameter}=${between}` });
    assert.notEqual(await streamOf("marked"), first);
  });
