import assert from "node:assert/strict";
import { test } from "node:test";
import { openStreamSite, SEGMENT_BYTES, type TestSegment } from "#test/support/client/stream-site.ts";
import { waitFor } from "#test/support/wait-for.ts";

/** The link needs 200 ms or more for a segment. That leaves no room beside the first stream, and any link carries the second. */
const TOO_HIGH = { durationMs: 150, topBitrate: 1e8 };
const LOW = { durationMs: 2000, topBitrate: 1 };
const upTo = (stream: typeof LOW, segments: readonly TestSegment[]) =>
  segments.map((segment) => ({ ...segment, ...stream }));

for (const hashes of ["service", "manifest"] as const)
  test(`with hashes from a ${hashes}, an engine leaves segments to the player while bandwidth is short`, async (t) => {
    const site = await openStreamSite(t, hashes === "service" ? {} : undefined);
    const film = site.film("/film", 7);
    if (hashes === "manifest") await site.listBeside("/film", film);
    const playlist = "/film/index.m3u8";
    const [holder, viewer] = [site.viewer(), site.viewer()];
    const { rivulet } = viewer;
    await holder.load(playlist, film);
    site.origin.pace.bytesPerSecond = 5 * SEGMENT_BYTES;

    await viewer.load(playlist, upTo(TOO_HIGH, film.slice(0, 1)));
    await waitFor(() => rivulet.stats.peers.length > 0);
    site.origin.log.reset();
    await viewer.play(playlist, upTo(TOO_HIGH, film.slice(1, 4)));
    assert.deepEqual(rivulet.sharing, { downloads: false, uploads: false, because: ["bandwidth"] });
    assert.deepEqual(
      site.origin.log.requests().map(({ path, headers }) => [path, headers.range]),
      film.slice(1, 4).map(({ path }) => [path, undefined]),
    );
    assert.deepEqual(
      [rivulet.stats.peerBytes, rivulet.stats.originReasons?.["low-bandwidth"]],
      [0, 4 * SEGMENT_BYTES],
    );
    assert.equal(rivulet.line?.isDirect, true);

    await viewer.play(playlist, upTo(LOW, film.slice(4)));
    assert.equal(rivulet.stats.peerBytes, 2 * SEGMENT_BYTES, "the first segment shows that there is room");
    assert.deepEqual([rivulet.sharing.because, rivulet.line?.isDirect], [[], undefined]);

    await viewer.play(playlist, upTo(TOO_HIGH, film.slice(5)));
    assert.deepEqual(
      [rivulet.sharing.because, rivulet.stats.storeBytes],
      [["bandwidth"], 2 * SEGMENT_BYTES],
      "from the store",
    );
  });
