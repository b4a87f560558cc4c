import assert from "node:assert/strict";
import { test } from "node:test";
import type { Effect } from "#sdk/engine/io.ts";
import { CONTENT, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const { content } = CONTENT;
const ALL = Array.from({ length: 20 }, (_, piece) => piece);
const [ALIVE, GONE] = [peerNo(1), peerNo(2)];
const UP = { type: "tracker", tracker: { state: "up" } } as const;
const pong = { type: "pong", handle: 0, request: 0 } as const;
const answer = { type: "candidates", content, candidates: [], intervalMs: 60_000 } as const;
const dialled = (effects: readonly Effect[]) => of(effects, "dial").map(({ peer }) => peer);

/** A complete peer with two connections sleeps for longer than a silent connection is kept. */
function asleep(): Stage {
  const stage = new Stage();
  stage.input(UP);
  stage.add(CONTENT, ALL);
  for (const peer of [ALIVE, GONE]) stage.meet(peer);
  stage.now += 25_000;
  return stage;
}

test("after a sleep, peers that answer stay connected and others are dialled again, even by a complete peer", () => {
  const stage = asleep();
  const woke = stage.input({ type: "woke" });
  assert.deepEqual(of(woke, "disconnect"), []);
  assert.equal(sent(woke, "ping").length, 2);
  assert.equal(of(woke, "check-tracker").length, 1);
  stage.receives(ALIVE, pong);
  const after = stage.wait(1000);
  assert.deepEqual(
    of(after, "disconnect").map(({ peer }) => peer),
    [GONE],
  );
  assert.deepEqual(dialled(after), [], "the tracker may be gone as well");
  assert.deepEqual(dialled(stage.input(answer)), [GONE]);
});

test("an offer that waited through a sleep blocks its peer for 3 s, and the peer is then dialled", () => {
  const stage = new Stage();
  stage.input(UP);
  stage.add();
  stage.meet(ALIVE);
  stage.now += 25_000;
  stage.input({ type: "woke" });
  stage.receives(ALIVE, pong);
  assert.equal(of(stage.input({ type: "offered", peer: GONE, content }), "accept").length, 1);
  assert.deepEqual(
    of(stage.wait(3000), "disconnect").map(({ peer }) => peer),
    [GONE],
  );
  stage.wait(1000);
  assert.deepEqual(dialled(stage.input({ ...answer, candidates: [{ peer: GONE, complete: true }] })), [GONE]);
});

test("without a sleep, a complete peer does not dial after a lost connection", () => {
  const stage = asleep();
  stage.wait(0);
  assert.deepEqual(
    dialled([...stage.input({ type: "disconnected", peer: GONE }), ...stage.input(answer)]),
    [],
  );
});

test("a peer that was silent because it slept gets new requests when it is back, once until it delivers", () => {
  const stage = new Stage();
  stage.add();
  stage.meet(ALIVE, { have: ALL });
  const requested = (effects: readonly Effect[]) => sent(effects, "request", ALIVE).length > 0;
  assert.ok(requested(stage.want({}, { firstByteMs: 600_000, minBytesPerSecond: 1 })));
  stage.wait(9000);
  assert.ok(requested(stage.receives(ALIVE, pong)));
  stage.wait(9000);
  assert.ok(!requested(stage.receives(ALIVE, pong)));
});

test("an offer from a connected peer replaces the old connection, unless the two offers crossed", () => {
  const stage = new Stage();
  stage.add();
  stage.meet(ALIVE);
  const offered = { type: "offered", peer: ALIVE, content } as const;
  assert.equal(of(stage.input(offered), "refuse").length, 1);
  stage.wait(6000);
  const effects = stage.input(offered);
  assert.equal(of(effects, "disconnect").length, 1);
  assert.equal(of(effects, "accept").length, 1);
});

test("a lost peer is redialled with exponential backoff", () => {
  const stage = new Stage({ dialTimeoutMs: 1000 });
  stage.input(UP);
  stage.add();
  stage.meet(GONE);
  stage.wait(9000);
  stage.input({ type: "disconnected", peer: GONE });
  const pauses: number[] = [];
  for (let since = stage.now; pauses.length < 6;) {
    const found = { ...answer, candidates: [{ peer: GONE, complete: true }] };
    if (dialled(stage.input(found)).length === 0 && dialled(stage.wait(1000)).length === 0) continue;
    pauses.push((stage.now - since) / 1000);
    stage.input({ type: "disconnected", peer: GONE });
    since = stage.now;
  }
  assert.deepEqual(pauses, [0, 2, 4, 8, 16, 30]);
});

test("an offer replaces our dial that a sleeping peer has left unanswered, unless the two offers crossed", () => {
  const stage = new Stage();
  const sleeper = peerNo(900);
  stage.input(UP);
  stage.add();
  assert.deepEqual(dialled(stage.input({ ...answer, candidates: [{ peer: sleeper, complete: true }] })), [
    sleeper,
  ]);
  const offered = { type: "offered", peer: sleeper, content } as const;
  assert.equal(of(stage.input(offered), "refuse").length, 1);
  stage.wait(5000);
  assert.equal(of(stage.input(offered), "accept").length, 1);
});

test("after a sleep, a dial that fails is followed by an announce, which lists its peer again", () => {
  const stage = asleep();
  stage.input({ type: "woke" });
  stage.wait(1000);
  stage.wait(1000);
  assert.ok(dialled(stage.input(answer)).includes(GONE));
  stage.input({ type: "disconnected", peer: GONE });
  assert.equal(of(stage.wait(1000), "announce").length, 1);
});

test("a peer that was listed during its backoff is dialled when that ends, without another input", () => {
  const stage = new Stage();
  stage.input(UP);
  stage.add();
  stage.meet(GONE);
  stage.input({ type: "disconnected", peer: GONE });
  stage.wait(500);
  assert.deepEqual(dialled(stage.input({ ...answer, candidates: [{ peer: GONE, complete: true }] })), []);
  assert.deepEqual(dialled(stage.wait(2000)), [GONE]);
});

test("an offer that a busy machine reads seconds after its sleep also blocks its peer for 3 s only", () => {
  const stage = new Stage();
  stage.input(UP);
  stage.add();
  stage.input({ type: "woke" });
  stage.wait(4000);
  stage.input({ type: "offered", peer: GONE, content });
  assert.equal(of(stage.wait(2999), "disconnect").length, 0);
  assert.equal(of(stage.wait(1), "disconnect").length, 1);
});
