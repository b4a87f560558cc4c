import assert from "node:assert/strict";
import { test } from "node:test";
import type { Effect } from "#sdk/engine/io.ts";
import { MAX_LIVE_PIECES, PROTOCOL_VERSION } from "#sdk/protocol/limits.ts";
import { liveContent } from "#test/simulator/sim-content.ts";
import { CHUNK, CONTENT, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const [A, B] = [peerNo(1), peerNo(2)];
const LATE_DEADLINE = { firstByteMs: 20_000 };

/** A stage with a stream of one segment of four pieces. */
function streaming() {
  const live = liveContent(7);
  const stage = new Stage({ minPipeline: 4 });
  stage.add(live);
  stage.publish(live, 4);
  const want = (resource: number, pieces = 4, deadline = LATE_DEADLINE) =>
    stage.want({ content: live.content, resource, end: pieces * CHUNK, playing: true }, deadline);
  return { live, stage, want };
}

function reason(effects: readonly Effect[]): string | undefined {
  return sent(effects, "bye")[0]?.reason;
}

/** The peer connects, and opens the stream with this frame. */
function opens(
  stage: Stage,
  frame: { first?: number; pieces: number; bits?: Uint8Array; content?: typeof CONTENT.content },
) {
  const { content = liveContent(7).content, bits = new Uint8Array(Math.ceil(frame.pieces / 8)) } = frame;
  stage.input({ type: "offered", peer: A, content });
  stage.input({ type: "connected", peer: A });
  stage.receives(A, { type: "hello", handle: 0, request: 0, version: PROTOCOL_VERSION, peer: A });
  return stage.receives(A, { type: "open", handle: 1, request: 0, ...frame, content, bits });
}

test("a segment can be wanted once it is published", () => {
  const { live, stage, want } = streaming();
  const resource = stage.publish(live, 3, 2);
  const [fetch] = of(want(resource, 3), "fetch-origin");
  assert.deepEqual([fetch?.resource, fetch?.first, fetch?.count], [1, 6, 3]);
  const effects = stage.originBrings(fetch?.fetch ?? 0, [6, 7, 8], live);
  assert.deepEqual(
    of(effects, "deliver").map(({ piece, start }) => [piece, start]),
    [
      [6, 0],
      [7, CHUNK],
      [8, 2 * CHUNK],
    ],
  );
  assert.deepEqual([...(stage.engine.have(live.content) ?? [])], [6, 7, 8]);
});

test("a stream is opened with a bitfield that begins at its first piece", () => {
  const { live, stage, want } = streaming();
  const fetch = of(want(0), "fetch-origin")[0]?.fetch ?? 0;
  stage.originBrings(fetch, [0, 2], live);
  const [open] = sent(stage.meet(A, { content: live }), "open", A);
  assert.deepEqual([open?.first, open?.pieces, open?.bits], [0, 4, Uint8Array.of(0b1010_0000)]);
  const late = liveContent(8, 21);
  late.publish(2);
  const joined = new Stage();
  joined.add(late);
  const [other] = sent(joined.meet(A, { content: late }), "open", A);
  assert.deepEqual([other?.first, other?.pieces], [16, 7]);
});

test("pieces of a segment that we do not know yet are requested from the peer that has them once we do", () => {
  const { live, stage, want } = streaming();
  stage.meet(A, { content: live });
  const have = stage.receives(A, { type: "have", handle: 1, request: 0, pieces: [4, 5, 6] });
  assert.equal(reason(have), undefined);
  const resource = stage.publish(live, 4);
  const effects = want(resource);
  assert.deepEqual(
    sent(effects, "request", A)
      .map(({ piece }) => piece)
      .sort(),
    [4, 5, 6],
  );
  const [fetch, ...more] = of(effects, "fetch-origin");
  assert.deepEqual(
    [fetch?.first, fetch?.count, more.length],
    [7, 1, 0],
    "the piece that the peer lacks comes from the origin",
  );
});

test("a peer that opens a later part of the stream counts once we know that part", () => {
  const { live, stage, want } = streaming();
  const ahead = liveContent(7);
  ahead.publish(8);
  stage.meet(A, { content: ahead, have: [4, 5, 6, 7] });
  const resource = stage.publish(live, 4);
  assert.deepEqual(of(want(resource), "fetch-origin"), []);
});

test("a peer's bitfield slides as it gets later pieces, and the forgotten ones are not requested from it", () => {
  const { live, stage, want } = streaming();
  stage.meet(A, { content: live, have: [0, 1, 2, 3] });
  stage.receives(A, { type: "have", handle: 1, request: 0, pieces: [MAX_LIVE_PIECES + 7] });
  assert.deepEqual(sent(want(0), "request"), []);
  const other = streaming();
  other.stage.meet(A, { content: other.live, have: [0, 1, 2, 3] });
  other.stage.receives(A, { type: "have", handle: 1, request: 0, pieces: [MAX_LIVE_PIECES - 1] });
  assert.equal(sent(other.want(0), "request").length, 4);
});

test("a peer may have the last piece that there can be", () => {
  const { live, stage } = streaming();
  stage.meet(A, { content: live, have: [0, 1, 2, 3] });
  assert.equal(
    reason(stage.receives(A, { type: "have", handle: 1, request: 0, pieces: [2 ** 32 - 1] })),
    undefined,
  );
});

test("a piece that only one peer had is fetched from the origin as soon as that peer is gone", () => {
  const { live, stage, want } = streaming();
  stage.meet(A, { content: live, have: [0, 1, 2, 3] });
  stage.receives(A, { type: "have", handle: 1, request: 0, pieces: [3 * MAX_LIVE_PIECES] });
  stage.input({ type: "disconnected", peer: A });
  assert.equal(of(want(0), "fetch-origin").length, 1);
});

test("a peer that opens more pieces than a live content may have breaks the protocol", () => {
  const { stage } = streaming();
  assert.equal(reason(opens(stage, { first: 0, pieces: MAX_LIVE_PIECES + 1 })), "violation");
  const other = streaming();
  assert.equal(reason(opens(other.stage, { first: 80_000, pieces: MAX_LIVE_PIECES })), undefined);
});

test("a peer that opens a fixed content as a live one, or a live one as fixed, breaks the protocol", () => {
  const { stage } = streaming();
  assert.equal(reason(opens(stage, { pieces: 4 })), "violation");
  const fixed = new Stage();
  fixed.add();
  assert.equal(reason(opens(fixed, { content: CONTENT.content, first: 0, pieces: 20 })), "violation");
  assert.equal(
    reason(opens(new Stage(), { first: 0, pieces: 20 })),
    undefined,
    "one that we know nothing of",
  );
});

test("a peer that opened a content as fixed gets no requests when we add it as live", () => {
  const live = liveContent(7);
  const stage = new Stage();
  opens(stage, { pieces: 4, bits: Uint8Array.of(0xf0) });
  stage.receives(A, { type: "interested", handle: 1, request: 0, now: 0, runs: [] });
  stage.add(live);
  const resource = stage.publish(live, 4);
  stage.receives(A, { type: "unchoke", handle: 0, request: 0 });
  const effects = stage.want({ content: live.content, resource, end: 4 * CHUNK }, LATE_DEADLINE);
  assert.deepEqual([sent(effects, "request").length, of(effects, "fetch-origin").length], [0, 1]);
});

test("a have for a piece past the end of a fixed content breaks the protocol", () => {
  const stage = new Stage();
  stage.add();
  stage.meet(A);
  assert.equal(reason(stage.receives(A, { type: "have", handle: 1, request: 0, pieces: [20] })), "violation");
});

test("a live content is never complete: it keeps looking for peers, and is not announced as complete", () => {
  const { live, stage, want } = streaming();
  stage.input({ type: "tracker", tracker: { state: "up" } });
  const fetch = of(want(0, 4, { firstByteMs: 0 }), "fetch-origin")[0]?.fetch ?? 0;
  stage.originBrings(fetch, [0, 1, 2, 3], live);
  assert.equal(stage.engine.have(live.content)?.count, 4);
  const candidates = [{ peer: B, complete: false }];
  const input = { type: "candidates", content: live.content, candidates, intervalMs: 1000 } as const;
  assert.equal(of(stage.input(input), "dial").length, 1);
  stage.wait(5000);
  const announced = of(stage.effects, "announce");
  assert.ok(announced.length > 1);
  for (const { complete, want: wanted } of announced) assert.deepEqual([complete, wanted > 0], [false, true]);
});

test("haves for unknown pieces do not disturb the count of pieces that peers pass on", () => {
  const { live, stage, want } = streaming();
  stage.originBrings(of(want(0, 1), "fetch-origin")[0]?.fetch ?? 0, [0], live);
  stage.meet(A, { content: live, wants: true });
  stage.meet(B, { content: live });
  stage.receives(A, { type: "request", handle: 1, request: 5, piece: 0, offset: 0, length: CHUNK });
  const [read] = of(stage.effects, "read");
  stage.input({ type: "read", read: read?.read ?? 0, data: { byteLength: CHUNK } });
  assert.equal(sent(stage.effects, "chunk", A).length, 1);
  for (let segment = 0; segment < 2; segment++) stage.publish(live, MAX_LIVE_PIECES);
  const effects = stage.receives(B, { type: "have", handle: 1, request: 0, pieces: [0, 99_999] });
  assert.equal(reason(effects), undefined);
});
