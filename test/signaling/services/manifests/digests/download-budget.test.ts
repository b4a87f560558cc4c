import assert from "node:assert/strict";
import { test } from "node:test";
import { Caches } from "#signaling/services/manifests/common/cache.ts";
import { Problems } from "#signaling/services/manifests/common/problems.ts";
import { DownloadBudget } from "#signaling/services/manifests/digests/download-budget.ts";
import { AllowedOrigins } from "#signaling/services/manifests/origin/allowed-origins.ts";
import { HandClock } from "#test/support/signaling/manifest-stage.ts";
import { cdn, titleStage } from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const SIZE = 1000;
/** An hour in segments of 4 s. */
const STORED = Array.from({ length: 900 }, (_, n) => `${n}.ts`);
const byPath = ({ pathname }: URL) => pathname.padEnd(SIZE);
const report = (folder: string, files: string[], more = {}) => [
  { folder, files, originBytes: 0, peerBytes: 0, ...more },
];

test("where peers deliver nothing, four viewers cost at most 2 % more in five minutes of 2 s segments", async (t) => {
  const origin = await cdn(t, byPath);
  const { post, clock } = await titleStage(t, [origin.url]);
  const [viewers, segments] = [["a", "b", "c", "d"], 150];
  for (let n = 0; n < segments; n++) {
    for (const viewer of viewers) {
      const loaded = report(`${origin.url}/`, [`${n - 1}.ts`], { originBytes: SIZE });
      await post([`/${n}.ts`], { viewer, address: viewer, live: true, loaded });
    }
    clock.pass(2000);
  }
  const downloads = origin.downloads().length;
  assert.ok(downloads > 0 && downloads <= 0.02 * viewers.length * segments, `${downloads} downloads`);
});

test("a slow moment of the origin starts no download for a viewer whose earlier ones are late, and pauses nothing", async (t) => {
  let release = () => {};
  const delay = new Promise<void>((resolve) => {
    release = resolve;
  });
  const origin = await cdn(t, (url) => delay.then(() => byPath(url)));
  const { post, service, warnings } = await titleStage(t, [origin.url]);
  const folder = `${origin.url}/`;
  await post([], {
    viewer: "first",
    loaded: report(
      folder,
      Array.from({ length: 30 }, (_, n) => `${n}.ts`),
    ),
  });
  const late = [post(["/0.ts"]), post(["/1.ts"])];
  await waitFor(() => service.load().fetchesRunning === 2);
  for (let n = 2; n < 10; n++) late.push(post([`/${n}.ts`]));
  await Promise.all(late.slice(2, -1));
  release();
  await Promise.all(late);
  assert.deepEqual(origin.downloads(), ["/0.ts", "/1.ts", "/9.ts"]);
  for (let n = 10; n < 30; n++) {
    const loaded = report(folder, [], { peerBytes: n > 10 ? SIZE : 0 });
    assert.deepEqual(Object.keys(await post([`/${n}.ts`], { loaded })), [`/${n}.ts`]);
  }
  assert.doesNotMatch(warnings.join(), /paused/);
});

test("viewers of one playlist count as having a segment on any of its CDNs, but not in another rendition or title", async (t) => {
  const [one, other] = [await cdn(t, byPath), await cdn(t, byPath)];
  const { post } = await titleStage(t, [one.url, other.url]);
  await post([], { viewer: "first", loaded: report(`${one.url}/a/720p/`, ["0.ts"]) });
  await post([`${other.url}/b/1080p/0.ts`]);
  await post([`${other.url}/c/720p/0.ts`], { playlist: "/other.m3u8" });
  await post([`${other.url}/b/720p/0.ts`]);
  assert.deepEqual(other.downloads(), ["/b/720p/0.ts"]);
});

test("a report of stored segments costs the origin no request, and a newcomer gets their hashes", async (t) => {
  const origin = await cdn(t, byPath);
  const { post } = await titleStage(t, [origin.url]);
  await post([], { viewer: "holder", waiting: false, loaded: report(`${origin.url}/`, STORED) });
  assert.deepEqual(origin.requests, []);
  for (const path of ["/0.ts", "/899.ts"]) assert.deepEqual(Object.keys(await post([path])), [path]);
  assert.deepEqual(await post(["/900.ts"]), {});
  assert.deepEqual(await post(["/1.ts"], { viewer: "holder" }), {});
});

const CDN = "https://cdn.example";
const PLAYLIST = new URL(`${CDN}/index.m3u8`);
const segmentAt = (path: string) => ({ url: new URL(path, CDN), name: CDN + path });
const viewerAt = (address: string) => ({ address, viewer: address, playlist: PLAYLIST.href });

function openBudget(mappings: ConstructorParameters<typeof AllowedOrigins>[1] = []) {
  const [clock, canonical] = [new HandClock(), (url: string) => url];
  const origins = new AllowedOrigins([CDN], mappings, canonical);
  const problems = new Problems(() => undefined, clock, canonical);
  const parts = { clock, nameOf: canonical, origins, problems, caches: new Caches(), cacheBytes: 1e7 };
  return { clock, budget: new DownloadBudget(parts) };
}

const stored = (folder: string, files = STORED) => ({
  folder: CDN + folder,
  files,
  originBytes: 0,
  peerBytes: 0,
});

test("a newcomer gets the hashes of a stored hour, though the holder reports only once", () => {
  const { clock, budget } = openBudget();
  const by = viewerAt("newcomer");
  budget.reported(viewerAt("holder"), stored("/"));
  for (const file of STORED) {
    const segment = segmentAt(`/${file}`);
    budget.requested(by, segment);
    assert.ok(budget.shouldDownload(by, segment, true), file);
    budget.counter(by, segment)(SIZE);
    budget.settle(by, segment, true);
    budget.reported(by, { ...stored("/", []), peerBytes: SIZE });
    clock.pass(4000);
  }
});

test("the stored titles of 20 visitors at one address all count, and push out no segment that is being played", () => {
  const { budget } = openBudget();
  const titles = Array.from({ length: 20 }, (_, n) => `/title-${n}/`);
  budget.requested(viewerAt("playing"), segmentAt("/played/0.ts"));
  for (const title of titles) budget.reported({ ...viewerAt("office"), viewer: title }, stored(title));
  for (const folder of ["/played/", ...titles])
    assert.ok(budget.shouldDownload(viewerAt("newcomer"), segmentAt(`${folder}0.ts`), true), folder);
});

test("many reports of one title push out their own address's, and otherwise the oldest", () => {
  const { budget } = openBudget();
  const isKnown = () => budget.shouldDownload(viewerAt("newcomer"), segmentAt("/899.ts"), true);
  budget.reported(viewerAt("holder"), stored("/"));
  for (let n = 0; n < 40; n++) budget.reported(viewerAt("office"), stored("/", STORED.slice(0, 20)));
  assert.ok(isKnown());
  budget.reported(viewerAt("home"), stored("/", STORED.slice(0, 20)));
  assert.ok(!isKnown());
});

interface Broadcast {
  readonly viewers: number;
  readonly durationMs: number;
  readonly segments: number;
  /** The share of a hashed segment that a viewer gets from the first one. */
  readonly delivered: (n: number) => number;
  readonly pathOf?: (n: number) => string;
  /** A client has the service download other files of the folder, whenever it may. */
  readonly hasWaster?: boolean;
}

/** Returns the numbers of the segments that were hashed. */
function broadcast({ viewers, durationMs, segments, delivered, pathOf, hasWaster }: Broadcast): number[] {
  const { clock, budget } = openBudget();
  const hashed = new Set<string>();
  const play = (address: string, path: string, share: number) => {
    const [by, segment] = [viewerAt(address), segmentAt(path)];
    budget.requested(by, segment);
    if (!hashed.has(path) && budget.shouldDownload(by, segment, true)) {
      budget.counter(by, segment)(SIZE);
      hashed.add(path);
    }
    budget.settle(by, segment, hashed.has(path));
    const peerBytes = hashed.has(path) ? share * SIZE : 0;
    const folder = new URL(".", segment.url).href;
    budget.reported(by, { folder, files: [], originBytes: SIZE - peerBytes, peerBytes });
  };
  return Array.from({ length: segments }, (_, n) => n).filter((n) => {
    const path = pathOf?.(n) ?? `/${n}.ts`;
    if (hasWaster) for (const address of [`x${n}`, `y${n}`]) play(address, `/other-${n}.ts`, 0);
    for (let at = 0; at < viewers; at++) play(`${at}`, path, at > 0 ? delivered(n) : 0);
    clock.pass(durationMs);
    return hashed.has(path);
  });
}

for (const [durationMs, oneIn] of [
  [2000, 20],
  [6000, 9],
] as const) {
  test(`where peers deliver nothing, five segments of ${durationMs} ms are hashed, and then one in ${oneIn}`, () => {
    for (const viewers of [2, 8])
      assert.deepEqual(broadcast({ viewers, durationMs, segments: 5 + 3 * oneIn, delivered: () => 0 }), [
        ...[0, 1, 2, 3, 4],
        ...[1, 2, 3].map((retry) => 4 + retry * oneIn),
      ]);
  });

  for (const [how, more] of Object.entries({
    "for two viewers": {},
    "with a folder for each segment": { pathOf: (n: number) => `/${n}/video.ts` },
    "beside clients who spend the budget": { hasWaster: true },
  }))
    test(`segments of ${durationMs} ms are hashed again within a minute of a bad spell, ${how}`, () => {
      for (const late of [5, 6, 45]) {
        const resumed = late + 60_000 / durationMs - 1;
        const delivered = (n: number) => Number(n >= late);
        const hashed = broadcast({ viewers: 2, durationMs, segments: resumed + 10, delivered, ...more });
        assert.equal(hashed.filter((n) => n >= resumed).length, 10, `after ${late} late segments`);
      }
    });
}

test("a folder for each segment costs no more than one for all", () => {
  const given = { viewers: 2, durationMs: 2000, segments: 65, delivered: () => 0 };
  assert.deepEqual(broadcast({ ...given, pathOf: (n) => `/${n}/video.ts` }), broadcast(given));
});

test("a late segment just after a pause begins no other", () => {
  const delivered = (n: number) => Number(n >= 24 && n !== 26);
  assert.equal(broadcast({ viewers: 2, durationMs: 2000, segments: 34, delivered }).length, 5 + 10);
});

test("peers that deliver a tenth of each segment do not keep hashing going", () => {
  const { length } = broadcast({ viewers: 2, durationMs: 2000, segments: 110, delivered: () => 0.1 });
  assert.ok(length <= 6 + 2 * 5, `${length} downloads`);
});

test("savings that have paid for a folder's downloads do not pay again for an address", () => {
  const delivered = (n: number) => Number(n < 20);
  const { length } = broadcast({ viewers: 3, durationMs: 2000, segments: 64, delivered });
  assert.equal(length, 2 * 20 + 5);
});

test("a playlist counts as downloaded, but a client's own cannot pause the folder of the segment that it names", () => {
  const { budget } = openBudget();
  const [by, segment] = [viewerAt("a"), segmentAt("/0.ts")];
  budget.counter(by, segment)(SIZE);
  budget.countPlaylist(PLAYLIST, segment.url, 9 * SIZE);
  budget.settle(by, segment, true);
  assert.deepEqual([budget.isWithinLimit(by, segment), budget.totals.fetchedBytes], [true, 10 * SIZE]);
});

test("a playlist is read for 1 MiB and 5 % of its viewers' savings, and otherwise every 50 s", () => {
  const { clock, budget } = openBudget();
  const reads = () => {
    let count = 0;
    for (; count < 9 && budget.mayReadPlaylist(PLAYLIST); count++)
      budget.countPlaylist(PLAYLIST, segmentAt("/0.ts").url, 2 ** 19);
    return count;
  };
  assert.deepEqual([reads(), budget.mayReadPlaylist(new URL("/other.m3u8", CDN))], [2, true]);
  for (const _retry of [1, 2, 3]) {
    clock.pass(50_000);
    assert.equal(reads(), 1);
  }
  budget.reported(viewerAt("a"), {
    folder: `${CDN}/`,
    files: [],
    originBytes: 0,
    peerBytes: 20 * 3 * 2 ** 19,
  });
  assert.equal(reads(), 2);
});

test("the playlist of mapped segments has no budget", () => {
  const { budget } = openBudget([{ type: "url", prefix: `${CDN}/`, url: "http://packager.example/" }]);
  budget.countPlaylist(PLAYLIST, segmentAt("/0.ts").url, 2 ** 22);
  assert.ok(budget.mayReadPlaylist(PLAYLIST));
});
