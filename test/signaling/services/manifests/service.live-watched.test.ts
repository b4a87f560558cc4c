import assert from "node:assert/strict";
import { test } from "node:test";
import { casesOf } from "#test/support/full.ts";
import { broadcaster, ladder, type Playlists, sliding } from "#test/support/signaling/broadcaster-stage.ts";
import { serve } from "#test/support/signaling/manifest-stage.ts";

const MASTER = "/live/index.m3u8";
const WATCHED = { watched: "1" };
const MAP = { head: '#EXT-X-MAP:URI="init.mp4"\n' };

/** Three renditions. `write`: the media playlist of one. */
const renditions =
  (write = (edge: number, _rendition: string) => sliding(edge, (n) => `s${n}.m4s`, MAP)): Playlists =>
  ({ pathname, search }, edge) => {
    if (pathname === MASTER) return ladder(...["hi", "mid", "lo"].map((one) => `${one}/index.m3u8${search}`));
    return pathname.endsWith("m3u8") ? write(edge, pathname.split("/")[2] ?? "") : undefined;
  };
const files = (rendition: string, from: number, to: number) => [
  `live/${rendition}/init.mp4`,
  ...Array.from({ length: to - from }, (_, at) => `live/${rendition}/s${from + at}.m4s`),
];

test("until a track is watched the live manifest is empty, and nothing is hashed", async (t) => {
  const live = await broadcaster(t, renditions());
  const { live: stream, resources } = await live.manifest(MASTER, WATCHED);
  assert.deepEqual([typeof stream?.stream, resources], ["string", []]);
  await live.advance(5, [MASTER], WATCHED);
  assert.deepEqual([live.sent(/\.m(4s|p4)/), live.clock.timers], [[], 0]);
});

test("a watched track is listed from the viewers' position on, each segment for one download", async (t) => {
  const live = await broadcaster(t, renditions());
  assert.deepEqual((await live.play(MASTER, "/live/mid/s18.m4s")).paths, ["/live/mid/s18.m4s"]);
  assert.deepEqual(await live.listed(MASTER, WATCHED), files("mid", 18, 20));
  await live.play(MASTER, "/live/mid/s17.m4s");
  await live.advance(3, [MASTER], WATCHED);
  assert.deepEqual(await live.listed(MASTER, WATCHED), files("mid", 18, 23));
  assert.equal(live.sent(/\.m(4s|p4)/).length, 7);
});

for (const [what, nameOf] of casesOf(
  Object.entries({
    numbers: (n: number) => `s${n}.m4s`,
    hashes: (n: number) => `${"qwertyuiopasdfghjklzxcvbnm".slice(n % 7, 9 + (n % 17))}${n}x.m4s`,
  }),
))
  test(`after a switch between renditions named by ${what}, the new one is listed immediately and the old one ends after 90 s`, async (t) => {
    const live = await broadcaster(
      t,
      renditions((edge) => sliding(edge, nameOf)),
    );
    const play = (rendition: string) => live.play(MASTER, `/live/${rendition}/${nameOf(live.air.edge - 1)}`);
    const listed = async () =>
      new Set((await live.listed(MASTER, WATCHED)).map((path) => path.split("/")[1]));
    await play("hi");
    await listed();
    await live.advance(10, [MASTER], WATCHED);
    await play("lo");
    assert.deepEqual(await listed(), new Set(["hi", "lo"]));
    await live.advance(20, [MASTER], WATCHED);
    await play("lo");
    await live.advance(22, [MASTER], WATCHED);
    assert.deepEqual(await listed(), new Set(["lo"]));
    assert.deepEqual([live.sent(/mid.*m4s/).length, live.sent(/lo\/.*m4s/).length], [0, 43]);
    await live.advance(31);
    assert.equal(live.clock.timers, 0);
  });

test("a plain request follows all renditions in the same stream, until only watchers are left", async (t) => {
  const live = await broadcaster(t, renditions(), { options: { manifestIdleMs: 10_000 } });
  await live.play(`${MASTER}?auth=ann`, "/live/lo/s19.m4s");
  const whole = await live.manifest(`${MASTER}?auth=bob`);
  assert.equal(whole.resources.length, 15);
  assert.deepEqual(await live.manifest(`${MASTER}?auth=ann`, WATCHED), whole);
  await live.advance(6, [`${MASTER}?auth=ann`], WATCHED);
  const listed = await live.listed(`${MASTER}?auth=ann`, WATCHED);
  assert.deepEqual(
    listed.filter((path) => path.endsWith(".m4s")),
    files("lo", 21, 26).slice(1),
  );
});

test("viewers with tokens join a stream of which another rendition is watched, or none", async (t) => {
  const signed: Playlists = (url, edge) =>
    renditions(() => sliding(edge, (n) => `s${n}.m4s${url.search}`))(url, edge);
  const live = await broadcaster(t, signed);
  const streamOf = async (name: string) =>
    (await live.manifest(`${MASTER}?token=${name}`, WATCHED)).live?.stream;
  const stream = await streamOf("ann");
  await live.advance(8);
  assert.equal(await streamOf("bob"), stream);
  await live.play(`${MASTER}?token=bob`, "/live/lo/s27.m4s?token=bob");
  await live.advance(8);
  await live.play(`${MASTER}?token=cy`, "/live/mid/s35.m4s?token=cy");
  assert.deepEqual([await streamOf("cy"), await streamOf("dee")], [stream, stream]);
  const sent = live.sent(/m4s/).map((url) => url.replace(/\?.*/, ""));
  assert.deepEqual([live.sent(/hi.*m4s/), sent], [[], [...new Set(sent)]]);
});

test("a viewer who joined before anything was hashed leaves when the stream's bytes turn out to be others", async (t) => {
  const live = await broadcaster(t, (url, edge) =>
    url.pathname === MASTER
      ? sliding(edge, (n) => `s${n}.ts${url.search}`)
      : url.search === "?token=preview"
        ? "preview"
        : undefined,
  );
  for (const token of ["preview", "ann"]) await live.manifest(`${MASTER}?token=${token}`, WATCHED);
  await live.play(`${MASTER}?token=ann`, "/live/s19.ts?token=ann");
  const { resources } = await live.manifest(`${MASTER}?token=ann`, WATCHED);
  assert.deepEqual(
    resources.map(({ sizeBytes }) => sizeBytes),
    [64],
  );
});

test("a segment that neither our copy of a live playlist nor the origin has yet gets an empty list", async (t) => {
  const live = await broadcaster(t, (url, edge) => renditions()(url, edge) ?? 404);
  assert.deepEqual((await live.play(MASTER, "/live/lo/s20.m4s")).paths, []);
});

test("a viewer far behind the live edge gets segment lists, with what was hashed at the edge", async (t) => {
  const dvr = renditions((edge) => sliding(edge, (n) => `s${n}.m4s`, { length: 500 }));
  const live = await broadcaster(t, dvr, { options: { manifestLiveSegments: 3 } });
  live.air.edge = 200;
  const far = await live.play(MASTER, "/live/lo/s5.m4s", { sequence: 5 });
  assert.deepEqual(far.paths, ["/live/lo/s5.m4s"]);
  await live.advance(2, [MASTER], WATCHED);
  assert.equal(live.sent(/m4s/).length, 1, "nobody watches the live edge");
  await live.play(MASTER, "/live/lo/s201.m4s");
  await live.manifest(MASTER, WATCHED);
  await live.advance(8, [MASTER], WATCHED);
  const downloads = live.sent(/m4s/).length;
  assert.equal((await live.play(MASTER, "/live/lo/s202.m4s")).paths[0], "/live/lo/s202.m4s");
  assert.equal(live.sent(/m4s/).length, downloads);
});

test("after an encoder restart, a DVR window has no hash of the broadcast before", async (t) => {
  const dvr = renditions((edge) => sliding(edge, (n) => `s${n}.m4s`, { length: 500 }));
  const live = await broadcaster(t, dvr, { hasValidators: false });
  live.air.edge = 40;
  const [before] = (await live.play(MASTER, "/live/lo/s5.m4s", { sequence: 5 })).segments;
  Object.assign(live.air, { edge: 0, take: "second" });
  // Nothing in these responses shows a change, so a segment is downloaded again after manifestMaxAgeMs.
  await live.advance(30);
  const [after] = (await live.play(MASTER, "/live/lo/s5.m4s", { sequence: 5 })).segments;
  assert.notDeepEqual(after?.root ?? assert.fail(), before?.root);
});

test("live segments that are byte ranges of a growing file come in segment lists", async (t) => {
  const ranges = renditions((edge) => sliding(edge, (n) => `#EXT-X-BYTERANGE:2000@${2000 * n}\nall.mp4`));
  const live = await broadcaster(t, ranges);
  const offsets = async (sequence: number) => {
    const range = { offset: 2000 * sequence, sizeBytes: 2000 };
    return (await live.play(MASTER, "/live/lo/all.mp4", { range, sequence })).segments.map(
      ({ offset }) => offset,
    );
  };
  assert.deepEqual([await offsets(18), await offsets(19)], [[36_000], [38_000]]);
  await live.advance(1);
  assert.deepEqual(await offsets(20), [40_000]);
  assert.equal(live.sent(/all\.mp4/).length, 3);
});

test("the live manifest is of the host of most segments, and other hosts come in segment lists", async (t) => {
  const cdn = await serve(t, (_request, response) => response.end("bytes"));
  const hosts = renditions((edge, one) =>
    sliding(edge, (n) => `${one === "hi" ? "" : `${cdn}/${one}`}s${n}.m4s`),
  );
  const live = await broadcaster(t, hosts, { alsoAllowed: [cdn] });
  await live.play(MASTER, `${cdn}/los19.m4s`);
  const manifest = await live.manifest(MASTER, WATCHED);
  assert.deepEqual([manifest.base, manifest.resources.length], [`${cdn}/`, 1]);
  assert.deepEqual((await live.play(MASTER, "/live/hi/s19.m4s")).paths, ["/live/hi/s19.m4s"]);
  assert.deepEqual(await live.manifest(MASTER, WATCHED), manifest);
});

for (const hasValidators of [true, false])
  test(`an event that ends is listed as a recording, and live again with the next broadcast, ${hasValidators ? "with" : "without"} validators`, async (t) => {
    const event = renditions((edge) =>
      sliding(Math.min(edge, 22), (n) => `s${n}.m4s`, { length: 99, ended: edge > 21 }),
    );
    const live = await broadcaster(t, event, { hasValidators });
    await live.play(MASTER, "/live/lo/s18.m4s");
    await live.advance(3, [MASTER], WATCHED);
    for (const path of files("lo", 18, 22).slice(1))
      assert.deepEqual((await live.play(MASTER, `/${path}`, { live: false })).paths, [`/${path}`]);
    assert.deepEqual(await live.listed(MASTER, WATCHED), []);
    assert.equal(live.sent(/m4s/).length, hasValidators ? 4 : 5);
    Object.assign(live.air, { edge: 2, take: "second" });
    await live.advance(1, [MASTER], WATCHED);
    assert.deepEqual((await live.play(MASTER, "/live/lo/s2.m4s", { sequence: 2 })).paths, [
      "/live/lo/s2.m4s",
    ]);
    assert.ok((await live.listed(MASTER, WATCHED)).every((path) => /s[0-2]\./.test(path)));
    assert.ok((await live.listed(MASTER, WATCHED)).includes("live/lo/s2.m4s"));
  });

test("a plain request finds the next broadcast of a stream whose watched track has ended", async (t) => {
  const event = renditions((edge) => sliding(20, (n) => `s${n}.m4s`, { ended: edge === 21 }));
  const live = await broadcaster(t, event);
  await live.play(MASTER, "/live/lo/s19.m4s");
  await live.advance(1);
  assert.equal(live.clock.timers, 0);
  await live.advance(1);
  assert.ok((await live.manifest(MASTER)).live);
});

test("a request for the watched tracks of a recording hashes nothing", async (t) => {
  const live = await broadcaster(
    t,
    renditions((edge) => sliding(edge, (n) => `s${n}.m4s`, { ended: true })),
  );
  assert.deepEqual([await live.listed(MASTER, WATCHED), live.sent(/m4s/)], [[], []]);
});

test("the log says once when viewers' segments have session names that no rule covers", async (t) => {
  const playlists = renditions((edge) => sliding(edge, (n) => `media_w1000001_${n}.ts`));
  const live = await broadcaster(t, (url, edge) => playlists(url, edge) ?? url.pathname.replace(/_w\d+/, ""));
  for (let n = 10; n < 20; n++)
    for (const viewer of ["w2000002", "w3000003"]) {
      const url = `${live.site}/live/lo/media_${viewer}_${n}.ts`;
      const [wanted, first] = [[{ url, sequence: n }], [{ url, root: `of ${n}` }]];
      await live.call(
        "/segments",
        { playlist: live.site + MASTER },
        { viewer, live: true, connected: true, waiting: true, wanted, first, loaded: [] },
      );
    }
  const told = live.warnings.filter((line) => line.includes("--manifest-ignore-path"));
  assert.equal(told.length, 1);
});
