import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { second } from "#sdk/base/time.ts";
import type { Want } from "#sdk/engine/io.ts";
import { Wants } from "#sdk/engine/transfer/wants.ts";
import { simContent } from "#test/simulator/sim-content.ts";
import { CHUNK, CONTENT } from "../../../support/engine/stage.ts";

const DEADLINE = { firstByteMs: 1000, minBytesPerSecond: CHUNK };

function want(number: number, start: number, end: number): Want {
  return { want: number, content: CONTENT.content, resource: 0, start, end, deadline: DEADLINE };
}

function wants(windowBytes = 100 * CHUNK): Wants {
  return new Wants(CONTENT.geometry, { windowBytes, firstWindowBytes: windowBytes });
}

/** The first piece beyond the read-ahead window. */
function windowEndOf(some: Wants): number {
  return Math.max(...some.due(() => true).map(({ piece }) => piece)) + 1;
}

test("the first byte is due after `firstByteMs`, later pieces at the minimum rate", () => {
  const some = wants();
  some.add(want(1, 0, 3 * CHUNK), 500);
  const due = some.due(() => true);
  assert.deepEqual(
    due.map(({ piece, dueAt }) => [piece, dueAt]),
    [
      [0, 1500],
      [1, 2500],
      [2, 3500],
    ],
  );
  assert.deepEqual([...some.heads()], [[0, 500]]);
});

test("a piece that two wants need is due when the earlier one needs it", () => {
  const some = wants();
  some.add(want(1, 5 * CHUNK, 10 * CHUNK), 0);
  some.add(want(2, 0, 10 * CHUNK), 0);
  const due = some.due((piece) => piece === 5);
  assert.deepEqual(
    due.map(({ piece, dueAt }) => [piece, dueAt]),
    [[5, 1000]],
  );
});

test("earlier wants are due first, at one rate for all", () => {
  const some = wants();
  some.add(want(1, 0, 3 * CHUNK), 0);
  some.add(want(2, 10 * CHUNK, 11 * CHUNK), 0);
  const due = some.due((piece) => piece === 10);
  assert.deepEqual(
    due.map(({ piece, dueAt }) => [piece, dueAt]),
    [[10, 4000]],
  );
});

test("at the origin's rate a large download delays a small file by the small one's size only", () => {
  const some = wants();
  const deadline = { firstByteMs: 0, minBytesPerSecond: Number.POSITIVE_INFINITY, slowdown: 1 };
  some.add({ ...want(1, 0, 18 * CHUNK), deadline }, 0, CHUNK);
  some.add({ ...want(2, 18 * CHUNK, 20 * CHUNK), deadline }, 0, CHUNK);
  assert.equal(some.due((piece) => piece === 18)[0]?.dueAt, 2000);
});

test("an available piece leaves the list, and returns only after it was reported missing", () => {
  const some = wants();
  some.add(want(1, 0, 3 * CHUNK), 0);
  const listed = (missing: (piece: number) => boolean) => some.due(missing).map(({ piece }) => piece);
  assert.deepEqual(
    listed((piece) => piece !== 1),
    [0, 2],
  );
  some.invalidate();
  assert.deepEqual(
    listed(() => true),
    [0, 1, 2],
  );
});

test("the window follows what the page has read, both for requests and for deliveries", () => {
  const some = wants(2 * CHUNK);
  some.add(want(1, 0, 10 * CHUNK), 0);
  assert.deepEqual(
    some.due(() => true).map(({ piece }) => piece),
    [0, 1],
  );
  assert.equal(some.deliverable(() => true, 0).length, 2);
  assert.deepEqual(
    some.deliverable(() => true, 0),
    [],
  );
  assert.equal(some.consumed(1, CHUNK), true);
  assert.equal(some.consumed(1, CHUNK), false, "nothing new was read");
  assert.deepEqual(
    some.deliverable(() => true, 0),
    [{ want: 1, piece: 2, start: 2 * CHUNK, end: 3 * CHUNK }],
  );
});

test("deliveries start and end within pieces when the want does, and the last one ends the want", () => {
  const some = wants();
  some.add(want(1, 100, CHUNK + 5), 0);
  assert.deepEqual(
    some.deliverable(() => true, 0),
    [
      { want: 1, piece: 0, start: 100, end: CHUNK },
      { want: 1, piece: 1, start: CHUNK, end: CHUNK + 5 },
    ],
  );
  assert.equal(some.size, 0);
});

test("nothing is delivered past a missing piece", () => {
  const some = wants();
  some.add(want(1, 0, 3 * CHUNK), 0);
  assert.deepEqual(
    some.deliverable((piece) => piece !== 1, 0).map(({ piece }) => piece),
    [0],
  );
});

test("interest consists of merged runs, at most as many as fit", () => {
  const some = wants();
  some.add(want(1, 0, 3 * CHUNK), 0);
  some.add(want(2, 2 * CHUNK, 6 * CHUNK), 0);
  some.add(want(3, 10 * CHUNK, 11 * CHUNK), 0);
  const runs = [
    { first: 0, count: 6 },
    { first: 10, count: 1 },
  ];
  assert.deepEqual(some.interest(8), { now: 2, runs: [...runs, ...runs] });
  assert.deepEqual(some.interest(1), { now: 1, runs: [runs[0], runs[0]] });
});

/** A want that is due in a minute starts with its full window. */
const LATE_DEADLINE = { firstByteMs: 60 * second, minBytesPerSecond: MIB };

test("interest begins with the window, in whole MiB, and its version changes when that moves", () => {
  const some = new Wants(simContent(2, [70 * CHUNK], CHUNK).geometry, {
    windowBytes: 32 * CHUNK,
    firstWindowBytes: 0,
  });
  some.add({ ...want(1, 0, 70 * CHUNK), deadline: LATE_DEADLINE }, 0);
  const told = () => [some.version, ...some.interest(8).runs.map(({ count }) => count)];
  assert.deepEqual(told(), [1, 32, 70]);
  some.consumed(1, CHUNK);
  assert.deepEqual(told(), [1, 32, 70], "no piece beyond the window");
  some.consumed(1, 16 * CHUNK);
  assert.deepEqual(told(), [2, 48, 70]);
  some.consumed(1, 40 * CHUNK);
  assert.deepEqual(told(), [3, 70, 70]);
});

test("a window's initial size depends on the first-byte deadline, and it grows by each byte that is read", () => {
  const some = new Wants(simContent(2, [200 * CHUNK], CHUNK).geometry, {
    windowBytes: 60 * CHUNK,
    firstWindowBytes: 16 * CHUNK,
  });
  // 16 chunks, and a sixtieth of the widest window for the second that the first byte may take.
  some.add(want(1, 0, 200 * CHUNK), 0);
  assert.equal(some.due(() => true).length, 17);
  assert.ok(some.consumed(1, 10 * CHUNK));
  assert.equal(windowEndOf(some), 10 + 17 + 10);
  some.consumed(1, 100 * CHUNK);
  assert.equal(windowEndOf(some), 160, "but no wider than `windowBytes`");
});

test("peers are sent the end of a window in steps of 1 MiB", () => {
  const some = new Wants(simContent(2, [60 * CHUNK], CHUNK).geometry, {
    windowBytes: 20 * CHUNK,
    firstWindowBytes: 20 * CHUNK,
  });
  some.add(want(1, 0, 60 * CHUNK), 0);
  const told = () => some.interest(8).runs[0];
  assert.deepEqual(told(), { first: 0, count: 16 });
  some.consumed(1, 35 * CHUNK);
  assert.deepEqual(told(), { first: 0, count: 48 });
});

test("a peer without others has the widest window, and the version changes when that ends", () => {
  const some = new Wants(simContent(2, [200 * CHUNK], CHUNK).geometry, {
    windowBytes: 60 * CHUNK,
    firstWindowBytes: 15 * CHUNK,
  });
  some.add(want(1, 0, 200 * CHUNK), 0);
  some.alone = true;
  assert.equal(some.due(() => true).length, 60);
  const { version } = some;
  some.alone = false;
  assert.equal(some.due(() => true).length, 16);
  assert.ok(some.version > version);
});

test("the version grows only when a want is added or removed", () => {
  const some = wants();
  some.add(want(1, 0, CHUNK), 0);
  assert.equal(some.version, 1);
  some.consumed(1, 10);
  assert.equal(some.remove(2), false);
  assert.equal(some.version, 1);
  some.remove(1);
  assert.equal(some.version, 2);
});

test("a window moves as the page reads, up to the end of its want", () => {
  const some = wants(4 * CHUNK);
  some.add(want(1, 0, 6 * CHUNK), 0);
  assert.equal(windowEndOf(some), 4);
  some.consumed(1, CHUNK);
  assert.equal(windowEndOf(some), 5);
  some.consumed(1, 2 * CHUNK);
  assert.equal(windowEndOf(some), 6);
});
