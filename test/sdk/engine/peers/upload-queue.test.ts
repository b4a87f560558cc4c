import assert from "node:assert/strict";
import { test } from "node:test";
import { ContributorsFirst, type ServedPeer, UploadQueue } from "#sdk/engine/peers/upload-queue.ts";
import { CHUNK, CONTENT } from "../../../support/engine/stage.ts";

const { content } = CONTENT;
let nextRequest = 1;

function servedPeer(pieces: readonly number[], rest: Partial<ServedPeer> = {}): ServedPeer {
  const uploads = new UploadQueue(64);
  for (const piece of pieces)
    uploads.push({ request: nextRequest++, content, piece, offset: 0, length: CHUNK, at: 0 });
  return {
    uploads,
    congested: false,
    freeRider: false,
    nonReciprocating: false,
    lastReadAt: 0,
    piecesAhead: () => 0,
    ...rest,
  };
}

const scheduler = new ContributorsFirst({ maxReadsPerPeer: 2, uploadTurnMs: 500 });
const held = (_: unknown, piece: number) => piece;

test("a free rider gets only what no contributor waits for, however rare its piece", () => {
  const rider = servedPeer([1, 1], { freeRider: true });
  const contributor = servedPeer([9]);
  assert.equal(scheduler.next([rider, contributor], held, 0), contributor);
  contributor.uploads.next();
  assert.equal(scheduler.next([rider, contributor], held, 0), rider);
});

test("a contributor whose channel is full keeps a free rider waiting too", () => {
  const rider = servedPeer([1], { freeRider: true });
  const contributor = servedPeer([9], { congested: true });
  for (const order of [
    [rider, contributor],
    [contributor, rider],
  ])
    assert.equal(scheduler.next(order, held, 0), undefined);
});

test("among contributors the rarest piece goes first, also within one queue", () => {
  const one = servedPeer([7, 3, 8]);
  const other = servedPeer([5, 4]);
  const order: (number | undefined)[] = [];
  for (let at = scheduler.next([one, other], held, 0); at; at = scheduler.next([one, other], held, 0)) {
    const request = at.uploads.next();
    order.push(request?.piece);
    at.uploads.finishRead(request?.request ?? 0);
  }
  assert.deepEqual(order, [3, 4, 5, 7, 8]);
});

test("a piece that was started is finished before a rarer one", () => {
  const { uploads } = servedPeer([5, 5, 2]);
  assert.equal(
    uploads.rarest(() => 1),
    1,
  );
  assert.equal(uploads.next()?.piece, 5);
  assert.equal(uploads.rarest(held), 5);
  assert.equal(uploads.next()?.piece, 5);
  assert.equal(uploads.rarest(held), 2);
});

test("equal peers take turns, and none waits long behind rarer pieces", () => {
  const [one, other] = [servedPeer([4, 4], { lastReadAt: 10 }), servedPeer([4], { lastReadAt: 5 })];
  assert.equal(scheduler.next([one, other], held, 20), other);
  const common = servedPeer([9], { lastReadAt: 0 });
  assert.equal(scheduler.next([one, common], held, 499), one);
  assert.equal(scheduler.next([one, common], held, 500), common);
});

test("a peer that is behind goes before one that requests a rarer piece", () => {
  const ahead = servedPeer([1], { piecesAhead: () => 30 });
  const behind = servedPeer([3], { piecesAhead: () => 29 });
  assert.equal(scheduler.next([ahead, behind], held, 0), behind);
});

test("a non-reciprocating peer comes last, but is served before it would snub us", () => {
  const nonReciprocating = servedPeer([1], { nonReciprocating: true });
  const contributor = servedPeer([9], { lastReadAt: 1900, piecesAhead: () => 1000 });
  assert.equal(scheduler.next([nonReciprocating], held, 0), nonReciprocating);
  assert.equal(scheduler.next([nonReciprocating, contributor], held, 1999), contributor);
  assert.equal(scheduler.next([nonReciprocating, contributor], held, 2000), nonReciprocating);
});

test("reads for one peer are limited, and there are none for a full channel or an empty queue", () => {
  const busy = servedPeer([1, 1, 1]);
  busy.uploads.next();
  assert.equal(scheduler.next([busy], held, 0), busy);
  busy.uploads.next();
  assert.equal(
    scheduler.next([busy, servedPeer([1], { congested: true }), servedPeer([])], held, 0),
    undefined,
  );
});

function request(number: number) {
  return { request: number, content, piece: 0, offset: 0, length: CHUNK, at: 0 };
}

test("an upload queue is bounded, and drops cancelled requests", () => {
  const queue = new UploadQueue(6);
  for (let n = 1; n <= 6; n++) assert.equal(queue.push(request(n)), true);
  assert.equal(queue.push(request(7)), false);
  queue.cancel(2);
  const reading = Array.from({ length: 4 }, () => queue.next()?.request);
  assert.deepEqual(reading, [1, 3, 4, 5]);
  assert.deepEqual([queue.reading, queue.waiting], [4, 1]);
  queue.cancel(3);
  assert.equal(queue.finishRead(3), undefined);
  assert.equal(queue.finishRead(1)?.request, 1);
  assert.deepEqual(
    queue.drain().map(({ request }) => request),
    [4, 5, 6],
  );
  assert.equal(queue.size, 0);
});

test("the requests for a closed content are dropped", () => {
  const queue = new UploadQueue(6);
  for (let n = 1; n <= 6; n++) queue.push(request(n));
  queue.next();
  queue.drop(content);
  assert.equal(queue.size, 0);
});
