import assert from "node:assert/strict";
import { test } from "node:test";
import { TrackerClient } from "#sdk/platform/tracker/client.ts";
import { inVirtualTime } from "#test/support/client/virtual-site.ts";
import { openStreamSite, SEGMENT_BYTES } from "../../../support/client/stream-site.ts";
import { mediaPlaylist } from "../../../support/signaling/manifest-stage.ts";
import { waitFor } from "../../../support/wait-for.ts";

const openStream = inVirtualTime(openStreamSite);

const EVENT = "/event/index.m3u8";

test("viewers far behind the live edge share by segment lists, beyond the first one", async (t) => {
  const { film, viewer, origin, copies } = await openStream(t, { manifestLiveSegments: 2 });
  const segments = film("/event", 20);
  origin.files.set(EVENT, Buffer.from(mediaPlaylist(segments.map(({ path }) => path))));
  await viewer().load(EVENT, segments.slice(0, 10));
  const bob = viewer();
  await bob.follow(EVENT, segments.slice(0, 10));
  assert.equal(bob.rivulet.stats.peerBytes, 9 * SEGMENT_BYTES);
  assert.deepEqual(copies(segments.slice(16)), [0, 0, 0, 0]);
});

test("LL-HLS parts are listed and shared", async (t) => {
  const { film, viewer } = await openStream(t, {});
  const parts = film("/event").map((part) => ({ ...part, partMs: 500, live: true }));
  const [ann, bob] = [viewer(), viewer()];
  await ann.load(EVENT, parts.slice(0, 1));
  // A live viewer keeps segments only while it has a peer.
  await viewer().follow(EVENT, parts.slice(0, 1));
  await waitFor(() => ann.rivulet.stats.peers.length > 0);
  await ann.load(EVENT, parts.slice(1));
  await bob.load(EVENT, parts.slice(0, 1));
  await waitFor(() => bob.rivulet.stats.peers.length === 2);
  await bob.play(EVENT, parts.slice(1));
  assert.deepEqual([bob.rivulet.stats.peerBytes, bob.of("problem")], [7 * SEGMENT_BYTES, []]);
});

test("a viewer leaves a live swarm once the playlist has none of its segments, and joins again when it plays", async (t) => {
  const { film, viewer } = await openStream(t, {});
  const segments = film("/event").map((segment) => ({ ...segment, live: true }));
  const [ann, bob] = [viewer(), viewer()];
  await ann.load(EVENT, segments.slice(0, 1));
  await bob.follow(EVENT, segments.slice(0, 1));
  const leave = t.mock.method(TrackerClient.prototype, "leave");
  await bob.load(EVENT, [{ ...(segments[1] ?? assert.fail()), windowMs: 100 }]);
  await waitFor(() => leave.mock.callCount() > 0);
  await bob.load(EVENT, segments.slice(2, 3));
  // Ann keeps segments again once she has heard of Bob.
  await waitFor(async () => {
    const next = film("/event", 1, () => `seg-${segments.length}.ts`).map((one) => ({ ...one, live: true }));
    segments.push(...next);
    await ann.load(EVENT, next);
    await bob.play(EVENT, next);
    return bob.rivulet.stats.peerBytes > 0;
  });
});
