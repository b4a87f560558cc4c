import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { MIB } from "#sdk/base/bytes.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { RECHECK_MS } from "#signaling/services/manifests/digests/access.ts";
import { memorySegmentIndex } from "#test/support/client/memory-segment-index.ts";
import { memoryStorage } from "#test/support/client/memory-storage.ts";
import { openStreamSite, SEGMENT_BYTES, type TestSegment } from "#test/support/client/stream-site.ts";
import { casesOf, fullTest } from "#test/support/full.ts";
import { storeFolder } from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

/* These viewers have no HTTP cache. */

const FILM = "/film/index.m3u8";

const signed = (segments: readonly TestSegment[], token: string) =>
  segments.map((segment) => ({ ...segment, path: `${segment.path}?token=${token}` }));

async function openBrowser(t: TestContext, cacheControl: string) {
  const folder = storeFolder(t);
  const mapped = (origin: string) => ({ originMap: [`${origin}/film/=${folder}`] });
  const site = await openStreamSite(t, mapped, { cacheControl });
  function film(count?: number, name?: (number: number) => string): TestSegment[] {
    const segments = site.film("/film", count, name);
    for (const { path, bytes } of segments) writeFileSync(join(folder, basename(path)), bytes);
    return segments;
  }
  const store = Object.assign(new MemoryStore({ quotaBytes: 64 * MIB }), { close() {} });
  const index = memorySegmentIndex();
  const environment = { store: async () => store, storage: memoryStorage(), segmentIndex: index };
  const open = () => site.viewer({ store: "indexeddb" }, environment);
  const whenStored = ({ length }: readonly TestSegment[]) =>
    waitFor(() => store.pieces.size >= length && index.segments.size >= length);
  /** One page's life. Its first segment does not wait for the server's welcome. */
  async function visit(segments: readonly TestSegment[]) {
    const { rivulet, load, play, serviceRequests } = open();
    await load(FILM, segments.slice(0, 1));
    await play(FILM, segments.slice(1));
    const { storeBytes } = rivulet.stats;
    if (cacheControl === "no-cache") await whenStored(segments);
    await rivulet.destroy();
    return { stored: storeBytes / SEGMENT_BYTES, hasAsked: serviceRequests().length > 0 };
  }
  return { ...site, film, store, index, open, visit, whenStored };
}

test("once the first segment matches, a reload takes the others from the store without any request, and each is one record", async (t) => {
  const { film, visit, copies, store, open, whenStored } = await openBrowser(t, "max-age=3600");
  const segments = film();
  const first = open();
  await first.load(FILM, segments);
  await whenStored(segments);
  await first.rivulet.destroy();
  assert.deepEqual(await visit(segments), { stored: 7, hasAsked: false });
  assert.deepEqual(copies(segments), [2, 1, 1, 1, 1, 1, 1, 1]);
  const sizes = Array.from(store.pieces.values(), ({ byteLength }) => byteLength);
  assert.deepEqual(sizes, Array(8).fill(SEGMENT_BYTES));
});

test("stale segments are revalidated, so a new broadcast under old names is not mixed with the old", async (t) => {
  const { film, visit } = await openBrowser(t, "no-cache");
  const segments = film();
  assert.equal((await visit(segments)).stored, 0);
  assert.deepEqual(await visit(segments), { stored: 7, hasAsked: true });
  const next = film();
  await sleep(RECHECK_MS);
  assert.equal((await visit(next)).stored, 0);
});

for (const cacheControl of casesOf(["no-store", "private, max-age=3600"]))
  test(`segments with "${cacheControl}" do not outlive the page`, async (t) => {
    const { film, visit, store, index } = await openBrowser(t, cacheControl);
    const segments = film();
    await visit(segments);
    assert.deepEqual([(await visit(segments)).stored, store.pieces.size, index.segments.size], [0, 0, 0]);
  });

test("a page seeds what an earlier page has stored, without playing it again", async (t) => {
  const { film, viewer, open, whenStored } = await openBrowser(t, "max-age=3600");
  const segments = film();
  const first = open();
  await first.load(FILM, segments);
  await whenStored(segments);
  await first.rivulet.destroy();
  await open().load(FILM, segments.slice(-2));
  const bob = viewer();
  await bob.follow(FILM, segments);
  assert.equal(bob.rivulet.stats.peerBytes, 7 * SEGMENT_BYTES);
});

fullTest("a page offers only the stored renditions that the origin gives its own user", async (t) => {
  const { film, viewer, store, index, open, origin } = await openBrowser(t, "max-age=3600");
  const [sd, hd] = [film(4, (n) => `seg-${n}-v1.ts`), film(4, (n) => `seg-${n}-v2.ts`)];
  const subscriber = open();
  await subscriber.load(FILM, signed([...sd, ...hd], "subscriber"));
  await waitFor(() => store.pieces.size === 8 && index.segments.size === 8);
  await subscriber.rivulet.destroy();
  assert.doesNotMatch(JSON.stringify([...index.segments]), /subscriber/);

  const guest = open();
  const own = signed(sd, "guest");
  const segments = own.map(({ path }) => ({ url: origin.url + path }));
  await guest.load(FILM, [{ ...(own[0] as TestSegment), segments }]);
  origin.faults.set("/film/seg-1-v2.ts", { status: 403 });
  const playback = { dueInMs: 60_000, playlist: origin.url + FILM };
  assert.equal((await guest.rivulet.fetch("/film/seg-1-v2.ts?token=guest", { playback })).status, 403);
  origin.faults.clear();
  const bob = viewer();
  await bob.follow(FILM, sd);
  await bob.play(FILM, hd, 2000);
  assert.equal(bob.rivulet.stats.peerBytes, 3 * SEGMENT_BYTES);
});

fullTest("with a new signature, the service's hashes allow the stored segments", async (t) => {
  const { film, visit } = await openBrowser(t, "no-cache");
  const segments = film();
  await visit(signed(segments, "monday"));
  assert.deepEqual(await visit(signed(segments, "tuesday")), { stored: 7, hasAsked: true });
});

test("segments that the browser has evicted come from a peer when they are played again", async (t) => {
  const { film, viewer, store, open, whenStored } = await openBrowser(t, "max-age=3600");
  const segments = film(4);
  const first = open();
  await first.load(FILM, segments);
  await whenStored(segments);
  await first.rivulet.destroy();
  for (const key of [...store.pieces.keys()]) await store.delete(key);
  await viewer().load(FILM, segments);
  const second = open();
  await second.follow(FILM, segments);
  assert.equal(second.rivulet.stats.peerBytes, 3 * SEGMENT_BYTES);
});

test("a viewer who does not upload stores no copy of the origin's segments", async (t) => {
  const { film, store, index, open } = await openBrowser(t, "max-age=3600");
  const { rivulet, load } = open();
  rivulet.setUpload(false);
  await load(FILM, film(3));
  await waitFor(() => index.segments.size === 3);
  await rivulet.destroy();
  assert.equal(store.pieces.size, 0);
});

test("a damaged record is replaced from the origin", async (t) => {
  const { film, visit, store, open, copies, whenStored } = await openBrowser(t, "max-age=3600");
  const segments = film(2);
  const first = open();
  await first.load(FILM, segments);
  await whenStored(segments);
  await first.rivulet.destroy();
  for (const bytes of store.pieces.values()) bytes.fill(0);
  assert.equal((await visit(segments)).stored, 0);
  assert.deepEqual(copies(segments), [2, 2]);
});
