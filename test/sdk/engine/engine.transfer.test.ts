import assert from "node:assert/strict";
import { test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import { simContent } from "#test/simulator/sim-content.ts";
import { ALL, CHUNK, CONTENT, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const [A, B] = [peerNo(1), peerNo(2)];
const { content } = CONTENT;

test("when a want is cancelled, its requests to peers are too", () => {
  const stage = new Stage();
  stage.add();
  stage.meet(A, { have: ALL });
  const requests = sent(stage.want(), "request");
  const cancels = sent(stage.input({ type: "want-cancelled", want: 1 }), "cancel");
  assert.deepEqual(
    cancels.map(({ request }) => request),
    requests.map(({ request }) => request),
  );
});

test("a late rejection of a cancelled request does not affect the request that replaced it", () => {
  const stage = new Stage({ minPipeline: 2, snubAfterMs: 60_000, maxOriginFetches: 0 });
  stage.add();
  stage.meet(A, { have: [0] });
  const [before] = sent(stage.want({ end: CHUNK }), "request");
  stage.receives(A, { type: "choke", handle: 0, request: 0 });
  const [after] = sent(stage.receives(A, { type: "unchoke", handle: 0, request: 0 }), "request");
  assert.ok(before && after && before.request !== after.request);
  stage.receives(A, { type: "reject", handle: 1, request: before.request, reason: "choked" });
  assert.deepEqual(sent(stage.wait(1000), "request"), [], "the chunk is already requested");
  const live = stage.receives(A, { type: "reject", handle: 1, request: after.request, reason: "busy" });
  assert.equal(sent(live, "request")[0]?.piece, 0, "requested again, because the new request was rejected");
});

test("a whole piece is verified, then stored, then delivered", () => {
  const stage = new Stage();
  stage.add();
  stage.meet(A, { have: [0] });
  const [request] = sent(stage.want({ end: CHUNK }), "request");
  const checked = stage.answers(A, request as NonNullable<typeof request>);
  assert.equal(of(checked, "verify")[0]?.piece, 0);
  assert.equal(of(checked, "store").length + of(checked, "deliver").length, 0);
  const effects = stage.verifies(0);
  assert.deepEqual(
    effects.map(({ type }) => type).filter((type) => type === "store" || type === "deliver"),
    ["store", "deliver"],
  );
  assert.deepEqual(of(effects, "deliver")[0]?.source, { from: "peer", peer: A });
});

test("a peer that sent all of a wrong piece is banned, and may not come back", () => {
  const stage = new Stage();
  stage.add();
  stage.meet(A, { have: [0] });
  const [request] = sent(stage.want({ end: CHUNK }), "request");
  stage.answers(A, request as NonNullable<typeof request>);
  const effects = stage.input({ type: "corrupt", content, piece: 0 });
  assert.equal(sent(effects, "bye")[0]?.reason, "banned");
  assert.equal(of(stage.input({ type: "offered", peer: A, content }), "refuse").length, 1);
});

test("when two peers sent a wrong piece neither is banned, and the next try has one sender", () => {
  const coarse = simContent(8, [2 * CHUNK], 2 * CHUNK);
  const stage = new Stage({ minPipeline: 1 });
  stage.add(coarse);
  stage.meet(A, { content: coarse, have: [0] });
  stage.meet(B, { content: coarse, have: [0] });
  const deadline = { firstByteMs: 9000, minBytesPerSecond: 100_000 };
  const want = { want: 1, content: coarse.content, resource: 0, start: 0, end: 2 * CHUNK, deadline };
  const [first] = sent(stage.input({ type: "wanted", want }), "request", A);
  stage.answers(A, first as NonNullable<typeof first>);
  stage.input({ type: "disconnected", peer: A });
  const [other] = sent([...stage.effects, ...stage.wait(25)], "request", B);
  stage.answers(B, other as NonNullable<typeof other>);
  stage.meet(A, { content: coarse, have: [0] });
  const from = stage.effects.length;
  const effects = stage.input({ type: "corrupt", content: coarse.content, piece: 0 });
  assert.equal(sent(effects, "bye").length, 0);
  stage.wait(2000);
  const [retry] = of(stage.effects.slice(from), "send").filter(({ frame }) => frame.type === "request");
  assert.ok(retry?.frame.type === "request");
  stage.answers(retry.peer, retry.frame);
  stage.wait(25);
  const again = of(stage.effects.slice(from), "send").filter(({ frame }) => frame.type === "request");
  assert.equal(again.length, 2);
  assert.equal(new Set(again.map(({ peer }) => peer)).size, 1);
});

test("a snubbed peer's pieces are fetched elsewhere, and its late chunks are no offence", () => {
  const stage = new Stage({ snubAfterMs: 3000, maxStrikes: 1 });
  stage.add();
  stage.meet(A, { have: [0] });
  const [request] = sent(stage.want({ end: CHUNK }, { firstByteMs: 20_000 }), "request");
  const snubbed = stage.wait(3001);
  assert.equal(sent(snubbed, "cancel", A).length, 1);
  assert.equal(of(snubbed, "fetch-origin").length, 1);
  const late = stage.answers(A, request as NonNullable<typeof request>);
  assert.deepEqual(
    of(late, "event").filter(({ event }) => event.type === "peer-banned"),
    [],
  );
});

test("no more pieces are begun than may be held unverified", () => {
  const stage = new Stage({ maxUnverifiedBytes: 3 * CHUNK, minPipeline: 10 });
  stage.add();
  stage.meet(A, { have: ALL });
  assert.equal(sent(stage.want(), "request").length, 3);
});

test("a small resource comes from the origin, and from peers once the origin has failed", () => {
  const small = simContent(9, [5000]);
  const stage = new Stage();
  stage.add(small);
  stage.meet(A, { have: [0], content: small });
  const requested = stage.want({ content: small.content, end: 5000 });
  const [fetch] = of(requested, "fetch-origin");
  assert.ok(fetch);
  assert.equal(sent(requested, "request").length, 0);
  const error = new RivuletError("origin-failed", "The origin is down.");
  const failure = { kind: "unreachable" as const, error };
  const after = stage.input({ type: "origin-failed", fetch: fetch.fetch, failure });
  assert.equal(sent([...after, ...stage.wait(100)], "request").length, 1);
});

test("a piece that is due soon is requested from several peers, one with more time from one alone", () => {
  const coarse = simContent(9, [4 * CHUNK], 4 * CHUNK);
  const requestCount = (firstByteMs: number) => {
    const stage = new Stage({ minPipeline: 2 });
    stage.add(coarse);
    stage.meet(A, { content: coarse, have: [0] });
    stage.meet(B, { content: coarse, have: [0] });
    const deadline = { firstByteMs, minBytesPerSecond: 100_000 };
    const want = { want: 1, content: coarse.content, resource: 0, start: 0, end: 4 * CHUNK, deadline };
    return sent(stage.input({ type: "wanted", want }), "request").length;
  };
  assert.equal(requestCount(2000), 4);
  assert.equal(requestCount(60_000), 2);
});
