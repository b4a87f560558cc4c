import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { bytesOf } from "#test/support/client/sample.ts";
import { openStreamSite, SEGMENT_BYTES, type TestSegment } from "#test/support/client/stream-site.ts";
import { inVirtualTime } from "#test/support/client/virtual-site.ts";
import { casesOf } from "#test/support/full.ts";
import { mediaPlaylist } from "#test/support/signaling/manifest-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const openStream = inVirtualTime(openStreamSite);

const CAMERA = "/camera/index.m3u8";
const ROUNDS = 24;
/** Beyond the time for which the service takes a response for current. */
const SEGMENT_MS = 520;

/** How a player numbers the segments of a broadcast. `count`: those of earlier broadcasts. */
const NUMBERINGS: ((sequence: number, count: number) => number)[] = [
  // As hls.js.
  (sequence) => sequence,
  // As Shaka Player, from its own start, and on through a restart.
  (sequence, count) => count + sequence - 2,
  // As with adverts of its own.
  (sequence) => sequence + 1000,
];

const namesOf = (seed: number) => 1 + (seed % 5);

/** `play` checks the bytes of each segment. Resolves with the number of those that came from peers. */
async function watchCamera(t: TestContext, seed: number): Promise<number> {
  const random = seededRandom(seed);
  const below = (count: number) => Math.floor(random.next() * count);
  const isMapped = seed % 2 === 0;
  const names = namesOf(seed);
  const windowLength = Math.max(1, names - below(2));
  const site = await openStream(t, (url) =>
    isMapped ? { origins: [], originMap: [`${url}/camera/=${url}/camera/`] } : {},
  );
  let window: { path: string; bytes: Uint8Array; sequence: number }[] = [];
  let [sequence, earlierCount] = [0, 0];
  const publish = () => {
    const path = `/camera/${sequence % names}.ts`;
    const bytes = bytesOf(SEGMENT_BYTES, 1000 + earlierCount + sequence);
    window = [...window, { path, bytes, sequence: sequence++ }].slice(-windowLength);
    const paths = window.map((one) => one.path);
    site.origin.files.set(path, bytes);
    site.origin.files.set(CAMERA, Buffer.from(mediaPlaylist(paths, { sequence: sequence - paths.length })));
  };
  const viewers = NUMBERINGS.map((numberOf) => ({ ...site.viewer(), numberOf, next: 0 }));
  /** What the playlist has that the viewer has not played. */
  const due = ({ numberOf, next }: (typeof viewers)[number]): TestSegment[] => {
    const rest = window.filter((one) => one.sequence >= next);
    const named = rest.map((one) => ({ url: one.path, sequence: numberOf(one.sequence, earlierCount) }));
    return rest.map(({ path, bytes }, at) => ({ path, bytes, live: true, segments: named.slice(at) }));
  };
  publish();
  for (const viewer of viewers) await viewer.load(CAMERA, due(viewer));
  await waitFor(() => viewers.every(({ rivulet }) => rivulet.stats.peers.length === 2));
  for (const viewer of viewers) viewer.next = sequence;
  for (let round = 0; round < ROUNDS; round++) {
    await sleep(SEGMENT_MS);
    const isRestart = sequence > names && below(8) === 0;
    if (isRestart) [window, earlierCount, sequence] = [[], earlierCount + sequence, 0];
    publish();
    const first = below(viewers.length);
    for (const viewer of [...viewers.slice(first), ...viewers.slice(0, first)]) {
      if (isRestart) viewer.next = 0;
      // A viewer who pauses is still pushed the hashes of what it skips.
      if (below(3) === 0) continue;
      await viewer.play(CAMERA, due(viewer), 2000);
      viewer.next = sequence;
    }
  }
  return viewers.reduce((sum, { rivulet }) => sum + rivulet.stats.peerBytes, 0) / SEGMENT_BYTES;
}

for (const seed of casesOf([8, 1, 2, 3, 4, 5]))
  test(`in a ring of ${namesOf(seed)}, no viewer gets a segment of an earlier round or broadcast, seed ${seed}`, async (t) => {
    const shared = await watchCamera(t, seed);
    // In a shorter one, the segment by which a viewer checks the hashes is often gone.
    if (namesOf(seed) > 2) assert.ok(shared >= ROUNDS / 2, `${shared} segments came from peers`);
  });

test("a stream is live although its player has probed a segment before it knew that", async (t) => {
  const site = await openStream(t, (url) => ({ origins: [], originMap: [`${url}/camera/=${url}/camera/`] }));
  const names = 4;
  const publish = (sequence: number) => {
    const [path, bytes] = [`/camera/${sequence % names}.ts`, bytesOf(SEGMENT_BYTES, 1000 + sequence)];
    site.origin.files.set(path, bytes).set(CAMERA, Buffer.from(mediaPlaylist([path], { sequence })));
    return { path, bytes };
  };
  const viewers = [site.viewer(), site.viewer()] as const;
  const probe = publish(0);
  for (const viewer of viewers) await viewer.load(CAMERA, [{ ...probe, group: "init" }]);
  for (let sequence = 1; sequence <= 3 * names; sequence++) {
    await sleep(SEGMENT_MS);
    const { path, bytes } = publish(sequence);
    const segment = { path, bytes, live: true, group: "video", segments: [{ url: path, sequence }] };
    for (const viewer of viewers) await viewer.play(CAMERA, [segment], sequence > 1 ? 2000 : 0);
    await waitFor(() => viewers.every(({ rivulet }) => rivulet.stats.peers.length > 0));
  }
  const [, { rivulet, serviceRequests }] = viewers;
  assert.ok(
    rivulet.stats.peerBytes >= 2 * names * SEGMENT_BYTES,
    `${rivulet.stats.peerBytes} bytes from peers`,
  );
  assert.ok(
    serviceRequests().length <= names,
    `${serviceRequests().length} lists were requested, not pushed`,
  );
});
