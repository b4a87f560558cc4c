import assert from "node:assert/strict";
import { test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import type { Effect, Want } from "#sdk/engine/io.ts";
import type { Frame } from "#sdk/protocol/frame.ts";
import { MAX_FETCHING_RUNS } from "#sdk/protocol/limits.ts";
import { simContent } from "#test/simulator/sim-content.ts";
import { CHUNK, CONTENT, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const [A, B] = [peerNo(1), peerNo(2)];
const { content } = CONTENT;
const FIRST_FOUR = { first: 0, count: 4 };

/** A player needs the first four pieces from the origin now. A and B are connected, have nothing and want nothing. */
function playing(want: Partial<Want> = {}) {
  const stage = new Stage();
  stage.add();
  stage.meet(A);
  stage.meet(B);
  const effects = stage.want({ end: 4 * CHUNK, playing: true, ...want }, { firstByteMs: 0 });
  const [fetch] = of(effects, "fetch-origin");
  assert.deepEqual([fetch?.first, fetch?.count], [0, 4]);
  return { stage, effects, fetch: fetch?.fetch ?? 0 };
}

function sentRuns(effects: readonly Effect[], to = A) {
  return sent(effects, "fetching", to).map(({ runs }) => runs);
}

/** The updates that A was sent: which pieces we have, that we are fetching some, or that we are done. */
function updates(effects: readonly Effect[]): string[] {
  const frames = of(effects, "send").flatMap(({ peer, frame }): Frame[] => (peer === A ? [frame] : []));
  return frames.flatMap((frame) => {
    if (frame.type === "have") return [`have ${frame.pieces}`];
    if (frame.type !== "fetching") return [];
    return [frame.runs.length === 0 ? "done" : "fetching"];
  });
}

test("what a player gets from the origin is sent once to each peer that opened the content", () => {
  const { stage, effects } = playing();
  assert.deepEqual(sentRuns(effects), [[FIRST_FOUR]]);
  assert.deepEqual(sentRuns(effects, B), [[FIRST_FOUR]]);
  assert.deepEqual(sentRuns(stage.wait(900)), [], "nothing changed");
});

test("a peer that did not open the content is sent nothing", () => {
  const stage = new Stage();
  stage.add();
  stage.input({ type: "offered", peer: A, content });
  stage.input({ type: "connected", peer: A });
  stage.want({ playing: true }, { firstByteMs: 0 });
  assert.equal(of(stage.effects, "fetch-origin").length, 1);
  assert.deepEqual(sentRuns(stage.effects), []);
});

test("fetching ends when all haves were sent, and not before: in between a peer would fetch the same", () => {
  const { stage, fetch } = playing();
  const from = stage.effects.length;
  for (let piece = 0; piece < 4; piece++)
    stage.input({ type: "origin-piece", fetch, piece, data: { byteLength: CHUNK } });
  stage.input({ type: "origin-done", fetch });
  for (let piece = 0; piece < 3; piece++) {
    stage.verifies(piece);
    stage.wait(100);
  }
  const updatesSoFar = updates(stage.effects.slice(from));
  assert.deepEqual(updatesSoFar, ["have 0", "have 1", "have 2"], "the last piece is still being checked");
  const rest = [...stage.verifies(3), ...stage.wait(100)];
  assert.deepEqual(updates(rest), ["have 3", "done"]);
});

test("pieces whose haves are still to be sent count as being fetched", () => {
  const { stage, fetch } = playing({ end: 4 * CHUNK });
  stage.originBrings(fetch, [0]);
  const from = stage.effects.length;
  // Haves were sent just now, so the next ones wait.
  stage.originBrings(fetch, [1, 2, 3]);
  stage.input({ type: "origin-done", fetch });
  assert.deepEqual(updates(stage.effects.slice(from)), []);
  assert.deepEqual(updates(stage.wait(100)), ["have 1,2,3", "done"]);
});

test("when an origin request fails, an empty fetching frame is sent immediately", () => {
  const { stage, fetch } = playing();
  const error = new RivuletError("origin-failed", "gone");
  const effects = stage.input({ type: "origin-failed", fetch, failure: { kind: "unreachable", error } });
  assert.deepEqual(sentRuns(effects), [[]]);
});

test("a file's origin requests are advertised too, or the assigned peer would repeat them", () => {
  const { stage, effects, fetch } = playing({ playing: false });
  assert.deepEqual(sentRuns(effects), [[FIRST_FOUR]]);
  stage.originBrings(fetch, [0, 1, 2, 3]);
  stage.input({ type: "origin-done", fetch });
  assert.deepEqual(sentRuns(stage.wait(100)), [[]]);
});

test("a new peer is sent what we fetch as soon as it opens the content; the others are not sent it again", () => {
  const { stage } = playing();
  const effects = stage.meet(peerNo(3));
  assert.deepEqual(sentRuns(effects, peerNo(3)), [[FIRST_FOUR]]);
  assert.deepEqual(sentRuns(effects), []);
});

test("a new peer is sent nothing while nothing is fetched", () => {
  const { stage, fetch } = playing();
  stage.originBrings(fetch, [0, 1, 2, 3]);
  stage.input({ type: "origin-done", fetch });
  stage.wait(100);
  assert.deepEqual(sentRuns(stage.meet(peerNo(3)), peerNo(3)), []);
});

test("without uploads nothing counts as fetched; it is sent again when they are allowed", () => {
  const { stage } = playing();
  const allowed = (yes: boolean) => sentRuns(stage.input({ type: "upload-allowed", allowed: yes }));
  assert.deepEqual(allowed(false), [[]]);
  assert.deepEqual(sentRuns(stage.meet(peerNo(3)), peerNo(3)), []);
  assert.deepEqual(allowed(true), [[FIRST_FOUR]]);
  const silent = new Stage();
  silent.input({ type: "upload-allowed", allowed: false });
  silent.add();
  silent.meet(A);
  assert.deepEqual(sentRuns(silent.want({ playing: true }, { firstByteMs: 0 })), []);
});

test("neighbouring fetches are sent as one run", () => {
  const stage = new Stage({ maxOriginFetches: 40 });
  stage.add();
  stage.meet(A);
  const want = (piece: number) =>
    stage.want({ start: piece * CHUNK, end: (piece + 1) * CHUNK, playing: true }, { firstByteMs: 0 });
  want(0);
  assert.deepEqual(sentRuns(want(1)), [[{ first: 0, count: 2 }]]);
  assert.deepEqual(sentRuns(want(3)), [
    [
      { first: 0, count: 2 },
      { first: 3, count: 1 },
    ],
  ]);
});

test("of more runs than fit into a frame the first ones are sent", () => {
  const many = simContent(5, [60 * CHUNK]);
  const stage = new Stage({ maxOriginFetches: 40 });
  stage.add(many);
  stage.meet(A, { content: many });
  for (let piece = 0; piece < 2 * (MAX_FETCHING_RUNS + 4); piece += 2)
    stage.want(
      { content: many.content, start: piece * CHUNK, end: (piece + 1) * CHUNK, playing: true },
      { firstByteMs: 0 },
    );
  assert.equal(of(stage.effects, "fetch-origin").length, MAX_FETCHING_RUNS + 4);
  const last = sentRuns(stage.effects).at(-1) ?? [];
  assert.deepEqual(
    last.map(({ first }) => first),
    Array.from({ length: MAX_FETCHING_RUNS }, (_, at) => 2 * at),
  );
});
