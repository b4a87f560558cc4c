import assert from "node:assert/strict";
import { test } from "node:test";
import { Publisher } from "#sdk/client/extensions/chain/publisher.ts";
import { ManifestIndex } from "#sdk/client/manifest/manifest-index.ts";
import { LINKS_TYPE } from "#sdk/content/chain-entry.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import { CONTENT, resourceOf, sha256 } from "../../support/client/sample.ts";
import { channel, names, polled, segment } from "../../support/signaling/channel-stage.ts";
import { pathsOf } from "../../support/signaling/manifest-stage.ts";
import { waitFor } from "../../support/wait-for.ts";

test("the manifest of a live playlist lists its segments, as the origin has them, under numbers of their own", async (t) => {
  const live = await channel(t);
  live.show(0, 3);
  const { base, live: stream, resources } = await live.lists(...names(0, 3));
  assert.equal(base, `${live.origin.url}/`);
  assert.match(stream?.stream ?? "", /^[\w-]{22}$/);
  for (const resource of resources) {
    const n = Number(/\d+/.exec(resource.path)?.[0]);
    const { root, hashes } = await resourceOf("", segment(n));
    assert.deepEqual([resource.root, resource.hashes, resource.sizeBytes], [root, hashes, segment(n).length]);
  }
  assert.equal(stream?.nextPiece, 9);
  const everything = pathsOf(await live.manifest());
  assert.ok(!everything.some((path) => path.endsWith("m3u8")), "a playlist changes");
});

test("a sliding playlist is followed: new segments are hashed, old ones are dropped, and each is fetched once", async (t) => {
  const live = await channel(t, { options: { manifestLiveSegments: 4 } });
  live.show(0, 3);
  const before = await live.lists(...names(0, 3));
  const catalog = new ManifestIndex({
    content: CONTENT,
    geometry: new Geometry(before),
    base: before.base ?? "",
    hasher: sha256,
  });
  for (let first = 1; first <= 6; first++) {
    live.show(first, first + 3);
    await polled(live, live.reads, 2000);
    // Those that players behind still ask for stay for as long as there is room.
    const after = await live.lists(...names(first - 1, first + 3));
    assert.equal(after.live?.stream, before.live?.stream);
    catalog.grow(after);
    assert.notEqual(catalog.find(`${live.origin.url}/live/s${first + 2}.ts`), undefined);
  }
  const counts = names(0, 9).map(
    (name) => live.origin.log.requests(`/live/${name}`).filter(({ status }) => status === 200).length,
  );
  assert.deepEqual(
    counts,
    Array.from({ length: 9 }, () => 1),
  );
});

test("a playlist is read at its target duration, and after half of that when nothing was new", async (t) => {
  const live = await channel(t);
  live.show(0, 3);
  await live.lists(...names(0, 3));
  const before = live.reads();
  live.clock.pass(999);
  assert.equal(live.reads(), before);
  live.show(1, 4);
  await polled(live, live.reads, 1001);
  await waitFor(() => live.clock.timers === 1);
  live.clock.pass(1999);
  const after = live.reads();
  await polled(live, live.reads, 1);
  assert.equal(live.reads(), after + 1);
  await waitFor(() => live.clock.timers === 1);
  await polled(live, live.reads, 1000);
});

test("requests for chain entries have the playlist read immediately, and once only, when a new segment may be listed", async (t) => {
  const live = await channel(t);
  live.show(0, 3, { targetSeconds: 6 });
  await live.lists(...names(0, 3));
  live.show(0, 4, { targetSeconds: 6 });
  const before = live.reads();
  live.clock.pass(2999);
  const links = () => live.ask(["/live/index.m3u8"], { accept: LINKS_TYPE });
  await links();
  assert.equal(live.reads(), before, "there can be nothing new yet");
  live.clock.pass(1);
  await Promise.all(Array.from({ length: 20 }, links));
  await live.lists(...names(0, 4));
  assert.equal(live.reads(), before + 1);
});

test("without requests a playlist is no longer read; with the next one the stream resumes", async (t) => {
  const live = await channel(t, { options: { manifestIdleMs: 10_000 } });
  live.show(0, 3);
  const before = await live.lists(...names(0, 3));
  for (let s = 0; s < 10; s++) {
    live.clock.pass(1000);
    await waitFor(() => live.isQuiet() && (live.clock.timers === 1 || s >= 9));
  }
  assert.equal(live.clock.timers, 0);
  const reads = live.reads();
  live.clock.pass(3_600_000);
  await waitFor(live.isQuiet);
  assert.equal(live.reads(), reads);
  live.show(100, 103);
  await live.manifest();
  const after = await live.lists(...names(0, 3), ...names(100, 103));
  assert.equal(after.live?.stream, before.live?.stream);
});

test("a segment that cannot be had is tried again, and the others are listed meanwhile", async (t) => {
  const live = await channel(t);
  live.show(0, 3);
  live.origin.faults.set("/live/s1.ts", { status: 404 });
  await live.lists("s0.ts", "s2.ts");
  live.origin.faults.clear();
  await live.lists("s0.ts", "s2.ts");
  live.clock.pass(10_000);
  await live.lists(...names(0, 3));
});

test("a live stream that ends is read no more, and looked at again later: another may begin in its place", async (t) => {
  const live = await channel(t);
  live.show(0, 3);
  await live.lists(...names(0, 3));
  live.show(0, 4, { ended: true });
  await polled(live, live.reads, 2000);
  await live.lists(...names(0, 4));
  await waitFor(
    () => {
      if (live.isQuiet() && live.clock.timers > 0) live.clock.pass(500);
      return live.isQuiet() && live.clock.timers === 0;
    },
    { otherwise: "Not true that it rests" },
  );
  const reads = live.reads();
  live.clock.pass(60_000);
  assert.equal(live.reads(), reads);
  live.show(50, 52);
  await live.manifest();
  await live.lists(...names(0, 4), ...names(50, 52));
});

test("an origin that is down for a while costs a live stream nothing but that while", async (t) => {
  const live = await channel(t);
  live.show(0, 3);
  const before = await live.lists(...names(0, 3));
  live.origin.faults.set("*", { down: true });
  await polled(live, live.reads, 2000);
  await live.lists(...names(0, 3));
  await waitFor(() => live.clock.timers === 1);
  live.origin.faults.clear();
  live.show(1, 4);
  await polled(live, live.reads, 1000);
  const after = await live.lists(...names(0, 4));
  assert.equal(after.live?.stream, before.live?.stream);
});

test("a viewer who asks for links alone, at the manifest's own URL, keeps the stream followed", async (t) => {
  const live = await channel(t);
  live.show(0, 3);
  const manifest = await live.lists(...names(0, 3));
  const url = "https://signal.example/manifest?url=x";
  const fetch = async (asked: string, init: RequestInit) => {
    assert.equal(asked, url);
    const accept = new Headers(init.headers).get("accept") ?? "";
    const { body, status, headers } = await live.ask(["/live/index.m3u8"], { accept });
    assert.equal(headers["cache-control"], "no-store");
    return new Response(new Uint8Array(body), { status });
  };
  const publisher = (await Publisher.of({ url, hasher: sha256, fetch }, manifest.live)) ?? assert.fail();
  const { number, hash } = publisher.head;
  assert.deepEqual(await publisher.fetch(number, 1), []);
  assert.equal(await publisher.fetch(number + 1, 1), undefined);
  live.clock.pass(3_600_000);
  await waitFor(live.isQuiet);
  live.show(1, 4);
  live.clock.pass(3_600_000);
  const link = await waitFor(async () => (await publisher.fetch(number, 1))?.[0]);
  assert.deepEqual([link?.before, link?.resources.map(({ path }) => path)], [hash, ["live/s3.ts"]]);
});
