import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { sleep } from "#sdk/platform/timers.ts";
import { openStreamSite, SEGMENT_BYTES, type TestSegment } from "#test/support/client/stream-site.ts";
import { inVirtualTime } from "#test/support/client/virtual-site.ts";
import { casesOf } from "#test/support/full.ts";
import { holdResponses } from "#test/support/hold-responses.ts";
import { isProbe } from "#test/support/test-origin-log.ts";

/* A segment that no peer has costs the origin one request, as it does without Rivulet. */

const FILM = "/film/index.m3u8";
const COUNT = 12;

/** As a player that names the next five. */
function named(segments: readonly TestSegment[], more = {}): TestSegment[] {
  return segments.map((one, at) => ({
    ...one,
    ...more,
    segments: segments.slice(at, at + 6).map(({ path }) => ({ url: path })),
  }));
}

async function openCatalogue(t: TestContext, isMapped = true) {
  const site = await inVirtualTime(openStreamSite)(t, (url) =>
    isMapped ? { origins: [], originMap: [`${url}/film/=${url}/map/`] } : {},
  );
  const { files, log } = site.origin;
  const publish = (rendition = "hd") => {
    const segments = site.film("/film", COUNT, (n) => `${rendition}-${n}.ts`);
    for (const { path, bytes } of segments) files.set(path.replace("film", "map"), bytes);
    return segments;
  };
  /** Resolves with the requests beyond one for each segment and the access checks, and the segments that peers sent. */
  async function newcomer(segments: readonly TestSegment[]) {
    const viewer = site.viewer();
    log.reset();
    await viewer.follow(FILM, segments);
    const requests = log
      .requests()
      .filter(({ path, range }) => /^\/film\/.*\.ts/.test(path) && !isProbe(range));
    return {
      extra: requests.length - segments.length,
      shared: viewer.rivulet.stats.peerBytes / SEGMENT_BYTES,
    };
  }
  return { ...site, publish, newcomer };
}

// Where a peer has anything, the newcomer's own segment is compared with the service's hashes. A mapped folder needs no request for that.
for (const [what, holds, expected] of casesOf(
  [
    ["a later part", (n: number) => n >= 5 && n < 9, { extra: 1, shared: 4 }],
    ["only the first segment", (n: number) => n === 0, { extra: 0, shared: 0 }],
    ["all", () => true, { extra: 1, shared: 11 }],
    ["the beginning", (n: number) => n < 4, { extra: 1, shared: 3 }],
  ] as const,
  2,
))
  test(`beside a holder of ${what}, the service requests only what that sends`, async (t) => {
    const { publish, viewer, newcomer } = await openCatalogue(t);
    const segments = publish();
    await viewer().load(
      FILM,
      segments.filter((_, n) => holds(n)),
    );
    assert.deepEqual(await newcomer(named(segments)), expected);
  });

for (const [what, rendition, extra] of [
  ["another rendition", "sd", 0],
  ["an old encoding", "hd", 1],
] as const)
  test(`beside a holder of ${what}, the service requests no segment for it`, async (t) => {
    const { publish, viewer, newcomer } = await openCatalogue(t);
    await viewer().load(FILM, publish(rendition));
    assert.deepEqual(await newcomer(named(publish())), { extra, shared: 0 });
  });

test("a segment that the player has loaded out of order, and keeps, needs no hashes", async (t) => {
  const { publish, viewer, origin } = await openCatalogue(t);
  const segments = named(publish());
  await viewer().load(FILM, segments);
  const [probed] = segments.splice(8, 1) as [TestSegment];
  origin.log.reset();
  await viewer().follow(FILM, [{ ...probed, segments: [{ url: probed.path }] }, ...segments], 2);
  assert.equal(origin.log.requests().filter(({ path }) => path === probed.path).length, 1);
});

test("a viewer whose peers lack its segments reports only its first ones, so that the service can compare URLs", async (t) => {
  const { publish, viewer } = await openCatalogue(t);
  const segments = named(publish());
  await viewer().load(FILM, segments.slice(0, 1));
  const newcomer = viewer();
  await newcomer.follow(FILM, segments);
  assert.equal(newcomer.serviceRequests().length, 2);
});

test("a viewer who has rewound a live stream requests no hashes of what its peers lack", async (t) => {
  const { publish, viewer, newcomer } = await openCatalogue(t);
  const segments = publish();
  await viewer().load(FILM, named(segments.slice(-2), { live: true }));
  assert.deepEqual(await newcomer(named(segments.slice(0, 6), { live: true, latencyMs: 600_000 })), {
    extra: 0,
    shared: 0,
  });
});

test("without an origin map, savings do not pay for downloads of what no peer has", async (t) => {
  const { publish, viewer, copies } = await openCatalogue(t, false);
  const segments = publish();
  await viewer().load(FILM, segments.slice(0, 8));
  for (const _ of ["its savings pay for the downloads", "these are a profit"])
    await viewer().follow(FILM, named(segments).slice(0, 8));
  await viewer().follow(FILM, named(segments));
  assert.deepEqual(copies(segments.slice(8)), [1, 1, 1, 1]);
});

test("a viewer waits for the segment that a peer is loading", async (t) => {
  const { publish, viewer, copies, origin } = await openCatalogue(t);
  const segments = named(publish());
  const [ann, bob] = [viewer(), viewer()];
  await ann.load(FILM, segments.slice(0, 2));
  await bob.follow(FILM, segments.slice(0, 2));
  const [third] = segments.slice(2) as [TestSegment];
  const release = holdResponses(origin, third.path);
  const loading = ann.play(FILM, [third]);
  await sleep(100);
  const waiting = bob.play(FILM, [third]);
  await sleep(1000);
  release();
  await Promise.all([loading, waiting]);
  assert.deepEqual(copies([third]), [1]);
});

for (const [behindMs, isAtEdge] of [
  [30_000, true],
  [30_001, false],
] as const)
  test(`${behindMs} ms behind the live edge, a viewer requests ${isAtEdge ? "" : "no "}hashes of what its peers lack`, async (t) => {
    const { publish, viewer, origin } = await openCatalogue(t);
    const segments = publish();
    await viewer().load(FILM, named(segments.slice(-1), { live: true }));
    const newcomer = viewer();
    await newcomer.follow(FILM, named(segments.slice(0, 1), { live: true, latencyMs: 600_000 }));
    origin.log.reset();
    // The buffer is not behind the edge.
    const playback = { live: true, dueInMs: 8000, latencyMs: behindMs + 8000 };
    await newcomer.load(FILM, named(segments.slice(1, 2), playback));
    const isHashed = origin.log.requests().some(({ path }) => path.startsWith("/map/"));
    assert.equal(isHashed, isAtEdge);
  });
