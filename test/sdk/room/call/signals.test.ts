import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { readSignal } from "#sdk/room/call/signals.ts";

const ENTRY = { id: 7, label: "camera", slot: 3, audio: true, video: false };
const SLOT = "m=audio 9\r\nm=video 9\r\n";
const streams = (sent: unknown, shown: unknown = []) => ({ type: "streams", sent, shown });
const offer = (sdp: unknown) => ({ type: "offer", connection: 1, sdp });

describe("signals of a call", () => {
  it("are read up to their limits, without unknown fields", () => {
    for (const signal of [
      streams([ENTRY], [{ id: 1, height: 16_384 }]),
      streams([{ ...ENTRY, stereo: true }]),
      offer(SLOT.repeat(4).padEnd(100_000)),
    ]) {
      assert.deepEqual(readSignal({ ...signal, later: 1 }), signal);
    }
    assert.equal(readSignal({ type: "later" }), undefined);
  });

  it("are refused when they are out of form or beyond a limit", () => {
    const wrongFields = [
      { slot: 4 },
      { slot: -1 },
      { id: 0.5 },
      { label: "" },
      { label: "a".repeat(65) },
      { audio: 1 },
    ];
    const twins = [
      { id: 1, slot: 0 },
      { id: 1, label: "a" },
      { slot: 0, label: "a" },
    ];
    for (const [at, value] of [
      ...[null, "hello", new Uint8Array(1), { type: "close" }, streams({}), streams([null])],
      ...wrongFields.map((fields) => streams([{ ...ENTRY, ...fields }])),
      ...twins.map((fields) => streams([ENTRY, { ...ENTRY, ...fields }])),
      streams([], Array(5).fill({ id: 1, height: 1 })),
      streams([], [{ id: 1, height: 16_385 }]),
      ...[1, "", "m=audio 9", "m=audio 9\nm=application 9", SLOT.repeat(5), SLOT.padEnd(100_001)].map(offer),
      { type: "candidate", connection: 1, candidate: "a".repeat(1025) },
    ].entries()) {
      assert.throws(() => readSignal(value), { code: "protocol-violation" }, `case ${at}`);
    }
  });
});
