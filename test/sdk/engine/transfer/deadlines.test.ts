import assert from "node:assert/strict";
import { test } from "node:test";
import type { Deadline } from "#sdk/engine/io.ts";
import { DeadlineSchedule, duePieces, fallbackTimes } from "#sdk/engine/transfer/deadlines.ts";
import { CHUNK, CONTENT } from "../../../support/engine/stage.ts";

const { content, geometry } = CONTENT;
/** The first byte is due within a second, then one piece each second. */
const FIXED = { firstByteMs: 1000, minBytesPerSecond: CHUNK };
const MEASURED = { firstByteMs: 0, minBytesPerSecond: Number.POSITIVE_INFINITY, slowdown: 2 };

/** When the origin has to begin each missing one of five pieces, s. */
function fallbacks(
  given: Partial<Deadline>,
  { have = [] as number[], expected = [] as number[], cursor = 0 } = {},
) {
  const deadline = { ...FIXED, ...given };
  const want = { want: 1, content, resource: 0, start: 0, end: 5 * CHUNK, deadline };
  const schedule = new DeadlineSchedule(deadline, { now: 0, backlogBytes: 0 });
  const due = duePieces(geometry, [{ want, since: 0, schedule, cursor, progressAt: 0, consumed: 0 }], {
    missing: (piece) => !have.includes(piece),
    readAheadEnd: () => want.end,
  });
  const times = fallbackTimes(geometry, due, (at) => expected.includes(due[at]?.piece ?? -1));
  return times.map((ms) => ms / 1000);
}

test("pieces that must come in order keep their own deadlines, whatever else has come", () => {
  assert.deepEqual(fallbacks({}, { have: [2, 3], expected: [0] }), [1, 2, 5]);
});

test("each piece from a peer postpones the earlier ones, up to `reorderMs`", () => {
  assert.deepEqual(fallbacks({ reorderMs: 9000 }), [1, 2, 3, 4, 5]);
  assert.deepEqual(fallbacks({ reorderMs: 9000 }, { have: [2, 3] }), [3, 4, 5]);
  assert.deepEqual(fallbacks({ reorderMs: 500 }, { have: [2, 3] }), [1.5, 2.5, 5]);
});

test("the origin leaves for last what a peer is working on, and begins the rest as much earlier", () => {
  assert.deepEqual(fallbacks({ reorderMs: 9000 }, { expected: [0] }), [5, 1, 2, 3, 4]);
});

test("the next piece is due within `stallMs`, however much time the whole has", () => {
  assert.deepEqual(fallbacks({ firstByteMs: 8000, reorderMs: 9000, stallMs: 4000 }), [4, 9, 10, 11, 12]);
});

test("so is the next piece of a segment that stalls after its first ones", () => {
  const deadline = { firstByteMs: 8000, reorderMs: 9000, stallMs: 4000 };
  assert.deepEqual(fallbacks(deadline, { have: [0, 1], cursor: 2 * CHUNK }), [4, 11, 12]);
});

test("everything is due immediately until the origin is measured, and then at its throughput ÷ the slowdown", () => {
  const schedule = new DeadlineSchedule(MEASURED, { now: 0, backlogBytes: 0 });
  assert.equal(schedule.dueAt(1e9), 0);
  schedule.measured(2000, 300);
  assert.equal(schedule.dueAt(5000), 5000);
});

test("an origin that slows down in a long download moves the coming deadlines, not the past ones", () => {
  const schedule = new DeadlineSchedule(MEASURED, { now: 0, backlogBytes: 0 });
  schedule.measured(2000, 0);
  schedule.measured(1000, 101_000);
  assert.deepEqual([schedule.dueAt(100_000), schedule.dueAt(101_000)], [100_000, 102_000]);
});

test("a fixed rate stays what it is", () => {
  const schedule = new DeadlineSchedule(FIXED, { now: 0, backlogBytes: CHUNK });
  schedule.measured(1e9, 0);
  assert.equal(schedule.dueAt(CHUNK), 3000);
});
