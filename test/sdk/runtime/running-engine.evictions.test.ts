import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { toHex } from "#sdk/base/bytes.ts";
import { seededRandom } from "#sdk/base/random.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import type { PieceStore } from "#sdk/engine/ports.ts";
import { SEGMENT } from "#sdk/platform/store/indexeddb-records.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { LocalEngine } from "#sdk/runtime/running-engine.ts";
import { watchCacheLimits } from "#test/support/cache-limits.ts";
import { bytesOf, CONTENT, liveManifestOf, peerId, settled, sha256 } from "../../support/client/sample.ts";

const SIZE = 1000;

/** An engine with a private content, whose segments have one piece each. Its memory holds `inMemory` of them. */
async function started(t: TestContext, store: PieceStore, inMemory: number) {
  const parts = {
    platform: { now: () => 0, random: seededRandom(1), randomBytes: () => assert.fail() },
    transport: { connect: () => assert.fail() },
    store: Promise.resolve(store),
    hasDisk: true,
    memoryBytes: 2 * inMemory * SIZE,
    hasher: sha256,
    maxHeldBytes: 0,
  };
  const listener = { perform: () => undefined, onChunk: () => undefined };
  const engine = new LocalEngine(parts, { self: peerId("a"), options: {} }, listener);
  t.after(() => engine.close());
  const geometry = Geometry.growing();
  const content = await engine.load(CONTENT, geometry);
  content.start();
  const add = async (number: number) => {
    const resource = geometry.add((await segment(number)).file);
    content.input({ type: "content-grew", content: CONTENT });
    await settled();
    return resource;
  };
  const play = async (...numbers: number[]) => {
    for (const number of numbers) {
      const resource = await add(number);
      await content.adopt(resource, bytesOf(SIZE, number));
      content.keepSegment(resource);
      await settled();
    }
  };
  return {
    content,
    add,
    play,
    offered: () => [0, 1, 2, 3, 4].filter((piece) => geometry.has(piece) && content.has(piece)),
  };
}

async function segment(number: number) {
  const bytes = bytesOf(SIZE, number);
  const [file = assert.fail()] = (await liveManifestOf({ "1.ts": bytes }, { first: 500 })).resources;
  return { file, bytes, key: SEGMENT + toHex(file.root) };
}

test("a segment that the store evicts is no longer offered, before any peer requests it", async (t) => {
  const { play, offered } = await started(t, new MemoryStore({ quotaBytes: 2 * SIZE }), 1);
  await play(0, 1);
  assert.deepEqual(offered(), [0, 1]);
  await play(2);
  assert.deepEqual(offered(), [1, 2]);
});

test("so is one that an earlier page stored", async (t) => {
  const store = new MemoryStore({ quotaBytes: SIZE });
  const { key, bytes } = await segment(0);
  await store.put(key, bytes);
  const { add, play, offered } = await started(t, store, 1);
  await add(0);
  assert.deepEqual(offered(), [0]);
  await play(1);
  assert.deepEqual(offered(), [1]);
});

test("a segment for which the store has no room is offered for as long as it is in memory", async (t) => {
  const { play, offered } = await started(t, new MemoryStore({ quotaBytes: 0 }), 2);
  await play(0, 1);
  assert.deepEqual(offered(), [0, 1]);
  await play(2);
  assert.deepEqual(offered(), [1, 2]);
});

test("the store learns what the page plays, also if it has that already, and not what is only offered", async (t) => {
  const played: string[] = [];
  const store = Object.assign(new MemoryStore({ quotaBytes: 3 * SIZE }), {
    played: (key: string) => void played.push(key),
  });
  const [offered, spilled, loaded] = await Promise.all([segment(0), segment(1), segment(2)]);
  for (const { key, bytes } of [offered, spilled]) await store.put(key, bytes);
  const { add, play } = await started(t, store, 1);
  await add(0);
  await play(1, 2);
  assert.deepEqual(played, [spilled.key, loaded.key]);
});

test("stored segments take three quarters of `memoryBytes`: half for the latest, and a quarter for those read again", async (t) => {
  const store = new MemoryStore({ quotaBytes: 100 * SIZE });
  const { key, bytes } = await segment(0);
  await store.put(key, bytes);
  const { content, add } = await started(t, store, 4);
  await add(0);
  const limits = watchCacheLimits(t);
  assert.deepEqual(await content.pieces.read(0), bytes);
  assert.deepEqual(limits(), [2 * SIZE, 4 * SIZE, 100 * SIZE]);
});
