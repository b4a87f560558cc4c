import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { MIB, toHex } from "#sdk/base/bytes.ts";
import { seededRandom } from "#sdk/base/random.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import type { PageEffect } from "#sdk/runtime/engine-runner.ts";
import { LocalEngine } from "#sdk/runtime/running-engine.ts";
import {
  bytesOf,
  CONTENT,
  liveManifestOf,
  PIECE_BYTES,
  peerId,
  settled,
  sha256,
} from "../../support/client/sample.ts";

const BYTES = bytesOf(PIECE_BYTES, 1);

/** An engine with a private content, to which `add` appends the same segment each time. */
async function started(t: TestContext, store: MemoryStore) {
  const [segment = assert.fail()] = (await liveManifestOf({ "1.ts": BYTES }, { first: 500 })).resources;
  const effects: PageEffect["type"][] = [];
  const parts = {
    platform: { now: () => 0, random: seededRandom(1), randomBytes: () => assert.fail() },
    transport: { connect: () => assert.fail() },
    store: Promise.resolve(store),
    hasDisk: true,
    memoryBytes: MIB,
    hasher: sha256,
    maxHeldBytes: MIB,
  };
  const listener = { perform: ({ type }: PageEffect) => void effects.push(type), onChunk: () => undefined };
  const engine = new LocalEngine(parts, { self: peerId("a"), options: {} }, listener);
  t.after(() => engine.close());
  const geometry = Geometry.growing();
  const content = await engine.load(CONTENT, geometry);
  content.start();
  const add = () => {
    const resource = geometry.add(segment);
    content.input({ type: "content-grew", content: CONTENT });
    return resource;
  };
  const want = (resource: number) => {
    const deadline = { firstByteMs: 0, minBytesPerSecond: MIB };
    const range = { resource, start: 0, end: PIECE_BYTES };
    content.input({ type: "wanted", want: { want: 1, content: CONTENT, ...range, deadline } });
  };
  return { content, effects, add, want };
}

test("a segment that an earlier visit stored is delivered without an origin request", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const store = new MemoryStore({ quotaBytes: MIB });
  await store.put(toHex(await sha256(BYTES)), BYTES);
  const { content, effects, add, want } = await started(t, store);
  want(add());
  await settled();
  assert.deepEqual(effects, ["event", "deliver"]);
  assert.deepEqual(await content.pieces.read(0), BYTES);
});

test("a segment that is added again counts as stored, although the disk does not have it", async (t) => {
  const store = new MemoryStore({ quotaBytes: MIB });
  const { content, add } = await started(t, store);
  assert.ok(await content.adopt(add(), BYTES.slice()));
  add();
  await settled();
  assert.deepEqual([store.pieces.size, content.has(1)], [0, true]);
  assert.deepEqual(await content.pieces.read(1), BYTES);
});

test("a store that hangs delays a segment by 100 ms", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const store = new MemoryStore({ quotaBytes: MIB });
  store.present = () => new Promise(() => undefined);
  const { effects, add, want } = await started(t, store);
  want(add());
  t.mock.timers.tick(99);
  assert.equal(effects.length, 0);
  t.mock.timers.tick(1);
  assert.deepEqual(effects, ["fetch-origin"]);
});
