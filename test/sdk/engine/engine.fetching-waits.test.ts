import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import type { Deadline } from "#sdk/engine/io.ts";
import { simContent } from "#test/simulator/sim-content.ts";
import { ALL, CHUNK, CONTENT, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const [A, B] = [peerNo(1), peerNo(2)];
const { content } = CONTENT;
const ALL_TWENTY = { first: 0, count: 20 };
/** The origin's lead while it is not measured. */
const LEAD_MS = 100;
const BACKUP_MS = 3000;

function meeting(options: { serves?: boolean; have?: number[] } = {}) {
  const stage = new Stage({ originLeadMs: LEAD_MS, backupAfterMs: BACKUP_MS, snubAfterMs: 60_000 });
  stage.add();
  stage.meet(A, options);
  return stage;
}

/** A player wants one piece or more; all of them are due at the same time. */
function play(stage: Stage, deadline: Partial<Deadline>, end = CHUNK) {
  return stage.want({ end, playing: true }, { minBytesPerSecond: 1e9, ...deadline });
}

/** Causes a new plan, and changes nothing. */
function nudge(stage: Stage): void {
  stage.receives(A, { type: "interested", handle: 1, request: 0, now: 0, runs: [] });
}

/** How long it takes until anything is fetched from the origin, in steps of 50 ms. */
function fetchedAfter(stage: Stage, everyStep: (ms: number) => void = () => undefined): number {
  for (let ms = 0; ; ms += 50) {
    if (of(stage.effects, "fetch-origin").length > 0 || ms > 30_000) return ms;
    everyStep(ms);
    stage.wait(50);
  }
}

test("pieces that a serving peer is fetching from the origin are left to it until they are due", () => {
  const stage = meeting();
  stage.fetches(A, ALL_TWENTY);
  play(stage, { firstByteMs: 2000 });
  const waited = fetchedAfter(stage);
  assert.ok(waited > 2000 - LEAD_MS - 100 && waited <= 2000, `${waited} ms`);
});

test("pieces that no peer is fetching from the origin are fetched immediately", () => {
  const stage = meeting();
  stage.fetches(A, { first: 1, count: 19 });
  play(stage, { firstByteMs: 2000 });
  assert.equal(fetchedAfter(stage), 0);
});

test("once a peer stops fetching a piece, we fetch it immediately", () => {
  const stage = meeting();
  stage.fetches(A, ALL_TWENTY);
  play(stage, { firstByteMs: 20_000 });
  stage.wait(500);
  assert.equal(of(stage.effects, "fetch-origin").length, 0);
  stage.fetches(A);
  assert.equal(fetchedAfter(stage), 0);
});

test("once the peer has the piece, it is requested from the peer", () => {
  const stage = meeting();
  stage.fetches(A, ALL_TWENTY);
  play(stage, { firstByteMs: 5000 });
  stage.receives(A, { type: "have", handle: 1, request: 0, pieces: [0] });
  stage.wait(100);
  assert.deepEqual(
    sent(stage.effects, "request", A).map(({ piece }) => piece),
    [0],
  );
  assert.equal(of(stage.effects, "fetch-origin").length, 0);
});

test("a peer that fetches without progress is waited for as long as for a backup, and no longer", () => {
  const stage = meeting();
  stage.fetches(A, ALL_TWENTY);
  play(stage, { firstByteMs: 20_000 });
  const waited = fetchedAfter(stage);
  assert.ok(waited >= BACKUP_MS && waited <= BACKUP_MS + 100, `${waited} ms`);
});

test("a peer that makes progress is waited for until the piece is due", () => {
  const stage = meeting();
  stage.fetches(A, ALL_TWENTY);
  play(stage, { firstByteMs: 10_000 });
  let next = 19;
  const waited = fetchedAfter(stage, (ms) => {
    if (ms % 1000 !== 0) return;
    stage.receives(A, { type: "have", handle: 1, request: 0, pieces: [next--] });
    nudge(stage);
  });
  assert.ok(waited > 10_000 - LEAD_MS - 100 && waited <= 10_000, `${waited} ms`);
});

test("a peer that does not serve us is not waited for, unless it is new", () => {
  const fresh = meeting({ serves: false });
  fresh.fetches(A, ALL_TWENTY);
  play(fresh, { firstByteMs: 10_000 });
  const waited = fetchedAfter(fresh, () => nudge(fresh));
  assert.ok(waited >= 950 && waited <= 1100, `a new peer has a second: ${waited} ms`);
  const choking = meeting();
  choking.wait(1500);
  choking.fetches(A, ALL_TWENTY);
  play(choking, { firstByteMs: 10_000 });
  choking.wait(50);
  assert.equal(of(choking.effects, "fetch-origin").length, 0);
  choking.receives(A, { type: "choke", handle: 0, request: 0 });
  assert.equal(fetchedAfter(choking), 0);
});

test("a snubbed peer is not waited for", () => {
  const stage = new Stage({ originLeadMs: LEAD_MS, backupAfterMs: 60_000, snubAfterMs: 1000 });
  stage.add();
  stage.meet(A, { have: [19] });
  stage.want({ start: 19 * CHUNK, end: 20 * CHUNK }, { firstByteMs: 60_000 });
  stage.fetches(A, { first: 0, count: 5 });
  play(stage, { firstByteMs: 20_000 });
  assert.equal(of(stage.effects, "fetch-origin").length, 0);
  stage.wait(1100);
  assert.ok(sent(stage.effects, "cancel", A).length > 0, "the peer is snubbed");
  assert.ok(of(stage.effects, "fetch-origin").some(({ first }) => first === 0));
});

// A segment of a live stream is due within seconds.
for (const [blocks, firstByteMs] of [
  [1, 60_000],
  [5, 60_000],
  [1, 500],
] as const)
  test(`when two peers fetch the same ${blocks} block(s), due in ${firstByteMs} ms, exactly one continues`, () => {
    const video = simContent(6, [blocks * MIB]);
    const pieces = { first: 0, count: video.geometry.pieceCount };
    for (let pair = 1; pair <= 12; pair++) {
      const ids = [peerNo(pair), peerNo(pair + 100)] as const;
      const stopped = ids.map((self, at) => {
        const stage = new Stage({ assignmentBlockBytes: 5 * MIB }, self);
        const other = ids[1 - at] ?? A;
        stage.add(video);
        stage.meet(other, { content: video });
        const want = { content: video.content, end: blocks * MIB, playing: true };
        const [fetch] = of(stage.want(want, { firstByteMs }), "fetch-origin");
        assert.equal(fetch?.count, pieces.count, "alone, a peer fetches all of it");
        stage.fetches(other, pieces);
        return of(stage.effects, "cancel-origin").length;
      });
      assert.deepEqual([...stopped].sort(), [0, 1], `pair ${pair}`);
    }
  });

test("a fetch is not cancelled when its pieces are due now", () => {
  for (const self of [peerNo(1), peerNo(101)]) {
    const stage = new Stage({ originLeadMs: LEAD_MS }, self);
    const other = self === peerNo(1) ? peerNo(101) : peerNo(1);
    stage.add();
    stage.meet(other);
    play(stage, { firstByteMs: LEAD_MS }, 20 * CHUNK);
    stage.fetches(other, ALL_TWENTY);
    assert.deepEqual(of(stage.effects, "cancel-origin"), []);
  }
});

test("a fetch for a player is not cancelled because a peer of higher rank wants the same", () => {
  const cancelled = (playing: boolean) =>
    [A, B].filter((self) => {
      const stage = new Stage({}, self);
      const other = self === A ? B : A;
      stage.add();
      stage.meet(other);
      stage.want({ playing }, { firstByteMs: 60_000 });
      stage.receives(other, { type: "interested", handle: 1, request: 0, now: 1, runs: [ALL_TWENTY] });
      return of(stage.effects, "cancel-origin").length > 0;
    }).length;
  assert.deepEqual([cancelled(false), cancelled(true)], [1, 0]);
});

test("peers that are not connected yet are waited for until the discovery timeout", () => {
  const fetchedAt = (deadline: Partial<Deadline>) => {
    const stage = new Stage({ originLeadMs: LEAD_MS });
    stage.input({ type: "tracker", tracker: { state: "up" } });
    stage.add();
    stage.input({ type: "candidates", content, candidates: [{ peer: A, complete: true }], intervalMs: 6e5 });
    play(stage, { firstByteMs: 5000, ...deadline });
    return fetchedAfter(stage);
  };
  assert.equal(fetchedAt({ discoveryTimeoutMs: 1000 }), 1000 - LEAD_MS);
  assert.equal(fetchedAt({}), 5000 - LEAD_MS, "as long as the first byte, when left out");
  assert.equal(fetchedAt({ discoveryTimeoutMs: 9000 }), 5000 - LEAD_MS, "and no longer than that");
});

test("connected peers that have the piece are waited for longer than that", () => {
  const stage = meeting({ have: ALL });
  play(stage, { firstByteMs: 4000, discoveryTimeoutMs: 0 });
  assert.ok(fetchedAfter(stage) >= 4000 - LEAD_MS);
});
