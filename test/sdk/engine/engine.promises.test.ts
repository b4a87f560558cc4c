import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import type { Deadline, Effect } from "#sdk/engine/io.ts";
import { PromiseRecord } from "#sdk/engine/peers/promise-record.ts";
import { liveContent } from "#test/simulator/sim-content.ts";
import { segmentFacts } from "#test/support/engine/segment-facts.ts";
import { ALL, CHUNK, of, peerNo, Stage, sent } from "#test/support/engine/stage.ts";

const [A, B] = [peerNo(1), peerNo(2)];
const LONG = { firstByteMs: 8 * second, minBytesPerSecond: 1e9 };
const CHOKE = { type: "choke", handle: 0, request: 0 } as const;

/** How long it takes until the next origin request, in steps of 100 ms. */
function fallsBackAfterMs(stage: Stage, begin: () => Effect[], everyStep = (): Effect[] => []): number {
  const since = stage.now;
  let effects = begin();
  while (of(effects, "fetch-origin").length === 0 && stage.now < since + 20 * second)
    effects = [...everyStep(), ...stage.wait(100)];
  return stage.now - since;
}

function beside(peer: Parameters<Stage["meet"]>[1]): Stage {
  const stage = new Stage({ snubAfterMs: 60 * second });
  stage.add();
  stage.meet(A, peer);
  stage.wait(2 * second);
  return stage;
}

for (const [what, playing, deadline] of [
  ["a segment", true, LONG],
  ["a page's file", false, { ...LONG, slowdown: 1.1 }],
] as const) {
  test(`${what} falls back as soon as its only source chokes us`, () => {
    const stage = beside({ have: ALL });
    assert.deepEqual(of(stage.want({ end: CHUNK, playing }, deadline), "fetch-origin"), []);
    assert.equal(
      fallsBackAfterMs(stage, () => stage.receives(A, CHOKE)),
      0,
    );
  });

  test(`${what} gives a peer a second to unchoke us, and the next one does not`, () => {
    const stage = beside({ have: ALL, serves: false });
    const waitsMs = [0, 10].map((piece) =>
      fallsBackAfterMs(stage, () =>
        stage.want({ start: piece * CHUNK, end: (piece + 1) * CHUNK, playing }, deadline),
      ),
    );
    assert.deepEqual(waitsMs, [1000, 0]);
  });
}

test("a file with a fixed deadline waits for its turn at a peer's upload slots", () => {
  const stage = beside({ have: ALL });
  stage.want({ end: CHUNK }, LONG);
  assert.ok(fallsBackAfterMs(stage, () => stage.receives(A, CHOKE)) > 6 * second);
});

test("a peer that unchokes us again is waited for again", () => {
  const stage = beside({ have: ALL });
  stage.want({ end: CHUNK, playing: true }, LONG);
  stage.receives(A, CHOKE);
  stage.receives(A, { type: "unchoke", handle: 0, request: 0 });
  const effects = stage.want({ start: 10 * CHUNK, end: 11 * CHUNK, playing: true }, LONG);
  assert.deepEqual(of(effects, "fetch-origin"), []);
});

test("a repeated `fetching` frame does not prolong the wait", () => {
  const stage = beside({});
  const repeat = () => stage.fetches(A, { first: 0, count: 20 });
  repeat();
  const waitMs = fallsBackAfterMs(stage, () => stage.want({ end: CHUNK, playing: true }, LONG), repeat);
  assert.ok(waitMs >= 3000 && waitMs <= 3100, `${waitMs} ms`);
});

/** A live viewer beside two peers who do not play along, so that it takes no turns. */
function liveViewer() {
  const live = liveContent(1);
  const stage = new Stage({ snubAfterMs: 60 * second, pingAfterMs: 600 * second });
  live.publish(1);
  stage.add(live, [0]);
  for (const peer of [A, B]) stage.meet(peer, { content: live });
  stage.wait(2 * second);
  const publish = (pieces = 1) => {
    const resource = stage.publish(live, pieces);
    const { first } = live.geometry.piecesOf(resource);
    return {
      first,
      promise: () => stage.receives(A, { type: "expecting", handle: 1, request: 0, piece: first }),
      play: (deadline: Partial<Deadline> = LONG) =>
        stage.want({ content: live.content, resource, end: pieces * CHUNK, playing: true }, deadline),
    };
  };
  /** Completes the origin requests among these effects, and returns their pieces. */
  const serve = (effects: Effect[]): number[] =>
    of(effects, "fetch-origin").flatMap(({ fetch, first, count }) => {
      const run = Array.from({ length: count }, (_, at) => first + at);
      stage.originBrings(fetch, run, live);
      return [...run, ...serve(stage.input({ type: "origin-done", fetch }))];
    });
  return { stage, publish, serve };
}

test("a promise ends when its peer chokes us or leaves", () => {
  for (const isLeaving of [false, true]) {
    const { stage, publish } = liveViewer();
    const { promise, play } = publish();
    promise();
    assert.deepEqual(of(play(), "fetch-origin"), []);
    const end = () => (isLeaving ? stage.input({ type: "disconnected", peer: A }) : stage.receives(A, CHOKE));
    assert.equal(fallsBackAfterMs(stage, end), 0);
  }
});

test("a peer that keeps promising and sends nothing is waited for twice, for 3 s each", () => {
  const { stage, publish, serve } = liveViewer();
  const waitsMs = Array.from({ length: 4 }, () => {
    const { promise, play } = publish();
    const seen = stage.effects.length;
    promise();
    const waitMs = fallsBackAfterMs(stage, play, promise);
    serve(stage.effects.slice(seen));
    return waitMs;
  });
  assert.deepEqual(waitsMs, [3000, 3000, 0, 0]);
});

test("the distrust is short for a bad minute's broken promises and then doubles, and a delivered chunk ends it", () => {
  const record = new PromiseRecord();
  let now = 0;
  const distrustedSeconds = Array.from({ length: 12 }, () => {
    const since = now;
    now += second;
    for (let range = 0; range < 3; range++) record.broke(since, now);
    const brokenAt = now;
    while (!record.isTrusted(now)) now += second;
    return (now - brokenAt) / second;
  });
  assert.deepEqual(distrustedSeconds, [0, 10, 10, 10, 10, 20, 40, 80, 160, 320, 600, 600]);
  record.broke(now, now + 1);
  record.delivered();
  assert.ok(record.isTrusted(now + 1));
});

test("a page that uploads again unchokes the peers that it had served, although they want nothing now", () => {
  const stage = new Stage();
  stage.add(undefined, ALL);
  stage.meet(A, { wants: true });
  stage.receives(A, { type: "interested", handle: 1, request: 0, now: 0, runs: [] });
  assert.equal(sent(stage.input({ type: "upload-allowed", allowed: false }), "choke", A).length, 1);
  assert.equal(sent(stage.input({ type: "upload-allowed", allowed: true }), "unchoke", A).length, 1);
});

/** How long a live viewer among `members` waits for each of many blocks that a peer promises and never sends. */
function takeoversMs(members: number): number[] {
  const live = liveContent(1);
  const { content } = live;
  const stage = new Stage({ snubAfterMs: 600 * second, pingAfterMs: 600 * second });
  stage.input({ type: "tracker", tracker: { state: "up" } });
  stage.add(live);
  stage.input({ type: "candidates", content, candidates: [], members, intervalMs: 600 * second });
  const origin = { bytesPerSecond: 1e9, firstByteMs: 0 };
  const deadline = segmentFacts({ live: true, dueInMs: 30_000, durationMs: 500, lengthBytes: CHUNK, origin });
  return Array.from({ length: 10 }, (_, at) => {
    const peer = peerNo(10 + at);
    const resource = stage.publish(live, 1);
    const { first } = live.geometry.piecesOf(resource);
    stage.meet(peer, { content: live });
    stage.receives(peer, { type: "expecting", handle: 1, request: 0, piece: first });
    const want = { want: 100 + at, content, resource, start: 0, end: CHUNK, playing: true, deadline };
    const waitMs = fallsBackAfterMs(stage, () => stage.input({ type: "wanted", want }));
    const { fetch = 0 } = of(stage.effects, "fetch-origin").at(-1) ?? {};
    stage.originBrings(fetch, [first], live);
    stage.input({ type: "origin-done", fetch });
    stage.input({ type: "disconnected", peer });
    return waitMs;
  });
}

test("viewers of a large audience take over a promised block at different times, and most of them late", () => {
  assert.deepEqual(new Set(takeoversMs(5)), new Set([3000]));
  const waitsMs = takeoversMs(100);
  assert.ok(new Set(waitsMs).size > 2 && waitsMs.every((ms) => ms >= 3000 && ms <= 3800), `${waitsMs}`);
  assert.ok(waitsMs.filter((ms) => ms > 3400).length > 5, `${waitsMs}`);
});
