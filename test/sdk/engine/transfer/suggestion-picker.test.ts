import assert from "node:assert/strict";
import { test } from "node:test";
import type { PeerId } from "#sdk/base/ids.ts";
import {
  type Recipient,
  type SuggestionContext,
  SuggestionPicker,
} from "#sdk/engine/transfer/suggestion-picker.ts";
import { simContent } from "#test/simulator/sim-content.ts";
import { ALL, CHUNK, CONTENT, peerNo, Stage, sent } from "../../../support/engine/stage.ts";

const [A, B, C] = [peerNo(1), peerNo(2), peerNo(3)];
const PIECES = 8;

/** A seeder of eight pieces and what its peers have. */
class Seeder {
  readonly picker = new SuggestionPicker(PIECES, 0);
  readonly has = new Map<PeerId, Set<number>>();

  picks(peers: readonly PeerId[], context: Partial<SuggestionContext> = {}): Map<PeerId, number[]> {
    const recipients = peers.map(
      (peer): Recipient => ({ peer, lacks: (piece) => !this.of(peer).has(piece) }),
    );
    return this.picker.pick(recipients, {
      budget: 4,
      availability: (piece) => [...this.has.values()].filter((has) => has.has(piece)).length,
      repeat: false,
      ttlMs: 1000,
      now: 0,
      ...context,
    });
  }

  of(peer: PeerId): Set<number> {
    const has = this.has.get(peer) ?? new Set();
    this.has.set(peer, has);
    return has;
  }
}

function all(picks: Map<PeerId, number[]>): number[] {
  return [...picks.values()].flat().sort((a, b) => a - b);
}

test("each piece is suggested to one peer, round-robin, within the budget", () => {
  const seeder = new Seeder();
  const picks = seeder.picks([A, B]);
  assert.deepEqual(all(picks), [0, 1, 2, 3]);
  assert.deepEqual([picks.get(A)?.length, picks.get(B)?.length], [2, 2]);
  assert.deepEqual(all(seeder.picks([A, B])), [], "open offers are not repeated");
});

test("taken suggestions free the budget, and unsent pieces come first until each was suggested", () => {
  const seeder = new Seeder();
  for (const [peer, pieces] of seeder.picks([A, B]))
    for (const piece of pieces) seeder.picker.taken(peer, piece, 0);
  for (const [peer, pieces] of seeder.picks([A, B])) {
    assert.ok(pieces.every((piece) => piece >= 4));
    for (const piece of pieces) seeder.picker.taken(peer, piece, 0);
  }
  assert.deepEqual(all(seeder.picks([A, B])), [], "they get the rest from each other");
  assert.equal(all(seeder.picks([A, B], { repeat: true })).length, 4, "unless there is capacity to spare");
});

test("with spare capacity the rarest piece is suggested first", () => {
  const seeder = new Seeder();
  for (let piece = 0; piece < PIECES; piece++) {
    if (piece !== 5) seeder.of(A).add(piece);
    seeder.of(B).add(piece);
  }
  for (let piece = 0; piece < 5; piece++) seeder.of(C).add(piece);
  const picks = seeder.picks([A, B, C], { repeat: true, budget: 1 });
  assert.deepEqual([...picks], [[A, [5]]]);
});

test("an expired suggestion goes to another peer, and not soon to the same one", () => {
  const seeder = new Seeder();
  const first = seeder.picks([A, B], { budget: 1 });
  assert.deepEqual([...first], [[A, [0]]]);
  for (let piece = 1; piece < PIECES; piece++) seeder.of(C).add(piece);
  assert.deepEqual([...seeder.picks([A, B], { budget: 1, now: 999 })], []);
  assert.deepEqual([...seeder.picks([A, B], { budget: 1, now: 1000 })], [[B, [0]]]);
  assert.deepEqual([...seeder.picks([A], { budget: 1, now: 2001 })], [], "A did not want it a moment ago");
});

test("when a peer leaves, its suggestions and the pieces that only it had are suggested to others", () => {
  const seeder = new Seeder();
  for (const [peer, pieces] of seeder.picks([A, B])) for (const piece of pieces) seeder.of(peer).add(piece);
  seeder.picks([A, B]);
  seeder.has.delete(A);
  assert.ok(all(seeder.picks([B, C], { budget: 8 })).includes(0), "A had it");
});

test("a piece that a peer chose itself is not suggested to others", () => {
  const seeder = new Seeder();
  seeder.picker.taken(A, 0, 0);
  assert.deepEqual(all(seeder.picks([A, B], { budget: 8 })), [1, 2, 3, 4, 5, 6, 7]);
});

test("when requests use up the budget, each peer still gets a first suggestion", () => {
  const seeder = new Seeder();
  assert.deepEqual([...seeder.picks([A, B], { budget: 0 }).keys()], [A, B]);
  assert.deepEqual([...seeder.picks([A, B, C], { budget: 0 }).keys()], [C]);
});

test("a piece that a busy peer rejects is not requested from a seeder that suggested others", () => {
  const stage = new Stage();
  stage.add();
  stage.meet(A, { have: ALL });
  stage.receives(A, { type: "suggest", handle: 1, request: 0, pieces: [13] });
  stage.meet(B, { have: [5] });
  stage.want({}, { firstByteMs: 60_000 });
  const [{ request } = assert.fail("nothing is requested")] = sent(stage.effects, "request", B);
  stage.receives(B, { type: "reject", handle: 1, request, reason: "busy" });
  assert.deepEqual(
    sent(stage.effects, "request", A).map(({ piece }) => piece),
    [13],
  );
});

test("a seeder suggests different pieces to two interested peers, and stops when one is left", () => {
  const stage = new Stage();
  stage.add(CONTENT, ALL);
  stage.meet(A, { wants: true });
  assert.deepEqual(sent(stage.effects, "suggest"), [], "a single peer needs no suggestions");
  stage.meet(B, { wants: true });
  stage.wait(25);
  const [toA, toB] = [A, B].map((peer) =>
    sent(stage.effects, "suggest", peer).flatMap(({ pieces }) => pieces),
  );
  assert.ok(toA?.length && toB?.length);
  assert.deepEqual(
    toA.filter((piece) => toB.includes(piece)),
    [],
  );
  stage.input({ type: "disconnected", peer: B });
  assert.deepEqual(sent(stage.wait(50), "suggest", A).at(-1)?.pieces, []);
});

test("a peer whose channel stays full gets no more suggestions, and others need not wait for its pieces", () => {
  const stage = new Stage();
  stage.add(CONTENT, ALL);
  for (const peer of [A, B]) stage.meet(peer, { wants: true });
  stage.wait(25);
  stage.input({ type: "congested", peer: B });
  assert.deepEqual(sent(stage.wait(1500), "suggest", A).at(-1)?.pieces, []);
});

test("a seeder suggests nothing that lies beyond a peer's window, though the peer wants it later", () => {
  const stage = new Stage();
  stage.add(CONTENT, ALL);
  for (const peer of [A, B]) {
    stage.meet(peer, { wants: true });
    const [now, all] = [
      { first: 16, count: 4 },
      { first: 0, count: 20 },
    ];
    stage.receives(peer, { type: "interested", handle: 1, request: 0, now: 1, runs: [now, all] });
  }
  const before = stage.effects.length;
  stage.wait(5000);
  const suggested = sent(stage.effects.slice(before), "suggest").flatMap(({ pieces }) => pieces);
  assert.ok(suggested.length > 0);
  assert.deepEqual(
    suggested.filter((piece) => piece < 16),
    [],
  );
});

test("a peer requests the suggested pieces, urgent ones, and others after a while without any", () => {
  const coarse = simContent(12, [20 * CHUNK]);
  const requestFor = (deadline: { firstByteMs: number; minBytesPerSecond: number }) => {
    const stage = new Stage({ idleAfterMs: 500 });
    stage.add(coarse);
    stage.meet(A, { content: coarse, have: ALL, serves: false });
    stage.receives(A, { type: "suggest", handle: 1, request: 0, pieces: [13] });
    stage.want({ content: coarse.content }, deadline);
    const first = sent(stage.receives(A, { type: "unchoke", handle: 0, request: 0 }), "request");
    return { stage, first: first.map(({ piece }) => piece) };
  };
  const relaxed = { firstByteMs: 60_000, minBytesPerSecond: 1000 };
  const calm = requestFor(relaxed);
  assert.deepEqual(calm.first, [13]);
  const [request] = sent(calm.stage.effects, "request");
  calm.stage.answers(A, request as NonNullable<typeof request>);
  calm.stage.verifies(13, coarse);
  assert.deepEqual(sent(calm.stage.wait(400), "request"), [], "it waits for more suggestions");
  calm.stage.wait(200);
  calm.stage.receives(A, { type: "have", handle: 1, request: 0, pieces: [0] });
  assert.ok(sent(calm.stage.effects, "request").length > 1, "and in the end it requests whatever it can get");
  assert.ok(
    requestFor({ firstByteMs: 1000, minBytesPerSecond: 10_000_000 }).first.includes(0),
    "deadlines come first",
  );
});

test("of equally rare pieces the first is sent again, wherever the seeder has come to", () => {
  const seeder = new Seeder();
  assert.deepEqual(all(seeder.picks([A], { budget: 5 })), [0, 1, 2, 3, 4]);
  for (let piece = 0; piece < PIECES; piece++) seeder.of(A).add(piece);
  seeder.of(C).add(0);
  assert.deepEqual(all(seeder.picks([B], { budget: 2, repeat: true })), [1, 2]);
});
