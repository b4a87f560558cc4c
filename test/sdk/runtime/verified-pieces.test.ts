import assert from "node:assert/strict";
import { test } from "node:test";
import { concatBytes, MIB, toHex } from "#sdk/base/bytes.ts";
import type { PieceStore } from "#sdk/engine/ports.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { VerifiedPieces } from "#sdk/runtime/verified-pieces.ts";
import {
  bytesOf,
  deferred,
  manifestIndexOf,
  PIECE_BYTES,
  settled,
  sha256,
} from "../../support/client/sample.ts";
import { storeWith } from "../../support/client/store-with.ts";

const BYTES = bytesOf(PIECE_BYTES + 100);
const FIRST = BYTES.slice(0, PIECE_BYTES);
const { geometry } = await manifestIndexOf({ "a.bin": BYTES });
const NAME = toHex(geometry.hash(0));

function kept(store: PieceStore = new MemoryStore({ quotaBytes: MIB })) {
  const hashed: number[] = [];
  const one = new VerifiedPieces({
    geometry,
    store,
    hasher: (bytes) => {
      hashed.push(bytes.byteLength);
      return sha256(bytes);
    },
  });
  return { kept: one, store, hashed };
}

test("a piece is verified from its parts, whole or in many", async () => {
  const { kept: one } = kept();
  assert.equal(await one.verify(0, [FIRST]), FIRST);
  const parts = [FIRST.subarray(0, 5), FIRST.subarray(5, 70), FIRST.subarray(70)];
  assert.deepEqual(await one.verify(0, parts), FIRST);
  assert.deepEqual(await one.verify(1, [BYTES.subarray(PIECE_BYTES)]), BYTES.slice(PIECE_BYTES));
});

test("a piece with a wrong byte, of a wrong length or of another number is refused", async () => {
  const { kept: one, hashed } = kept();
  const wrong = FIRST.slice();
  wrong[9] = (wrong[9] ?? 0) ^ 1;
  assert.equal(await one.verify(0, [wrong]), undefined);
  hashed.length = 0;
  assert.equal(await one.verify(0, [FIRST, FIRST.subarray(0, 1)]), undefined);
  assert.equal(await one.verify(0, []), undefined);
  assert.equal(await one.verify(1, [FIRST]), undefined);
  assert.deepEqual(hashed, [], "A wrong length needs no hash.");
});

test("a kept piece can be read before the store has settled, and after", async () => {
  const putting = deferred();
  const reads: string[] = [];
  const inner = new MemoryStore({ quotaBytes: MIB });
  const store = storeWith({
    put: async (hash, bytes) => {
      await putting.promise;
      await inner.put(hash, bytes);
    },
    get: (hash) => {
      reads.push(hash);
      return inner.get(hash);
    },
  });
  const { kept: one } = kept(store);
  one.keep(0, FIRST);
  assert.equal(await one.read(0), FIRST);
  assert.deepEqual(reads, []);
  putting.resolve();
  await one.unsaved.flush();
  assert.deepEqual(await one.read(0), FIRST);
  assert.deepEqual(reads, [NAME]);
});

test("what the store has not confirmed is unsaved, in the order it came, until it confirms or gives up", async () => {
  const puts = [deferred(), deferred()];
  const [first, second] = puts.map(({ promise }) => promise);
  const waiting = [first, second?.then(() => Promise.reject(new Error("full")))];
  const { kept: one } = kept(storeWith({ put: () => waiting.shift() ?? Promise.resolve() }));
  await one.unsaved.flush();
  one.keep(0, FIRST);
  one.keep(1, BYTES.slice(PIECE_BYTES));
  assert.deepEqual([...one.unsaved.pieces.keys()], [0, 1]);
  let saved = false;
  const saving = one.unsaved.flush().then(() => {
    saved = true;
  });
  puts[0]?.resolve();
  await settled();
  assert.deepEqual([[...one.unsaved.pieces.keys()], saved], [[1], false]);
  puts[1]?.resolve();
  await saving;
  assert.equal(one.unsaved.pieces.size, 0);
});

test("a kept piece that the store refused is gone, and nothing breaks", async () => {
  const store = storeWith({ put: () => Promise.reject(new Error("full")) });
  const { kept: one } = kept(store);
  one.keep(0, FIRST);
  await one.unsaved.flush();
  assert.equal(await one.read(0), undefined);
});

test("what an earlier visit stored is listed, and hashed once, when it is first read", async () => {
  const store = new MemoryStore({ quotaBytes: MIB });
  await store.put(NAME, FIRST);
  const { kept: one, hashed } = kept(store);
  assert.deepEqual(await one.stored(), [0]);
  assert.deepEqual(hashed, []);
  assert.deepEqual(await one.read(0), FIRST);
  assert.deepEqual(await one.read(0), FIRST);
  assert.deepEqual(hashed, [PIECE_BYTES]);
});

test("a piece that was verified here is not hashed again when it is read", async () => {
  const { kept: one, hashed } = kept();
  const verified = await one.verify(0, [FIRST]);
  assert.ok(verified);
  one.keep(0, verified);
  await one.unsaved.flush();
  assert.deepEqual(await one.read(0), FIRST);
  assert.equal(hashed.length, 1);
});

test("a piece that the store reads from disk again is hashed again", async () => {
  let onDisk = FIRST;
  const { kept: one } = kept(storeWith({ put: async () => undefined, get: async () => onDisk.slice() }));
  one.keep(0, FIRST);
  await one.unsaved.flush();
  assert.deepEqual(await one.read(0), FIRST);
  onDisk = FIRST.map((byte) => byte ^ 1);
  assert.equal(await one.read(0), undefined);
});

test("stored bytes that are damaged are not handed out, and are deleted", async () => {
  for (const damaged of [FIRST.map((byte) => byte ^ 1), FIRST.slice(1), new Uint8Array()]) {
    const store = new MemoryStore({ quotaBytes: MIB });
    await store.put(NAME, damaged);
    const { kept: one } = kept(store);
    assert.deepEqual(await one.stored(), [0]);
    assert.equal(await one.read(0), undefined);
    assert.deepEqual([...(await store.present([NAME]))], []);
  }
});

test("a store that fails to read or delete counts as empty", async () => {
  const fails = () => Promise.reject(new Error("the disk is gone"));
  assert.equal(await kept(storeWith({ get: fails })).kept.read(0), undefined);
  const damaged = storeWith({ get: async () => new Uint8Array(PIECE_BYTES), delete: fails });
  assert.equal(await kept(damaged).kept.read(0), undefined);
});

test("the page may change and transfer what it is given: the store's bytes stay as they are", async () => {
  const ruin = (parts: readonly Uint8Array[] = []) => {
    for (const part of parts) {
      part.fill(0);
      structuredClone(part.buffer, { transfer: [part.buffer as ArrayBuffer] });
    }
  };
  const { kept: one } = kept();
  // As frames bring them: views of something longer.
  const views = [FIRST.slice(0, 5000), FIRST.slice(5000)].map((part) =>
    concatBytes([new Uint8Array(16), part]).subarray(16),
  );
  const verified = await one.verify(0, views);
  assert.ok(verified);
  one.keep(0, verified);
  const given = await one.readForPage(0, 0, PIECE_BYTES);
  assert.equal(given?.[0]?.buffer, views[0]?.buffer, "What the network brought is given without a copy.");
  assert.deepEqual(concatBytes(given ?? []), FIRST);
  ruin(given);
  assert.deepEqual(await one.read(0), FIRST);
  // Before and after the store has settled.
  for (const turn of [1, 2]) {
    const again = await one.readForPage(0, 0, PIECE_BYTES);
    assert.deepEqual(concatBytes(again ?? []), FIRST, `turn ${turn}`);
    ruin(again);
    await one.unsaved.flush();
  }
  assert.deepEqual(await one.read(0), FIRST);
});

test("of a piece that a peer sent in one frame, the store and the page have bytes of their own", async () => {
  const { kept: one, store } = kept();
  const frame = concatBytes([new Uint8Array(16), FIRST]);
  const verified = await one.verify(0, [frame.subarray(16)]);
  assert.ok(verified);
  one.keep(0, verified);
  frame.fill(0);
  await one.unsaved.flush();
  assert.deepEqual(await store.get(NAME), FIRST);
});

test("the part of a piece that the page wants is cut out of whatever parts it came in", async () => {
  for (const [start, end] of [
    [0, 5000],
    [4999, 5001],
    [5000, PIECE_BYTES],
    [1, PIECE_BYTES - 1],
  ] as const) {
    const { kept: one } = kept();
    const verified = await one.verify(0, [FIRST.slice(0, 5000), FIRST.slice(5000)]);
    assert.ok(verified);
    one.keep(0, verified);
    const given = (await one.readForPage(0, start, end)) ?? [];
    assert.deepEqual(concatBytes(given), FIRST.slice(start, end));
    assert.ok(given.every(({ byteLength }) => byteLength > 0));
    assert.deepEqual(concatBytes((await one.readForPage(0, start, end)) ?? []), FIRST.slice(start, end));
  }
});

test("received parts that the page never reads are not kept for long", async () => {
  const zeros = new Uint8Array(PIECE_BYTES);
  const many = await manifestIndexOf({ "zeros.bin": new Uint8Array(17 * MIB) });
  const store = new MemoryStore({ quotaBytes: 32 * MIB });
  const one = new VerifiedPieces({ geometry: many.geometry, store, hasher: sha256 });
  const half = PIECE_BYTES / 2;
  const firsts: Uint8Array[] = [];
  for (let piece = 0; piece < many.geometry.pieceCount; piece++) {
    const parts = [zeros.slice(0, half), zeros.slice(half)] as const;
    firsts.push(parts[0]);
    const verified = await one.verify(piece, parts);
    if (verified) one.keep(piece, verified);
  }
  const asReceived = await Promise.all(
    firsts.map(async (part, piece) => (await one.readForPage(piece, 0, half))?.[0]?.buffer === part.buffer),
  );
  assert.equal(asReceived.filter(Boolean).length, (16 * MIB) / PIECE_BYTES);
  assert.ok(!asReceived[0], "The oldest go first.");
});

test("a piece is written with the rest of its file, when the page's requests end, or after a second", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const causes: ((pieces: VerifiedPieces) => void)[] = [
    (pieces) => pieces.keep(1, BYTES.slice(PIECE_BYTES)),
    (pieces) => pieces.unsaved.pageWaits(undefined),
    () => t.mock.timers.tick(1),
  ];
  for (const cause of causes) {
    const written: string[] = [];
    const { kept: pieces } = kept(storeWith({ put: async (name) => void written.push(name) }));
    pieces.keep(0, FIRST);
    t.mock.timers.tick(999);
    assert.equal(written.length, 0);
    cause(pieces);
    assert.equal(written[0], NAME);
  }
});
