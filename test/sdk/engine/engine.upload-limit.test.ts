import assert from "node:assert/strict";
import { test } from "node:test";
import type { RequestFrame } from "#sdk/protocol/frames/request.ts";
import { ALL, CHUNK, CONTENT, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const [A, B] = [peerNo(1), peerNo(2)];

function requestFor(request: number, piece: number): RequestFrame {
  return { type: "request", handle: 1, request, piece, offset: 0, length: CHUNK };
}

function seeder(maxUploadBytes: number): Stage {
  const stage = new Stage({ maxUploadBytes });
  stage.input({ type: "upload-allowed", allowed: true });
  stage.add(CONTENT, ALL);
  return stage;
}

function finishReads(stage: Stage): void {
  for (const { read, length } of of(stage.effects, "read"))
    stage.input({ type: "read", read, data: { byteLength: length } });
}

test("once all is uploaded that may be, nothing more is read and all peers are choked", () => {
  const stage = seeder(2.5 * CHUNK);
  for (const peer of [A, B]) stage.meet(peer, { wants: true });
  for (let piece = 0; piece < 3; piece++)
    for (const peer of [A, B]) stage.receives(peer, requestFor(piece + 1, piece));
  finishReads(stage);
  stage.wait(1000);
  assert.equal(of(stage.effects, "read").length, 2);
  assert.equal(sent(stage.effects, "chunk").length, 2);
  assert.deepEqual(
    [A, B].map((peer) => sent(stage.effects, "choke", peer).length),
    [1, 1],
  );
  assert.equal(of(stage.effects, "disconnect").length, 0);
  assert.equal(sent(stage.receives(A, requestFor(9, 4)), "reject")[0]?.reason, "choked");
});

test("a page that has used up its uploads does not resume when uploads are allowed again", () => {
  const stage = seeder(CHUNK);
  stage.meet(A, { wants: true });
  stage.receives(A, requestFor(1, 0));
  stage.receives(A, requestFor(2, 1));
  finishReads(stage);
  stage.effects.length = 0;
  for (const allowed of [false, true]) stage.input({ type: "upload-allowed", allowed });
  stage.wait(20_000);
  assert.equal(sent(stage.effects, "unchoke").length, 0);
  const [open] = sent(stage.meet(B, { wants: true }), "open");
  assert.ok(open?.bits.every((byte) => byte === 0));
});

test("a peer that may upload nothing claims no pieces", () => {
  const [open] = sent(seeder(0).meet(A), "open");
  assert.ok(open?.bits.every((byte) => byte === 0));
});

test("uploads reach their cap, even if a chunk takes a fractional number of milliseconds", () => {
  const stage = new Stage({
    uploadBytesPerSecond: (1000 * CHUNK) / 2.5,
    uploadBurstBytes: CHUNK,
    uplinkFreeBytesPerSecond: 0,
    maxReads: 20,
    maxReadsPerPeer: 20,
  });
  stage.add(CONTENT, ALL);
  stage.meet(A, { wants: true });
  for (const piece of ALL) stage.receives(A, requestFor(piece + 1, piece));
  stage.wait(40);
  assert.equal(of(stage.effects, "read").length, 17);
});

test("a peer that keeps us choked gives its slot to one that serves us", () => {
  const stage = new Stage({ uploadSlots: 2 });
  stage.add(CONTENT, [0]);
  stage.want();
  const [C, D] = [peerNo(3), peerNo(4)];
  for (const peer of [A, B, C]) stage.meet(peer, { wants: true, serves: false });
  stage.meet(D, { wants: true });
  assert.deepEqual(sent(stage.effects, "unchoke", D), []);
  stage.wait(2000);
  assert.equal(sent(stage.effects, "unchoke", D).length, 1);
});

test("the page can lower the upload rate for a while, but not raise it above the option", () => {
  /** How long the second of two chunks waits after these limits, to the next 50 ms. */
  const gapMs = (...limits: { bytesPerSecond?: number }[]) => {
    const stage = new Stage({ uploadBytesPerSecond: 4 * CHUNK });
    stage.add(CONTENT, ALL);
    stage.meet(A, { wants: true });
    for (const limit of limits) stage.input({ type: "upload-allowed", allowed: true, ...limit });
    for (const piece of [0, 1]) stage.receives(A, requestFor(piece + 1, piece));
    let waitedMs = 0;
    for (; of(stage.effects, "read").length < 2 && waitedMs < 5000; waitedMs += 50) stage.wait(50);
    return waitedMs;
  };
  assert.equal(gapMs({ bytesPerSecond: CHUNK }), 1000);
  assert.equal(gapMs({ bytesPerSecond: CHUNK }, {}), 250);
  assert.equal(gapMs({ bytesPerSecond: 100 * CHUNK }), 250);
});
