import assert from "node:assert/strict";
import { test } from "node:test";
import { SAMPLE_EVERY_MS, StrainMeter, type VideoSample } from "#sdk/client/cpu/strain-meter.ts";
import { TVS } from "../../../support/platform/user-agents.ts";

/** What differs from smooth playback in one sample, which has six frames. */
type Step = Partial<Pick<VideoSample, "bufferMs" | "hasWaited" | "isInterrupted">> & {
  readonly lateMs?: number;
  readonly drops?: number;
};

const times = (count: number, step: Step = {}): Step[] => Array.from({ length: count }, () => step);
const LATE = { lateMs: 60 };
const SMOOTH = times(30);

/** The kinds of strain that are reported, in order. */
function strains(steps: readonly Step[], cores = 2, userAgent = ""): string[] {
  const meter = new StrainMeter({ hardwareConcurrency: cores, userAgent });
  const totals = { nowMs: 0, frames: 0, droppedFrames: 0 };
  const all = steps.map(({ lateMs = 0, drops = 0, ...rest }) => {
    totals.nowMs += SAMPLE_EVERY_MS + lateMs;
    totals.frames += 6;
    totals.droppedFrames += drops;
    return meter.add({ bufferMs: 10_000, hasWaited: false, isInterrupted: false, ...totals, ...rest });
  });
  return [...new Set(all.filter((strain) => strain !== undefined))];
}

test("late timers warn before a frame is lost", () => {
  assert.deepEqual(strains([...SMOOTH, LATE, {}, {}, LATE]), ["busy"]);
});

test("with many cores, a page's own scripts are no warning unless they fill the main thread", () => {
  assert.deepEqual(strains([...SMOOTH, ...times(7, LATE)], 8), []);
  assert.deepEqual(strains([...SMOOTH, ...times(8, LATE)], 8), ["busy"]);
});

test("a TV is warned only by a full main thread, or by playback that suffers", () => {
  assert.deepEqual(strains([...SMOOTH, ...times(7, LATE)], 4, TVS.lg), []);
  assert.deepEqual(strains([...SMOOTH, ...times(8, LATE)], 4, TVS.lg), ["busy"]);
  assert.deepEqual(strains([...SMOOTH, { hasWaited: true }, LATE, LATE], 4, TVS.lg), ["overloaded"]);
});

test("a stall with a full buffer, or dropped frames, are overload if timers are late too", () => {
  for (const loss of [{ hasWaited: true }, { drops: 6 }]) {
    assert.deepEqual(strains([...SMOOTH, loss, loss, LATE, LATE], 16), ["overloaded"]);
    assert.deepEqual(strains([...SMOOTH, loss, loss, LATE, ...SMOOTH], 16), []);
  }
});

test("a video that is faster than the display is overloaded only when it drops more than usual", () => {
  const usual = times(30, { drops: 3 });
  assert.deepEqual(strains([...usual, ...times(5, { ...LATE, drops: 3 })], 8), []);
  assert.deepEqual(strains([...usual, ...times(5, { ...LATE, drops: 5 })], 8), ["overloaded"]);
});

test("drops that begin on an idle device, as on another display, become usual", () => {
  assert.deepEqual(
    strains([...SMOOTH, ...times(150, { drops: 3 }), ...times(5, { ...LATE, drops: 3 })], 8),
    [],
  );
});

const CATCHING_UP = times(5, { ...LATE, hasWaited: true, drops: 6 });

for (const [name, steps] of Object.entries({
  "the start": CATCHING_UP,
  "a long task": [...SMOOTH, { lateMs: 900 }],
  "a coarse timer": times(60, { lateMs: 20 }),
  "a seek": [...SMOOTH, LATE, { isInterrupted: true }, ...CATCHING_UP],
  "a network stall": [...SMOOTH, ...times(20, { ...LATE, bufferMs: 100, hasWaited: true }), ...CATCHING_UP],
  "a sleep": [...SMOOTH, { lateMs: 60_000 }, ...CATCHING_UP],
}))
  test(`${name} is no strain`, () => assert.deepEqual(strains([...steps, ...SMOOTH]), []));
