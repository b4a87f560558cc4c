import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import type { EngineOptions } from "#sdk/engine/options.ts";
import { liveContent } from "#test/simulator/sim-content.ts";
import { segmentFacts } from "#test/support/engine/segment-facts.ts";
import { CHUNK, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const A = peerNo(1);
/** Ten blocks of four pieces, after an earlier segment of one. An uplink of 8 Mbit/s passes one on in 262 ms. */
const PIECES = 40;
const BLOCKS = Array.from({ length: 10 }, (_, at) => 1 + 4 * at);
const FALLBACK_MS = 4 * second;

/** Its peer has had the previous segment before it, unless it `playsAlong` no more. */
function viewer({
  serves = true,
  playsAlong = true,
  uploads = true,
  isWholeOnly = false,
  members = 2,
  options = {} as Partial<EngineOptions>,
} = {}) {
  const live = liveContent(1);
  const stage = new Stage(options);
  const { content } = live;
  stage.input({ type: "upload-allowed", allowed: uploads });
  live.publish(1);
  stage.input({ type: "tracker", tracker: { state: "up" } });
  stage.add(live, [0]);
  stage.input({ type: "candidates", content, candidates: [], members, intervalMs: 120 * second });
  stage.meet(A, { content: live, have: [0], serves });
  stage.want({ content, end: CHUNK, playing: true });
  stage.wait(playsAlong ? 4 * second : 13 * second);
  const fetched: { atMs: number; piece: number; reason: string }[] = [];
  /** Requests a new segment, and waits until it is due. `onTick` is called every 10 ms. */
  const play = (pieces = PIECES, onTick = (_ms: number): unknown => undefined) => {
    const resource = stage.publish(live, pieces);
    let seen = stage.effects.length;
    const deadline = {
      firstByteMs: FALLBACK_MS,
      minBytesPerSecond: 1e9,
      reorderMs: 10 * second,
      turnsMs: second,
    };
    const segment = segmentFacts({ live: true, durationMs: 4 * second });
    stage.want({ content, resource, end: pieces * CHUNK, playing: true, isWholeOnly, segment }, deadline);
    for (let atMs = 0; atMs <= FALLBACK_MS; atMs += 10) {
      for (; seen < stage.effects.length; seen++)
        for (const { fetch, first, count, reason } of of(
          stage.effects.slice(seen, seen + 1),
          "fetch-origin",
        )) {
          const run = Array.from({ length: count }, (_, at) => first + at);
          fetched.push(...run.map((piece) => ({ atMs, piece, reason })));
          stage.originBrings(fetch, run, live);
          stage.input({ type: "origin-done", fetch });
        }
      onTick(atMs);
      stage.wait(10);
    }
    assert.equal(new Set(fetched.map(({ piece }) => piece)).size, pieces);
    return fetched.filter(({ piece }) => BLOCKS.includes(piece));
  };
  return { stage, live, play };
}

/** In steps of 100 ms. */
const times = (blocks: readonly { atMs: number }[]) => blocks.map(({ atMs }) => Math.round(atMs / 100) / 10);

const counts = ({ effects }: Stage) => of(effects, "fetch-origin").map(({ count }) => count);

test("in a small audience, the first viewer fetches a live segment whole, and tells its peers of each block", () => {
  const { stage, play } = viewer();
  play();
  assert.deepEqual(counts(stage), [PIECES]);
  assert.deepEqual(new Set(sent(stage.effects, "expecting").map(({ piece }) => piece)), new Set(BLOCKS));
});

test("a slower uplink has a later turn", () => {
  const [fast, slow] = [1_000_000, 700_000].map(
    (uploadBytesPerSecond) => viewer({ options: { uploadBytesPerSecond } }).play()[0]?.atMs ?? 0,
  ) as [number, number];
  assert.ok(Math.abs(slow - fast - 560) <= 10, `${fast} and ${slow} ms`);
});

test("a slow uplink takes a part at a time", () => {
  const { stage, play } = viewer({ options: { uploadBytesPerSecond: 400_000 } });
  play();
  assert.deepEqual(counts(stage), [20, 20]);
});

test("a large audience splits a segment, into no more parts than there are viewers to fetch them", () => {
  const { stage, play } = viewer({ members: 100 });
  play();
  assert.deepEqual(counts(stage), [20, 20]);
});

test("blocks that another viewer has taken wait for it for 3 s, however often it says so", () => {
  const { stage, play } = viewer();
  const blocks = play(PIECES, (ms) => {
    if (ms % second === 300)
      for (const piece of BLOCKS) stage.receives(A, { type: "expecting", handle: 1, request: 0, piece });
  });
  assert.deepEqual(new Set(times(blocks)), new Set([3.3]));
});

test("a viewer who does not upload waits until its deadline, but only beside one who does", () => {
  const blocks = viewer({ uploads: false }).play();
  assert.deepEqual(new Set(times(blocks)), new Set([3.9]));
  assert.equal(blocks[0]?.reason, "not-on-peers");
  assert.deepEqual(new Set(times(viewer({ uploads: false, serves: false }).play())), new Set([0]));
});

test("a peer that has stopped playing is left no block", () => {
  for (const uploads of [true, false])
    assert.deepEqual(new Set(times(viewer({ uploads, playsAlong: false }).play())), new Set([0]));
});

test("an origin that has ignored a range gets one request for each later segment", () => {
  const { stage, live, play } = viewer();
  stage.want(
    { content: live.content, resource: stage.publish(live, 2), end: CHUNK, playing: true },
    { firstByteMs: -1 },
  );
  const [{ fetch = 0 } = {}] = of(stage.effects, "fetch-origin");
  stage.input({ type: "origin-whole", fetch });
  stage.originBrings(fetch, [1, 2], live);
  stage.input({ type: "origin-done", fetch });
  play();
  assert.deepEqual(
    of(stage.effects, "fetch-origin").map(({ whole }) => whole),
    [false, true],
  );
});

test("a viewer who may send no range fetches the whole segment for a block that nobody has taken, and promises all of it", () => {
  const { stage, play } = viewer({ isWholeOnly: true });
  play(PIECES, (ms) => {
    if (ms === 0) stage.receives(A, { type: "expecting", handle: 1, request: 0, piece: 1 });
  });
  assert.deepEqual(
    of(stage.effects, "fetch-origin").map(({ whole }) => whole),
    [true],
  );
  assert.deepEqual(sent(stage.effects, "fetching")[0]?.runs, [{ first: 1, count: PIECES }]);
});

test("a seeder fetches all of it immediately", () => {
  assert.deepEqual(new Set(times(viewer({ options: { seedsLive: true } }).play())), new Set([0]));
});

test("whoever fetched the last segment fetches the next without a delay, unless a peer with a lower id fetched it too", () => {
  const { stage, live } = viewer();
  const delaysMs = [false, false, true, false, false].map((collides) => {
    const want = { content: live.content, resource: stage.publish(live, 1), end: CHUNK, playing: true };
    let effects = stage.want(want, { turnsMs: second });
    let ms = 0;
    for (; of(effects, "fetch-origin").length === 0; ms += 10) effects = stage.wait(10);
    const [{ fetch = 0, first = 0 } = {}] = of(effects, "fetch-origin");
    stage.originBrings(fetch, [first], live);
    stage.input({ type: "origin-done", fetch });
    if (collides) stage.fetches(A, { first, count: 1 });
    return ms;
  });
  assert.deepEqual(
    delaysMs.map((ms) => ms > 0),
    [true, false, false, true, false],
  );
  assert.ok(Math.max(...delaysMs) <= 250, `${delaysMs}`);
});
