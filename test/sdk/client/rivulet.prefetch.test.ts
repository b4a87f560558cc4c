import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { SharingLimit } from "#sdk/platform/conditions.ts";
import { ChangingConditions } from "../../support/client/changing-conditions.ts";
import { bytesOf, PIECE_BYTES } from "../../support/client/sample.ts";
import { bytesIn, peersHave } from "../../support/client/site.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";
import { waitFor } from "../../support/wait-for.ts";

const SEGMENTS = Object.fromEntries([0, 1, 2, 3, 4].map((n) => [`s${n}.ts`, bytesOf(PIECE_BYTES, 10 + n)]));
const LATER = { playback: { dueInMs: 60_000 } };

/** A viewer plays the first three segments beside a peer that has all but the last. */
async function playing(t: TestContext, sharingLimit: SharingLimit) {
  const { origin, visit } = await openVirtualSite(t, SEGMENTS);
  const holder = visit();
  for (const n of [0, 1, 2, 3]) await bytesIn(await holder.rivulet.fetch(`/s${n}.ts`));
  const viewer = visit({ environment: { conditions: () => new ChangingConditions(sharingLimit) } });
  await peersHave(viewer.rivulet, "/s3.ts", 0, PIECE_BYTES);
  origin.log.reset();
  for (const n of [0, 1, 2]) await bytesIn(await viewer.rivulet.fetch(`/s${n}.ts`, LATER));
  return { origin, rivulet: viewer.rivulet };
}

test("a player's next segment comes from a peer before it is requested, and none from the origin", async (t) => {
  const { origin, rivulet } = await playing(t, "none");
  await waitFor(() => rivulet.has("/s3.ts"));
  assert.deepEqual([rivulet.has("/s4.ts"), origin.log.requests("/s4.ts")], [false, []]);
});

test("a visitor who saves data prefetches nothing", async (t) => {
  const { rivulet } = await playing(t, "no-uploads");
  // A round trip through the origin, in which the peer would have responded.
  await bytesIn(await rivulet.fetch("/s4.ts"));
  assert.equal(rivulet.has("/s3.ts"), false);
});

test("nothing is prefetched for a player that has paused buffering, until its next request", async (t) => {
  const { visit } = await openVirtualSite(t, SEGMENTS);
  const playlist = "https://cdn.example/a.m3u8";
  const init = { playback: { dueInMs: 60_000, playlist } };
  const holder = visit().rivulet;
  for (const n of [0, 1]) await bytesIn(await holder.fetch(`/s${n}.ts`));
  const [paused, playing] = [visit().rivulet, visit().rivulet];
  await waitFor(() => [paused, playing].every(({ stats }) => stats.peers.length === 2));
  for (const rivulet of [paused, playing])
    for (const n of [0, 1]) await bytesIn(await rivulet.fetch(`/s${n}.ts`, init));
  paused.pausePrefetch(playlist);
  playing.pausePrefetch("https://cdn.example/another.m3u8");

  await bytesIn(await holder.fetch("/s2.ts"));
  await waitFor(() => playing.has("/s2.ts"));
  // A request to the same peers, which follows any prefetch.
  await bytesIn(await holder.fetch("/s4.ts"));
  await waitFor(async () => (await paused.client.availability("/s4.ts", 0, PIECE_BYTES)) !== "none");
  await bytesIn(await paused.fetch("/s4.ts"));
  assert.equal(paused.has("/s2.ts"), false);

  await bytesIn(await holder.fetch("/s3.ts"));
  await bytesIn(await paused.fetch("/s2.ts", init));
  await waitFor(() => paused.has("/s3.ts"));
});
