import assert from "node:assert/strict";
import { test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import { emptyBitfield } from "#sdk/content/bitfield.ts";
import { ENGINE_DEFAULTS } from "#sdk/engine/options.ts";
import { RarestFirst } from "#sdk/engine/transfer/picker.ts";
import { ContentTransfer } from "#sdk/engine/transfer/transfer.ts";
import { MAX_LIVE_PIECES } from "#sdk/protocol/limits.ts";
import { type LiveContent, liveContent } from "#test/simulator/sim-content.ts";
import { CHUNK, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const [A, B] = [peerNo(1), peerNo(2)];
const SEGMENT = 100;

/** A stage with a stream whose first segment is wanted, unless `wants` is false, and missing. */
function streaming({ wants = true } = {}) {
  const live = liveContent(7, 3);
  const stage = new Stage();
  stage.add(live);
  const first = stage.publish(live, SEGMENT);
  if (wants) stage.want({ content: live.content, resource: first, end: CHUNK, playing: true });
  return { live, stage, first };
}

/** Publishes this many segments. After 82 the first one is too old to be remembered. */
function publishMore({ stage, live }: { stage: Stage; live: LiveContent }, segments = 90): void {
  for (let n = 0; n < segments; n++) stage.publish(live, SEGMENT);
}

test("segments are forgotten once there are more pieces than are remembered, and not before", () => {
  const stream = streaming({ wants: false });
  const { live, stage, first } = stream;
  publishMore(stream, 81);
  assert.equal(live.geometry.hasResource(first), true);
  publishMore(stream, 1);
  assert.deepEqual([live.geometry.hasResource(first), live.geometry.hasResource(first + 1)], [false, true]);
  publishMore(stream);
  const { first: begin, end } = live.geometry;
  assert.ok(end - begin >= MAX_LIVE_PIECES && end - begin < MAX_LIVE_PIECES + SEGMENT, `${end - begin}`);
  const have = stage.engine.have(live.content);
  assert.deepEqual([have?.first, have?.end], [begin - (begin % 8), end]);
});

test("a wanted segment is forgotten only after it was delivered", () => {
  const stream = streaming({ wants: false });
  const { live, stage, first } = stream;
  stage.meet(A, { content: live });
  stage.fetches(A, { first: 3, count: 1 });
  stage.want({ content: live.content, resource: first, end: CHUNK, playing: true });
  publishMore(stream);
  assert.ok(live.geometry.hasResource(first));
  assert.deepEqual(of(stage.effects, "fetch-origin"), [], "nothing is being fetched yet");
  stage.fetches(A);
  const [fetch] = of(stage.effects, "fetch-origin");
  assert.deepEqual([fetch?.first, fetch?.count], [3, 1]);
  assert.equal(of(stage.originBrings(fetch?.fetch ?? 0, [3], live), "deliver").length, 1);
  stage.input({ type: "origin-done", fetch: fetch?.fetch ?? 0 });
  publishMore(stream, 1);
  assert.ok(!live.geometry.hasResource(first));
});

test("a segment with a piece that is being verified is not forgotten, even if it is no longer wanted", () => {
  const stream = streaming();
  const { live, stage, first } = stream;
  const fetch = of(stage.effects, "fetch-origin")[0]?.fetch ?? 0;
  stage.input({ type: "origin-piece", fetch, piece: 3, data: { byteLength: CHUNK } });
  stage.input({ type: "want-cancelled", want: 1 });
  publishMore(stream);
  assert.ok(live.geometry.hasResource(first));
  assert.equal(of(stage.verifies(3, live), "store").length, 1);
  publishMore(stream, 1);
  assert.ok(!live.geometry.hasResource(first));
});

test("a segment that peers or the origin are sending is not forgotten", () => {
  const works = {
    nothing: () => undefined,
    download: ({ pieces }: ContentTransfer) => void pieces.begin(3, CHUNK),
    fetch: ({ origin }: ContentTransfer) =>
      origin.start({
        limit: 1,
        fetch: 1,
        resource: 0,
        whole: true,
        at: 0,
        takenOver: false,
        first: 3,
        count: 100,
        next: 9,
      }),
  };
  for (const [what, begin] of Object.entries(works)) {
    const { content, geometry, publish } = liveContent(7, 3);
    publish(SEGMENT);
    const picker = new RarestFirst(1);
    const have = emptyBitfield(geometry);
    const transfer = new ContentTransfer({ content, geometry, have, options: ENGINE_DEFAULTS, picker });
    begin(transfer);
    publish(MAX_LIVE_PIECES);
    transfer.grew([]);
    assert.equal(geometry.hasResource(0), what !== "nothing", what);
  }
});

test("a request for a forgotten or future piece is rejected as not had, and is no offence", () => {
  const stream = streaming();
  const { live, stage } = stream;
  stage.originBrings(of(stage.effects, "fetch-origin")[0]?.fetch ?? 0, [3], live);
  stage.meet(A, { content: live, wants: true });
  publishMore(stream);
  const responsesFor = (piece: number) => {
    const request = 1000 + piece;
    const frame = { type: "request", handle: 1, request, piece, offset: 0, length: CHUNK } as const;
    return sent(stage.receives(A, frame), "reject", A).map(({ reason }) => reason);
  };
  for (let turn = 0; turn < 2 * ENGINE_DEFAULTS.maxStrikes; turn++) {
    assert.deepEqual(responsesFor(3), ["not-had"]);
    assert.deepEqual(responsesFor(live.geometry.end + turn), ["not-had"]);
  }
  assert.deepEqual(sent(stage.effects, "bye"), []);
});

test("a request past the end of a known piece is an offence", () => {
  const { live, stage } = streaming();
  stage.meet(A, { content: live, wants: true });
  for (let request = 1; request <= ENGINE_DEFAULTS.maxStrikes; request++)
    stage.receives(A, { type: "request", handle: 1, request, piece: 3, offset: CHUNK, length: CHUNK });
  assert.equal(sent(stage.effects, "bye", A)[0]?.reason, "banned");
});

test("peers can open a stream with each other however long it has run, even while an old segment is wanted", () => {
  for (const wants of [false, true]) {
    const ours = streaming({ wants });
    publishMore(ours);
    const newest = ours.live.geometry.piecesOf(ours.live.geometry.indices.end - 1).first;
    ours.stage.want({ content: ours.live.content, resource: 90, end: CHUNK });
    const fetch = of(ours.stage.effects, "fetch-origin").find(({ first }) => first === newest);
    ours.stage.originBrings(fetch?.fetch ?? 0, [newest], ours.live);
    const [open] = sent(ours.stage.meet(A, { content: liveContent(7) }), "open", A);
    assert.ok(open && open.pieces <= MAX_LIVE_PIECES, `${open?.pieces} pieces`);
    const theirs = streaming({ wants: false });
    publishMore(theirs);
    theirs.stage.meet(B, { content: liveContent(8) });
    theirs.stage.receives(B, { ...open, handle: 2 });
    theirs.stage.receives(B, { type: "interested", handle: 2, request: 0, now: 0, runs: [] });
    assert.deepEqual(sent(theirs.stage.effects, "bye"), []);
    const requested = theirs.stage.want({ content: theirs.live.content, resource: 90, end: CHUNK });
    assert.deepEqual(
      sent(requested, "request", B).map(({ piece }) => piece),
      [newest],
      "what it has counts",
    );
  }
});

test("a want of a forgotten segment fails, and nothing else does", () => {
  const stream = streaming({ wants: false });
  const { live, stage, first } = stream;
  publishMore(stream);
  const effects = stage.want({ content: live.content, resource: first, end: CHUNK });
  const [failed] = of(effects, "want-failed");
  assert.ok(failed?.error instanceof RivuletError);
  assert.equal(of(stage.want({ content: live.content, resource: 90, end: CHUNK }), "fetch-origin").length, 1);
  assert.deepEqual(of(stage.wait(1000), "want-failed"), []);
});
