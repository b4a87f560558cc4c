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

test("a free rider gets only what no contributor waits for", () => {
  const rider = servedPeer([1, 1], { freeRider: true });
  const contributor = servedPeer([9]);
  assert.equal(scheduler.next([rider, contributor], 0), contributor);
  contributor.uploads.next();
  assert.equal(scheduler.next([rider, contributor], 0), rider);
});

test("a contributor whose channel is full keeps a free rider waiting too", () => {
  const rider = servedPeer([1], { freeRider: true });
  const contributor = servedPeer([9], { congested: true });
  for (const order of [
    [rider, contributor],
    [contributor, rider],
  ])
    assert.equal(scheduler.next(order, 0), undefined);
});

test("a peer's requests are served piece by piece, in the order of their arrival", () => {
  const { uploads } = servedPeer([7, 3, 7, 8]);
  assert.deepEqual(
    Array.from({ length: 4 }, () => uploads.next()?.piece),
    [7, 7, 3, 8],
  );
});

test("equal peers take turns, and none waits long behind others", () => {
  const [one, other] = [servedPeer([4, 4], { lastReadAt: 10 }), servedPeer([4], { lastReadAt: 5 })];
  assert.equal(scheduler.next([one, other], 20), other);
  const ahead = servedPeer([9], { lastReadAt: 0, piecesAhead: () => 1 });
  assert.equal(scheduler.next([one, ahead], 499), one);
  assert.equal(scheduler.next([one, ahead], 500), ahead);
});

test("a peer that is behind goes first", () => {
  const ahead = servedPeer([1], { piecesAhead: () => 30 });
  const behind = servedPeer([3], { piecesAhead: () => 29 });
  assert.equal(scheduler.next([ahead, behind], 0), behind);
});

test("a non-reciprocating peer comes last, but is served before it would snub us", () => {
  const nonReciprocating = servedPeer([1], { nonReciprocating: true });
  const contributor = servedPeer([9], { lastReadAt: 1900, piecesAhead: () => 1000 });
  assert.equal(scheduler.next([nonReciprocating], 0), nonReciprocating);
  assert.equal(scheduler.next([nonReciprocating, contributor], 1999), contributor);
  assert.equal(scheduler.next([nonReciprocating, contributor], 2000), nonReciprocating);
});

test("a guest comes after a viewer of the played title, even if that only prefetches", () => {
  const viewer = servedPeer([9], { usesSpare: true, lastReadAt: 900 });
  assert.equal(scheduler.next([servedPeer([1], { isGuest: true }), viewer], 1000), viewer);
});

test("reads for one peer are limited, and there are none for a full channel or an empty queue", () => {
  const busy = servedPeer([1, 1, 1]);
  busy.uploads.next();
  assert.equal(scheduler.next([busy], 0), busy);
  busy.uploads.next();
  assert.equal(scheduler.next([busy, servedPeer([1], { congested: true }), servedPeer([])], 0), undefined);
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
