import assert from "node:assert/strict";
import { test } from "node:test";
import { Geometry } from "#sdk/content/geometry.ts";
import { UploadAllowance } from "#sdk/engine/peers/upload-allowance.ts";
import { UPLOADS_OFF } from "#sdk/protocol/frames/header-only.ts";
import { contentNo, simSegment } from "#test/simulator/sim-content.ts";
import { ALL, CHUNK, CONTENT, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const [A, B] = [peerNo(1), peerNo(2)];
const { content } = CONTENT;

/** A page that has piece 0, and may upload it three times. */
function holder(): Stage {
  const stage = new Stage({ maxUploadRatio: 3 });
  stage.add(CONTENT, [0]);
  stage.meet(A, { wants: true });
  return stage;
}

/** A requests piece 0, or its first bytes, so many times. Returns all bytes that the page has uploaded. */
function drain(stage: Stage, times = 10, length = CHUNK): number {
  for (let request = 1; request <= times; request++) {
    const effects = stage.receives(A, { type: "request", handle: 1, request, piece: 0, offset: 0, length });
    for (const { read } of of(effects, "read"))
      stage.input({ type: "read", read, data: { byteLength: length } });
    stage.wait(0);
  }
  return sent(stage.effects, "chunk").reduce((sum, { data }) => sum + data.byteLength, 0);
}

function reached({ effects }: Stage): boolean[] {
  return of(effects, "event").flatMap(({ event }) => (event.type === "upload-ratio" ? event.isReached : []));
}

test("a page uploads the ratio times what it has, and not a byte more", () => {
  assert.equal(drain(holder()), 3 * CHUNK);
  assert.equal(drain(holder(), 10, 60_000), 180_000);
});

test("at its limit a page says so to its peers and the tracker, without waiting for another request", () => {
  const stage = holder();
  stage.input({ type: "tracker", tracker: { state: "up" } });
  drain(stage, 3);
  assert.deepEqual(reached(stage), [true]);
  assert.equal(sent(stage.effects, "choke", A).at(-1)?.request, UPLOADS_OFF);
  const greeting = stage.meet(B, { wants: true });
  assert.ok(sent(greeting, "open")[0]?.bits.every((byte) => byte === 0));
  assert.equal(sent(greeting, "choke")[0]?.request, UPLOADS_OFF);
  assert.equal(of(stage.wait(20_000), "announce").at(-1)?.free, 0);
});

test("it resumes when it has loaded more, unless the page has turned uploads off", () => {
  for (const allowed of [true, false]) {
    const stage = holder();
    drain(stage);
    stage.input({ type: "upload-allowed", allowed });
    stage.input({ type: "found", content, piece: 1, data: { byteLength: CHUNK } });
    assert.deepEqual(reached(stage), [true, false]);
    assert.equal(drain(stage), (allowed ? 6 : 3) * CHUNK);
  }
});

test("a piece counts once, even if it is evicted and comes again, or is in another content too", () => {
  const stage = holder();
  drain(stage);
  stage.input({ type: "lost", content, piece: 0 });
  stage.input({ type: "found", content, piece: 0, data: { byteLength: CHUNK } });
  stage.add({ ...CONTENT, content: contentNo(2) }, [0]);
  assert.equal(drain(stage), 3 * CHUNK);
});

test("a cancelled request costs no allowance", () => {
  const stage = holder();
  const request = { handle: 1, request: 99, piece: 0, offset: 0, length: CHUNK };
  const [pending] = of(stage.receives(A, { type: "request", ...request }), "read");
  stage.receives(A, { type: "cancel", handle: 1, request: 99 });
  stage.input({ type: "read", read: pending?.read ?? 0, data: { byteLength: CHUNK } });
  assert.equal(drain(stage), 3 * CHUNK);
});

test("a patient page waits for a peer's upload slot, but not for a peer whose uploads are off", () => {
  for (const request of [0, UPLOADS_OFF]) {
    const stage = new Stage();
    stage.add();
    stage.meet(A, { have: ALL });
    stage.receives(A, { type: "choke", handle: 0, request });
    const effects = stage.want({}, { firstByteMs: 60_000 });
    assert.equal(of(effects, "fetch-origin").length > 0, request === UPLOADS_OFF);
  }
});

test("after more pieces than it remembers, only those from the network count", () => {
  const geometry = Geometry.growing();
  for (let file = 0; file < 65; file++) geometry.add(simSegment(`${file}.bin`, 1024 * CHUNK));
  const allowance = new UploadAllowance(2);
  for (let piece = 0; piece < geometry.end; piece++) allowance.add({ geometry, piece, isStored: false });
  assert.equal(geometry.end, 65 * 1024);
  allowance.add({ geometry, piece: 0, isStored: true });
  assert.equal(allowance.leftBytes, 2 * 65 * 1024 * CHUNK);
});
