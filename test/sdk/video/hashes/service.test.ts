import assert from "node:assert/strict";
import { test } from "node:test";
import { concatBytes } from "#sdk/base/bytes.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { RECHECK_MS } from "#signaling/services/manifests/digests/access.ts";
import { inVirtualTime } from "#test/support/client/virtual-site.ts";
import { forgetSaid } from "#test/support/forget-said.ts";
import { fullTest } from "#test/support/full.ts";
import { bytesOf } from "../../../support/client/sample.ts";
import { openStreamSite, SEGMENT_BYTES, type TestSegment } from "../../../support/client/stream-site.ts";
import { waitFor } from "../../../support/wait-for.ts";

const openStream = inVirtualTime(openStreamSite);

const FILM = "/film/index.m3u8";

test("a viewer who is alone costs the origin nothing extra, and never contacts the service", async (t) => {
  const { film, viewer, origin } = await openStream(t, {});
  const segments = film("/film");
  const alice = viewer();
  await alice.play(FILM, segments);
  assert.deepEqual(
    origin.log.requests().map(({ path }) => path),
    segments.map(({ path }) => path),
  );
  assert.deepEqual([alice.serviceRequests(), alice.of("problem")], [[], []]);
});

test("later viewers take a title from the first, and the origin sends one more copy for all", async (t) => {
  const { film, viewer, copies } = await openStream(t, {});
  // Names that show no order.
  const segments = film("/film", 8, (number) => `${"qwertzui"[number]}.ts`);
  await viewer().load(FILM, segments);
  for (const later of [viewer(), viewer()]) {
    await later.follow(FILM, segments);
    assert.equal(later.rivulet.stats.peerBytes, 7 * SEGMENT_BYTES);
    assert.deepEqual(later.of("problem"), []);
  }
  assert.deepEqual(copies(segments.slice(1)), Array(7).fill(2));
});

test("a title is hashed from the playhead on", async (t) => {
  const { film, viewer, copies } = await openStream(t, {});
  const segments = film("/film", 20);
  await viewer().load(FILM, segments);
  await viewer().follow(FILM, segments.slice(6, 9));
  assert.deepEqual(copies([...segments.slice(0, 6), ...segments.slice(14)]), Array(12).fill(1));
});

test("a first viewer's altered segment reaches nobody", async (t) => {
  const { film, viewer, origin } = await openStream(t, {});
  const segments = film("/film", 4);
  const mallory = viewer();
  await mallory.load(FILM, segments.slice(0, 1));
  for (const { path } of segments.slice(1))
    await mallory.rivulet.keep(path, bytesOf(SEGMENT_BYTES, 9), {
      playback: { dueInMs: 0, playlist: origin.url + FILM },
    });
  const bob = viewer({ patienceMs: 0 });
  await bob.load(FILM, segments.slice(0, 1));
  await waitFor(() => bob.serviceRequests().length > 0);
  await bob.play(FILM, segments.slice(1), 1500);
  assert.equal(bob.rivulet.stats.peerBytes, 0);
});

test("byte ranges of one file are shared and hashed one by one", async (t) => {
  const { film, playlist, viewer, origin } = await openStream(t, {});
  const parts = film("/parts", 12);
  origin.files.set("/film/all.mp4", concatBytes(parts.map(({ bytes }) => bytes)));
  const segments = parts.map(({ bytes }, at) => ({
    path: "/film/all.mp4",
    bytes,
    offset: at * SEGMENT_BYTES,
  }));
  playlist(FILM, segments);
  const alice = viewer();
  await alice.load(FILM, segments.slice(0, 4));
  const bob = viewer();
  await bob.follow(FILM, segments.slice(0, 4));
  assert.equal(bob.rivulet.stats.peerBytes, 3 * SEGMENT_BYTES);
  // Listed, and on no peer.
  await bob.load(FILM, segments.slice(4, 5));
  await bob.play(FILM, segments.slice(5, 6), 1000);
  assert.deepEqual(
    origin.log.requests("/film/all.mp4").filter(({ status }) => status !== 206),
    [],
  );
  assert.deepEqual(bob.of("problem"), []);
});

const withQuery = (segments: readonly TestSegment[], query: string) =>
  segments.map((one) => ({ ...one, path: `${one.path}?${query}` }));

test("viewers with their own playlists and adverts share the film between them", async (t) => {
  const { film, playlist, viewer } = await openStream(t, { manifestIgnoreQuery: ["auth"] });
  const segments = film("/film");
  const stitched = (name: string) => {
    const own = withQuery(segments, `auth=${name}`);
    const all = [...own.slice(0, 4), ...film(`/advert-${name}`, 1), ...own.slice(4)];
    playlist(`/session/${name}.m3u8`, all);
    return all;
  };
  await viewer().load("/session/alice.m3u8", stitched("alice"));
  const bob = viewer();
  await bob.follow("/session/bob.m3u8", stitched("bob"), 2);
  assert.equal(bob.rivulet.stats.peerBytes, 6 * SEGMENT_BYTES);
});

test("`streamId` lets viewers meet whose URLs have nothing in common", async (t) => {
  const { film, playlist, viewer, origin } = await openStream(t, {});
  const segments = film("/a", 4);
  const copy = segments.map((one) => ({ ...one, path: one.path.replace("/a/", "/b/") }));
  for (const { path, bytes } of copy) origin.files.set(path, bytes);
  playlist("/b/index.m3u8", copy);
  const streamId = () => "episode 7";
  await viewer({ streamId }).load("/a/index.m3u8", segments);
  const bob = viewer({ streamId });
  await bob.follow("/b/index.m3u8", copy);
  assert.equal(bob.rivulet.stats.peerBytes, 3 * SEGMENT_BYTES);
});

fullTest("viewers of different titles stay alone", async (t) => {
  const { film, viewer, server } = await openStream(t, {});
  const viewers = [viewer(), viewer(), viewer()];
  for (const [at, one] of viewers.entries()) await one.play(`/${at}/index.m3u8`, film(`/${at}`, 3));
  await waitFor(() => server.stats().rooms === 6);
  assert.deepEqual(
    viewers.flatMap((one) => one.serviceRequests()),
    [],
  );
});

test("a token that would keep viewers apart gets a hint with the rule", async (t) => {
  const { film, viewer } = await openStream(t, {});
  forgetSaid();
  const info = t.mock.method(console, "info", () => undefined);
  const query = "auth=3f9a0c77d1e24b68";
  await viewer().load(`${FILM}?${query}`, withQuery(film("/film", 3), query));
  const lines = info.mock.calls.map(({ arguments: [line] }) => String(line));
  assert.equal(lines.length, 1);
  assert.match(lines[0] ?? "", /--manifest-ignore-query auth\.$/);
});

test("a title whose names resemble those of the page's manifest gets no hint at a rule", async (t) => {
  const { film, viewer } = await openStream(t, {});
  forgetSaid();
  const info = t.mock.method(console, "info", () => undefined);
  const segments = film("/v1.0", 1, () => "video.bin");
  await viewer({ manifest: "/rivulet.json" }).load("/v1.0/index.m3u8", segments);
  assert.deepEqual(info.mock.calls, []);
});

test("a refusal of the service is reported with its reason, and not repeated for each segment", async (t) => {
  const { film, viewer } = await openStream(t, { manifestMaxResourceBytes: 1000 });
  const segments = film("/film");
  await viewer().load(FILM, segments);
  const bob = viewer();
  await bob.follow(FILM, segments);
  assert.match(bob.of("problem")[0]?.message ?? "", /The manifest service returned HTTP \d+\. .*seg-0\.ts/);
  assert.ok(bob.serviceRequests().length < segments.length / 2, `${bob.serviceRequests().length} requests`);
});

test("with `manifestKey`, a segment list signed by another key is not used", async (t) => {
  const { film, viewer } = await openStream(t, {});
  const segments = film("/film");
  await viewer().load(FILM, segments);
  const bob = viewer({ manifestKey: "A".repeat(43) });
  await bob.follow(FILM, segments);
  assert.equal(bob.rivulet.stats.peerBytes, 0);
  assert.match(bob.of("problem")[0]?.message ?? "", /manifestKey/);
});

test("hashing pauses between viewers who exchange nothing, until another one arrives", async (t) => {
  const { film, viewer, copies } = await openStream(t, {});
  const segments = film("/film", 32);
  await viewer().load(FILM, segments.slice(0, 1));
  const bob = viewer();
  await bob.follow(FILM, segments.slice(0, 1));
  await bob.load(FILM, segments.slice(1, 29));
  assert.deepEqual(copies(segments.slice(24, 29)), Array(5).fill(1));
  const before = bob.serviceRequests().length;
  await viewer().load(FILM, segments.slice(0, 1));
  await waitFor(() => bob.rivulet.stats.peers.length === 2);
  await bob.load(FILM, segments.slice(29));
  assert.ok(bob.serviceRequests().length > before);
});

test("a rewind does not cost a segment list for each segment", async (t) => {
  const { film, viewer } = await openStream(t, {});
  const segments = film("/film").map((one, at, all) => ({
    ...one,
    segments: all.slice(at, at + 6).map(({ path }) => ({ url: path })),
  }));
  await viewer().load(FILM, segments);
  const bob = viewer();
  await bob.follow(FILM, segments);
  const before = bob.serviceRequests().length;
  await bob.play(FILM, segments.slice(1, 6));
  assert.ok(bob.serviceRequests().length - before < 3, `${bob.serviceRequests().length - before} lists`);
});

test('signed segments with `mediaQuery: "match"` are not hashed, and the owner is told', async (t) => {
  const { film, viewer } = await openStream(t, {});
  const segments = withQuery(film("/film"), "token=a");
  await viewer().load(FILM, segments);
  const bob = viewer({ mediaQuery: "match" });
  await bob.follow(FILM, segments);
  assert.deepEqual(bob.serviceRequests(), []);
  assert.match(bob.of("problem")[0]?.message ?? "", /mediaQuery/);
});

test("a player that starts over gets the broadcast that has replaced the first", async (t) => {
  const { film, viewer } = await openStream(t, {});
  const segments = film("/film", 4);
  const [alice, bob] = [viewer(), viewer()];
  await alice.load(FILM, segments);
  await bob.follow(FILM, segments);
  await alice.rivulet.destroy();
  await waitFor(() => bob.rivulet.stats.peers.length === 0);
  const next = film("/film", 4);
  await sleep(RECHECK_MS);
  await bob.play(FILM, next);
});
