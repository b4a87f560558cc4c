import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { MIB } from "#sdk/base/bytes.ts";
import type { Environment } from "#sdk/client/environment.ts";
import type { RivuletOptions } from "#sdk/client/options.ts";
import { placeOf } from "#sdk/content/segment-query.ts";
import type { Announcement } from "#sdk/engine/io.ts";
import { sha256 } from "#sdk/platform/crypto.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import type { IndexedSegment } from "#sdk/platform/store/segment-index.ts";
import { hashUrl } from "#sdk/segments/stored/index-entry.ts";
import { RECHECK_MS } from "#signaling/services/manifests/digests/access.ts";
import { memorySegmentIndex } from "#test/support/client/memory-segment-index.ts";
import { memoryStorage } from "#test/support/client/memory-storage.ts";
import {
  openStreamSite,
  SEGMENT_BYTES,
  type TestSegment,
  tracker,
} from "#test/support/client/stream-site.ts";
import { fullTest } from "#test/support/full.ts";
import { waitFor } from "#test/support/wait-for.ts";

const FILM = "/film/index.m3u8";

/** A visitor has watched a title on a CDN. The manifest service has no origin map, so it hashes only what a peer could send. */
async function afterOneViewing(t: TestContext) {
  const site = await openStreamSite(t, {}, { cacheControl: "max-age=3600" });
  const onCdn = (segments: readonly TestSegment[]) =>
    segments.map((segment) => ({ ...segment, path: site.origin.url + segment.path }));
  const store = Object.assign(new MemoryStore({ quotaBytes: 64 * MIB }), { close() {} });
  const browser = { store: async () => store, storage: memoryStorage(), segmentIndex: memorySegmentIndex() };

  /** `swarms`: those that the page is in. */
  function open(options: Partial<RivuletOptions> = {}) {
    const swarms = new Map<string, Announcement>();
    const observed: Environment["tracker"] = (given) => {
      const client = tracker(given);
      const [announce, leave] = [client.announce.bind(client), client.leave.bind(client)];
      client.announce = (swarm, announcement) => {
        swarms.set(swarm, announcement);
        announce(swarm, announcement);
      };
      client.leave = (swarm) => {
        swarms.delete(swarm);
        leave(swarm);
      };
      return client;
    };
    const environment = { ...browser, pageUrl: "https://site.example/", tracker: observed };
    return { ...site.viewer({ store: "indexeddb", seedWatched: true, ...options }, environment), swarms };
  }

  const segments = site.film("/film");
  const first = open();
  await first.load(FILM, onCdn(segments));
  await waitFor(
    () =>
      store.pieces.size === 8 && browser.segmentIndex.segments.size === 8 && browser.storage.read("watched"),
  );
  await first.rivulet.destroy();
  const back = open();
  await waitFor(() => back.swarms.size > 0);
  return { ...site, segments, back, open, storage: browser.storage, index: browser.segmentIndex };
}

test("a page without a player seeds a watched title, and the service hashes it for the newcomer", async (t) => {
  const { segments, back, viewer } = await afterOneViewing(t);
  assert.deepEqual(
    Array.from(back.swarms.values(), ({ want, playing }) => [want, playing?.segment]),
    [[0, 7]],
  );
  const bob = viewer();
  await bob.load(FILM, segments.slice(0, 2));
  await waitFor(() => back.serviceRequests().length > 0 && bob.rivulet.stats.peers.length > 0);
  await bob.play(FILM, segments.slice(2));
  assert.ok(bob.rivulet.stats.peerBytes >= 5 * SEGMENT_BYTES, `${bob.rivulet.stats.peerBytes}`);
});

fullTest(
  "a track that is longer than one content is offered from its first segment to its last",
  async (t) => {
    const { segments, back, open, viewer, origin, index } = await afterOneViewing(t);
    await back.rivulet.destroy();
    // Between the title's two halves come the entries of two hours.
    const [sample] = index.segments.values();
    for (let n = 8; n < 3600; n++) {
      const key = `${origin.url}/film/seg-${n}.ts`;
      const urlHash = await hashUrl({ url: key, range: undefined }, sha256);
      const file = { ...sample?.file, root: await sha256(Buffer.from(key)) };
      const entry = { ...sample, key, urlHash, file, place: placeOf(key), loadedAt: Date.now() - 1 };
      await index.put(entry as IndexedSegment);
    }
    for (const [key, entry] of index.segments)
      if (/seg-[4-7]\./.test(key)) await index.put({ ...entry, loadedAt: Date.now() });
    const again = open();
    await waitFor(() => again.swarms.size > 0);
    const bob = viewer();
    await bob.load(FILM, segments.slice(0, 2));
    await waitFor(() => again.serviceRequests().length >= 4 && bob.rivulet.stats.peers.length > 0);
    await bob.play(FILM, segments.slice(2));
    assert.ok(bob.rivulet.stats.peerBytes >= 5 * SEGMENT_BYTES, `${bob.rivulet.stats.peerBytes}`);
  },
);

test("the offer ends while uploads are off, and for good with stopSeeding", async (t) => {
  const { back, origin, storage } = await afterOneViewing(t);
  for (const isOn of [false, true]) {
    back.rivulet.setUpload(isOn);
    await waitFor(() => back.swarms.size === Number(isOn));
  }
  back.rivulet.stopSeeding(origin.url + FILM);
  await waitFor(() => back.swarms.size === 0);
  assert.equal(storage.read("watched"), undefined);
});

test("stopSeeding on a page without the option ends the offer of later pages", async (t) => {
  const { open, origin, storage } = await afterOneViewing(t);
  const { rivulet } = open({ seedWatched: false });
  await rivulet.ready;
  rivulet.stopSeeding(origin.url + FILM);
  assert.equal(storage.read("watched"), undefined);
});

fullTest(
  "after a re-encode or a take-down, a connected newcomer gets nothing of the old title",
  async (t) => {
    const { segments, viewer, film, origin } = await afterOneViewing(t);
    const bob = viewer();
    await bob.follow(FILM, segments.slice(0, 4), 2);
    const second = film("/film");
    await sleep(RECHECK_MS);
    const carol = viewer();
    await bob.rivulet.destroy();
    await carol.load(FILM, second.slice(0, 2));
    await waitFor(() => carol.rivulet.stats.peers.length > 0);
    await carol.play(FILM, second.slice(2), 1000);
    assert.equal(carol.rivulet.stats.peerBytes, 0);

    origin.faults.set("*", { status: 404 });
    await carol.rivulet.destroy();
    const { rivulet } = viewer();
    await rivulet.ready;
    for (const [at, { path }] of segments.slice(0, 4).entries()) {
      if (at === 2) await waitFor(() => rivulet.stats.peers.length > 0);
      const response = await rivulet.fetch(path, {
        playback: { dueInMs: 1000, playlist: origin.url + FILM },
      });
      assert.equal(response.status, 404);
    }
  },
);
