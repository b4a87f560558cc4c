import assert from "node:assert/strict";
import { test } from "node:test";
import { Geometry } from "#sdk/content/geometry.ts";
import { ALL, CHUNK, CONTENT, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const A = peerNo(1);
const ID_ONLY = { content: CONTENT.content, geometry: new Geometry() };

/** An engine that only knows a content's id, connected to a peer that has all of it. */
function awaiting(): Stage {
  const stage = new Stage();
  stage.input({ type: "tracker", tracker: { state: "up" } });
  stage.add(ID_ONLY);
  stage.meet(A, { have: ALL });
  return stage;
}

test("an id-only content is announced as incomplete, and not opened with peers", () => {
  const stage = awaiting();
  const [announce] = of(stage.effects, "announce");
  assert.deepEqual([announce?.complete, announce?.content], [false, CONTENT.content]);
  assert.ok((announce?.want ?? 0) > 0);
  assert.deepEqual(sent(stage.effects, "open"), []);
  assert.deepEqual(of(stage.effects, "disconnect"), [], "a peer that opens it does not break the protocol");
});

test("once an id-only content gets its geometry, it is opened with connected peers and requested from them", () => {
  const stage = awaiting();
  const known = stage.add();
  assert.equal(sent(known, "open", A).length, 1);
  assert.deepEqual(of(known, "leave"), []);
  const [request] = sent(stage.want({ end: CHUNK }), "request", A);
  assert.equal(request?.offset, 0);
  assert.equal(stage.engine.pieceCountOf(A, CONTENT.content), 20);
  assert.equal(stage.engine.copies(CONTENT.content, 7), 1);
});

test("a content that is known already is not replaced", () => {
  const stage = awaiting();
  stage.add(CONTENT, [3]);
  stage.add();
  assert.equal(stage.engine.have(CONTENT.content)?.count, 1);
});

test("a piece found without its bytes is advertised to peers, and not stored", () => {
  const stage = new Stage();
  stage.add();
  stage.meet(A, { wants: true });
  const { content } = CONTENT;
  const effects = stage.input({ type: "found", content, piece: 3 });
  effects.push(...stage.wait(100));
  assert.deepEqual(of(effects, "store"), []);
  assert.deepEqual(
    sent(effects, "have", A).map(({ pieces }) => pieces),
    [[3]],
  );
});

test("an incomplete peer without connections announces again soon; a complete or connected one does not", () => {
  const announces = (have: Iterable<number>, met: boolean) => {
    const stage = new Stage({ announceAloneMs: 5000 });
    stage.input({ type: "tracker", tracker: { state: "up" } });
    stage.add(CONTENT, have);
    if (met) stage.meet(A, {});
    const { content } = CONTENT;
    stage.input({ type: "candidates", content, candidates: [], intervalMs: 120_000 });
    const before = stage.effects.length;
    stage.wait(4900);
    assert.deepEqual(of(stage.effects.slice(before), "announce"), []);
    return of(stage.wait(200), "announce").length;
  };
  assert.deepEqual([announces([], false), announces(ALL, false), announces([], true)], [1, 0, 0]);
});
