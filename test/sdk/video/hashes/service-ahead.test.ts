import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { sleep } from "#sdk/platform/timers.ts";
import { openStreamSite, SEGMENT_BYTES, type TestSegment } from "#test/support/client/stream-site.ts";
import { inVirtualTime } from "#test/support/client/virtual-site.ts";
import { mediaPlaylist } from "#test/support/signaling/manifest-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const openStream = inVirtualTime(openStreamSite);

const EVENT = "/event/index.m3u8";
const PLAYED = 6;

/** Ann and Bob play a live stream up to its last segment, whose hashes they know. `asPlayed` changes their requests. */
async function watch(t: TestContext, asPlayed = (segment: TestSegment): TestSegment => segment) {
  const site = await openStream(t, (url) => ({ origins: [], originMap: [`${url}/event/=${url}/event/`] }));
  const film = site.film("/event", PLAYED + 1);
  site.origin.files.set(
    EVENT,
    Buffer.from(mediaPlaylist(["/event/before.ts", ...film.map(({ path }) => path)])),
  );
  const played = film.map(asPlayed);
  const segments = played.map((segment, at) => ({
    ...segment,
    live: true,
    durationMs: 2000,
    segments: played.slice(at, at + 2).map(({ path }) => ({ url: path })),
  }));
  const [ann, bob] = [site.viewer(), site.viewer()];
  for (const viewer of [ann, bob]) await viewer.load(EVENT, segments.slice(0, 1));
  await waitFor(() => [ann, bob].every(({ rivulet }) => rivulet.stats.peers.length > 0));
  for (const segment of segments.slice(1, PLAYED))
    for (const viewer of [ann, bob]) await viewer.play(EVENT, [segment], 4000);
  await sleep(2000);
  assert.ok(ann.rivulet.stats.peerBytes + bob.rivulet.stats.peerBytes >= 2 * SEGMENT_BYTES);
  // The service has read one copy.
  const copies = () => site.copies(film.slice(PLAYED)).map((count) => count - 1);
  return { ann, bob, last: segments.slice(PLAYED), copies };
}

test("one viewer fetches a live segment before any player requests it, and both players get that copy", async (t) => {
  const { ann, bob, last, copies } = await watch(t);
  assert.deepEqual(copies(), [1]);
  for (const viewer of [ann, bob]) await viewer.play(EVENT, last, 4000);
  assert.deepEqual(copies(), [1]);
});

test("not if the players' URLs have a signature, which the page cannot know", async (t) => {
  const { copies } = await watch(t, (segment) => ({ ...segment, path: `${segment.path}?token=secret` }));
  assert.deepEqual(copies(), [0]);
});

test("nor while they are paused", async (t) => {
  const { copies } = await watch(t, (segment) => ({ ...segment, isPaused: true }));
  assert.deepEqual(copies(), [0]);
});
