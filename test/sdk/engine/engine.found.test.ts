import assert from "node:assert/strict";
import { test } from "node:test";
import { parseContentId } from "#sdk/base/ids.ts";
import { Bitfield } from "#sdk/content/bitfield.ts";
import type { Effect } from "#sdk/engine/io.ts";
import { Pieces } from "#sdk/engine/transfer/pieces.ts";
import { simContent } from "#test/simulator/sim-content.ts";
import { ALL, CHUNK, CONTENT, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const [A, B] = [peerNo(1), peerNo(2)];
const { content } = CONTENT;
const data = { byteLength: CHUNK };

function finds(stage: Stage, piece: number): Effect[] {
  return stage.input({ type: "found", content, piece, data });
}

/** A want waits for a piece that was requested from a peer. */
function withPendingRequest(): {
  stage: Stage;
  request: NonNullable<ReturnType<typeof sent<"request">>[number]>;
} {
  const stage = new Stage({ snubAfterMs: 60_000 });
  stage.add();
  stage.meet(A, { have: [0] });
  const [request] = sent(stage.want({ end: CHUNK }, { firstByteMs: 60_000 }), "request");
  assert.ok(request);
  return { stage, request };
}

test("a piece that is found is stored, reported, and advertised to peers", () => {
  const stage = new Stage();
  stage.add();
  stage.meet(A, { wants: true });
  const effects = [...finds(stage, 3), ...stage.wait(100)];
  assert.deepEqual(
    effects.map(({ type }) => type).filter((type) => type === "store" || type === "event"),
    ["store", "event"],
  );
  assert.deepEqual(of(effects, "store")[0], { type: "store", content, piece: 3, data });
  const event = { type: "piece", content, piece: 3, resource: 0, bytes: CHUNK, source: { from: "store" } };
  assert.deepEqual(of(effects, "event")[0]?.event, event);
  assert.deepEqual(
    sent(effects, "have", A).map(({ pieces }) => pieces),
    [[3]],
  );
});

test("a want that waits for a piece gets it when it is found, as one from the store", () => {
  const { stage } = withPendingRequest();
  const [delivery, ...more] = of(finds(stage, 0), "deliver");
  assert.deepEqual([delivery?.piece, delivery?.end, more.length], [0, CHUNK, 0]);
  assert.deepEqual(delivery?.source, { from: "store" });
});

test("requests for a piece that is found are cancelled, and late chunks ignored", () => {
  const { stage, request } = withPendingRequest();
  const effects = finds(stage, 0);
  assert.deepEqual(
    sent(effects, "cancel", A).map((frame) => frame.request),
    [request.request],
  );
  const late = stage.answers(A, request);
  assert.deepEqual([of(late, "verify"), of(late, "store")], [[], []]);
  assert.deepEqual(sent([...late, ...stage.wait(5000)], "request"), []);
});

test("a fetch is cancelled when all its pieces are found", () => {
  const stage = new Stage();
  stage.add();
  const [fetch] = of(stage.want({ end: 2 * CHUNK }), "fetch-origin");
  const effects = [0, 1].flatMap((piece) => finds(stage, piece));
  // At the next plan: without that input, the origin's part would be planned later.
  assert.deepEqual(of([...effects, ...stage.wait(25)], "cancel-origin"), [
    { type: "cancel-origin", fetch: fetch?.fetch },
  ]);
  assert.equal(of(effects, "deliver").length, 2);
});

test("a piece that is found while it is being verified is stored once, whatever the result", () => {
  for (const verdict of ["verified", "corrupt"] as const) {
    const { stage, request } = withPendingRequest();
    assert.equal(of(stage.answers(A, request), "verify").length, 1);
    assert.equal(of(finds(stage, 0), "deliver").length, 1);
    const input = { content, piece: 0 };
    const after = stage.input(
      verdict === "verified" ? { type: verdict, ...input, data } : { type: verdict, ...input },
    );
    assert.deepEqual([of(after, "store"), of(after, "deliver")], [[], []]);
    // The sender of corrupt data is still banned.
    assert.equal(sent(after, "bye", A).length, verdict === "corrupt" ? 1 : 0);
    assert.ok(stage.engine.have(content)?.has(0));
  }
});

test("a piece that was found and lost is fetched again", () => {
  const { stage } = withPendingRequest();
  finds(stage, 0);
  stage.input({ type: "lost", content, piece: 0 });
  assert.equal(sent(stage.want({ end: CHUNK }, { firstByteMs: 60_000 }), "request")[0]?.piece, 0);
});

test("found pieces that we have, that do not exist, or whose content is unknown are ignored", () => {
  const stage = new Stage();
  stage.add(CONTENT, [0]);
  stage.meet(A, { wants: true });
  const other = parseContentId("f".repeat(64));
  const effects = [
    ...finds(stage, 0),
    ...finds(stage, 20),
    ...finds(stage, -1),
    ...stage.input({ type: "found", content: other, piece: 1, data }),
    ...stage.wait(100),
  ];
  assert.deepEqual([of(effects, "store"), of(effects, "event"), sent(effects, "have")], [[], [], []]);
});

test("a peer that has found all pieces announces itself as complete", () => {
  const stage = new Stage();
  stage.input({ type: "tracker", tracker: { state: "up" } });
  stage.add();
  stage.input({ type: "candidates", content, candidates: [], intervalMs: 60_000 });
  const effects = [...ALL.flatMap((piece) => finds(stage, piece)), ...stage.wait(5000)];
  assert.equal(of(effects, "announce").at(-1)?.complete, true);
});

test("the bytes of a piece that is found count as unverified only while some of them are being checked", () => {
  const { geometry } = simContent(1, [4 * CHUNK], 2 * CHUNK);
  const some = new Pieces(geometry, new Bitfield(geometry.pieceCount));
  some.begin(0, CHUNK);
  assert.equal(some.found(0), true);
  assert.deepEqual([some.unverifiedBytes, some.missing(0), some.download(0)], [0, false, undefined]);
  assert.equal(some.found(0), false);
  some.beginVerification(1, new Set([A, B]));
  assert.equal(some.found(1), true);
  assert.equal(some.unverifiedBytes, 2 * CHUNK);
  assert.equal(some.accept(1), undefined);
  assert.deepEqual([some.unverifiedBytes, some.source(1)], [0, { from: "store" }]);
});
