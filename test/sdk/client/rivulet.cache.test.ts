import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { MIB, toHex } from "#sdk/base/bytes.ts";
import type { Environment } from "#sdk/client/environment.ts";
import { formatManifest } from "#sdk/content/manifest.ts";
import type { PieceStore } from "#sdk/engine/ports.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { openStore } from "#sdk/platform/store/open.ts";
import { bytesOf, PIECE_BYTES, resourceOf, sha256 } from "../../support/client/sample.ts";
import { bytesIn, VIDEO } from "../../support/client/site.ts";
import { storeWith } from "../../support/client/store-with.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";

/** What a store that outlives its page promises the next visit. */
async function site(t: TestContext, store: PieceStore = new MemoryStore({ quotaBytes: 64 * MIB })) {
  const { origin, visit } = await openVirtualSite(t);
  const kept = storeWith({ close: async () => undefined }, store);
  return {
    origin,
    store,
    /** One visit from beginning to end, and what it requested from the origin. */
    async visited(url = "/video.bin", manifest = "/rivulet.json") {
      origin.log.reset();
      const { rivulet, of } = visit({ options: { manifest }, environment: { store: async () => kept } });
      const bytes = await bytesIn(await rivulet.fetch(url));
      const { storeBytes, originBytes } = rivulet.stats;
      await rivulet.destroy();
      return { bytes, storeBytes, originBytes, problems: of("problem") };
    },
  };
}

async function nameOf(piece: number): Promise<string> {
  return toHex(await sha256(VIDEO.subarray(piece * PIECE_BYTES, (piece + 1) * PIECE_BYTES)));
}

test("a new deployment re-uses every piece that did not change, under whatever name and offset", async (t) => {
  const { origin, visited } = await site(t);
  await visited();
  const next = VIDEO.slice();
  next.fill(7, 3 * PIECE_BYTES, 3 * PIECE_BYTES + 9);
  const resources = [await resourceOf("a/new.bin", bytesOf(99)), await resourceOf("film-v2.bin", next)];
  const manifest = new TextEncoder().encode(formatManifest({ base: undefined, resources }));
  origin.files.set("/next.json", manifest);
  origin.files.set("/film-v2.bin", next);
  const { bytes, storeBytes, originBytes } = await visited("/film-v2.bin", "/next.json");
  assert.deepEqual(bytes, next);
  assert.deepEqual([storeBytes, originBytes], [VIDEO.length - PIECE_BYTES, PIECE_BYTES]);
  assert.equal(origin.log.bytes("/film-v2.bin"), PIECE_BYTES);
});

test("a stored piece that is damaged is dropped, fetched again and stored right, and the page sees nothing of it", async (t) => {
  const { origin, store, visited } = await site(t);
  await visited();
  const [damaged, short] = [await nameOf(2), await nameOf(5)];
  await store.put(damaged, bytesOf(PIECE_BYTES, 77));
  await store.put(short, VIDEO.slice(0, 9));
  const { bytes, storeBytes, problems } = await visited();
  assert.deepEqual(bytes, VIDEO);
  assert.equal(storeBytes, VIDEO.length - 2 * PIECE_BYTES);
  assert.equal(origin.log.bytes("/video.bin"), 2 * PIECE_BYTES);
  assert.deepEqual(problems, []);
  assert.deepEqual(await store.get(damaged), VIDEO.slice(2 * PIECE_BYTES, 3 * PIECE_BYTES));
  assert.deepEqual((await visited()).originBytes, 0);
});

test("where storage is forbidden the page gets its bytes all the same, and one problem says why", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  // Node has no IndexedDB, as a browser that forbids it has none; test/browser has the other ways to forbid it.
  const store: Environment["store"] = (options, onProblem) =>
    openStore({ ...options, kind: options.store, onProblem });
  const { rivulet, of } = visit({ options: { store: "indexeddb" }, environment: { store } });
  for (const turn of [1, 2])
    assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO, `${turn}`);
  assert.deepEqual(
    of("problem").map(({ code }) => code),
    ["storage-unavailable"],
  );
  assert.equal(origin.log.bytes("/video.bin"), VIDEO.length, "The second time it is read from memory.");
});

test("a disk that never completes a write keeps no byte from the page", async (t) => {
  const { visited } = await site(t, storeWith({ put: () => new Promise<void>(() => undefined) }));
  assert.deepEqual((await visited()).bytes, VIDEO);
});

test("what the disk says it has and cannot read is fetched again", async (t) => {
  const inner = new MemoryStore({ quotaBytes: 64 * MIB });
  await (await site(t, inner)).visited();
  const fresh = new Set<string>();
  const put: PieceStore["put"] = (hash, bytes) => {
    fresh.add(hash);
    return inner.put(hash, bytes);
  };
  const get: PieceStore["get"] = async (hash) => {
    if (!fresh.has(hash)) throw new Error("the disk is damaged");
    return inner.get(hash);
  };
  const { bytes, originBytes } = await (await site(t, storeWith({ put, get }, inner))).visited();
  assert.deepEqual(bytes, VIDEO);
  assert.equal(originBytes, VIDEO.length);
});
