import assert from "node:assert/strict";
import { test } from "node:test";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { ReadAhead, type Urgency } from "#sdk/client/engine-worker/read-ahead.ts";
import type { PageWant } from "#sdk/engine/io.ts";
import type { Delivery } from "#sdk/runtime/engine-runner.ts";
import { CONTENT, PIECE_BYTES, settled } from "#test/support/client/sample.ts";
import { segmentFacts } from "#test/support/engine/segment-facts.ts";
import { peerNo } from "#test/support/engine/stage.ts";

const PIECES = 1000;

/** A want of a file that the store has as a whole, but for the piece `lost`. */
async function stored(lost?: number, changes: Partial<PageWant> = {}) {
  const sent: (Delivery & { urgency: Urgency; isUrgent: boolean })[] = [];
  const readAhead = new ReadAhead({
    read: async ({ piece }) => (piece === lost ? undefined : [Uint8Array.of(piece)]),
    send: (delivery, urgency) => sent.push({ ...delivery, urgency, isUrgent: urgency === "now" }),
  });
  const deadline = { firstByteMs: 0, minBytesPerSecond: 1 };
  readAhead.add({
    want: 1,
    content: CONTENT,
    resource: 0,
    start: 0,
    end: PIECES * PIECE_BYTES,
    deadline,
    ...changes,
  });
  for (let piece = 0; piece < PIECES; piece++) {
    const range = { piece, start: piece * PIECE_BYTES, end: (piece + 1) * PIECE_BYTES };
    readAhead.deliver({
      type: "deliver",
      want: 1,
      content: CONTENT,
      source: { from: "peer", peer: peerNo(1) },
      ...range,
    });
  }
  await settled();
  const end = () => sent.at(-1)?.end ?? 0;
  const readAll = async () => {
    readAhead.consumed(1, end());
    await settled();
  };
  return { readAhead, sent, end, readAll };
}

test("a page that reads nothing is sent 256 KiB, and is woken for the first and the last of them", async () => {
  const { sent, end } = await stored();
  assert.equal(end(), 256 * KIB);
  assert.deepEqual(
    sent.map(({ isUrgent }) => isUrgent),
    [true, false, false, true],
  );
});

test("a page that reads gets all pieces in order, never more than 8 MiB ahead", async () => {
  const { sent, end, readAll } = await stored();
  const steps: number[] = [];
  for (let turn = 0; turn < 20 && sent.length < PIECES; turn++) {
    const before = end();
    await readAll();
    steps.push(end() - before);
  }
  assert.equal(Math.max(...steps), 8 * MIB);
  assert.deepEqual(
    sent.map(({ piece, parts }) => [piece, parts?.[0]?.[0]]),
    Array.from({ length: PIECES }, (_, piece) => [piece, piece % 256]),
  );
  assert.equal(sent.at(-1)?.isUrgent, true);
});

test("a piece that the store has lost is reported immediately, without bytes", async () => {
  const { sent } = await stored(1);
  assert.deepEqual([sent[1]?.parts, sent[1]?.isUrgent], [undefined, true]);
});

test("nothing is sent for a want that was cancelled while a piece was read", async () => {
  const { readAhead, end } = await stored();
  readAhead.consumed(1, end());
  readAhead.remove(1);
  await settled();
  assert.equal(end(), 256 * KIB);
});

test("the middle of a segment is sent in larger batches, unless playback waits for it or reads it as a stream", async () => {
  const middle = async (changes: Partial<PageWant>) => (await stored(undefined, changes)).sent[1]?.urgency;
  const ahead = { playing: true, deadline: segmentFacts({ dueInMs: 3000 }) };
  assert.equal(await middle(ahead), "later");
  assert.equal(await middle({ ...ahead, isStreamed: true }), "soon");
  assert.equal(await middle({ ...ahead, playing: false }), "soon");
  assert.equal(await middle({ playing: true }), "soon");
});

test("a player is sent 8 MiB of a segment before it reads, unless it reads it as a stream", async () => {
  assert.equal((await stored(undefined, { playing: true })).end(), 8 * MIB);
  assert.equal((await stored(undefined, { playing: true, isStreamed: true })).end(), 256 * KIB);
});
