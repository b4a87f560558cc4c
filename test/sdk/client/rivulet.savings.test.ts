import assert from "node:assert/strict";
import { test } from "node:test";
import { bytesIn } from "#test/support/client/site.ts";
import { openStreamSite, SEGMENT_BYTES } from "#test/support/client/stream-site.ts";
import { inVirtualTime } from "#test/support/client/virtual-site.ts";
import { waitFor } from "#test/support/wait-for.ts";

const openFilmSite = inVirtualTime(openStreamSite);

test("a segment that a peer delivers while the origin is sending it does not count as saved", async (t) => {
  const { film, listBeside, viewer, origin } = await openFilmSite(t);
  const segments = film("/film", 2);
  await listBeside("/film", segments);
  const [alice, bob] = [viewer(), viewer()];
  for (const one of [alice, bob]) await one.load("/film/index.m3u8", segments.slice(0, 1));
  await waitFor(() => bob.rivulet.stats.peers.length > 0);

  origin.faults.set("/film/seg-1.ts", { times: 1, stallAfterBytes: 60_000 });
  const playback = { dueInMs: 0, playlist: `${origin.url}/film/index.m3u8` };
  const loading = bob.rivulet.fetch("/film/seg-1.ts", { playback }).then(bytesIn);
  await waitFor(() => origin.log.bytes("/film/seg-1.ts") > 0);
  await alice.load("/film/index.m3u8", segments.slice(1));
  await loading;
  const { peers, peerBytes, originBytes } = bob.rivulet.stats;
  assert.deepEqual(
    [peers[0]?.downloadedBytes, peerBytes, originBytes],
    [SEGMENT_BYTES, 0, 2 * SEGMENT_BYTES],
  );
});
