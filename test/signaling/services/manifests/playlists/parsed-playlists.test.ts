import assert from "node:assert/strict";
import { test } from "node:test";
import { Caches } from "#signaling/services/manifests/common/cache.ts";
import { ParsedPlaylists } from "#signaling/services/manifests/playlists/parsed-playlists.ts";

test("a text is parsed once, also for concurrent readers, unless its result does not fit", async () => {
  const caches = new Caches();
  const parsed = new ParsedPlaylists({ caches, cacheBytes: 10_000 });
  let parses = 0;
  const read = (text: string, sizeBytes = 100) =>
    parsed.of({ foundAt: new URL("https://cdn.example/a.mpd"), text }, "", async () => ({
      sizeBytes,
      parse: ++parses,
    }));
  const all = [...(await Promise.all([read("a"), read("a")])), await read("a"), await read("b")];
  all.push(await read("c", 20_000), await read("c", 20_000));
  assert.deepEqual(
    all.map(({ parse }) => parse),
    [1, 1, 1, 2, 3, 4],
  );
  assert.equal(caches.bytes, 0);
});
