import assert from "node:assert/strict";
import { test } from "node:test";
import { openStreamSite, SEGMENT_BYTES } from "#test/support/client/stream-site.ts";

const FILM = "/film/index.m3u8";

for (const hashes of ["service", "manifest"] as const)
  test(`with hashes from a ${hashes}, each byte of a video has one \`piece\` event, with its real source`, async (t) => {
    const site = await openStreamSite(t, hashes === "service" ? {} : undefined);
    const film = site.film("/film", 4);
    if (hashes === "manifest") await site.listBeside("/film", film);
    const [holder, viewer] = [site.viewer(), site.viewer()];
    await holder.load(FILM, film);
    await viewer.follow(FILM, film);
    viewer.rivulet.bypassed(SEGMENT_BYTES);
    const sums = [holder, viewer].map(({ of }) => {
      const segments = { origin: 0, peer: 0, store: 0 };
      for (const { bytes, source } of of("piece")) segments[source.from] += bytes;
      return Object.values(segments).map((bytes) => bytes / SEGMENT_BYTES);
    });
    assert.deepEqual(sums, [
      [4, 0, 0],
      [2, 3, 0],
    ]);
  });
