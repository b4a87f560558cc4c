import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import type { EngineOptions } from "#sdk/engine/options.ts";
import { liveContent } from "#test/simulator/sim-content.ts";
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
  peersFirstMs = 0,
  isWholeOnly = false,
  options = {} as Partial<EngineOptions>,
} = {}) {
  const live = liveContent(1);
  const stage = new Stage(options);
  const { content } = live;
  stage.input({ type: "upload-allowed", allowed: uploads });
  live.publish(1);
  stage.add(live, [0]);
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
      peersFirstMs,
    };
    stage.want({ content, resource, end: pieces * CHUNK, playing: true, isWholeOnly }, deadline);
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

test("the first viewer fetches a live segment in as few ranges as its uplink allows, and tells its peers of each block", () => {
  const { stage, play } = viewer();
  const blocks = play();
  assert.deepEqual(times(blocks), [0.2, 0.2, 0.2, 0.2, 0.2, 1.5, 1.5, 1.5, 1.5, 1.5]);
  assert.deepEqual(
    of(stage.effects, "fetch-origin").map(({ count }) => count),
    [20, 20],
  );
  assert.deepEqual(new Set(sent(stage.effects, "expecting").map(({ piece }) => piece)), new Set(BLOCKS));
});

test("a segment that the uplink passes on in half of the wait is one request", () => {
  const { stage, play } = viewer();
  play(30);
  assert.deepEqual(
    of(stage.effects, "fetch-origin").map(({ whole }) => whole),
    [true],
  );
});

test("while the origin may be full, that segment is split", () => {
  const { stage, play } = viewer({ peersFirstMs: 1 });
  play(30);
  assert.equal(of(stage.effects, "fetch-origin").length, 2);
});

test("a slow uplink leaves even its first block to faster viewers for a while", () => {
  const blocks = viewer({ options: { uploadBytesPerSecond: 150_000 } }).play();
  assert.deepEqual([...new Set(times(blocks))], [1.3, 3.2, 3.9]);
  assert.notDeepEqual(
    blocks.map(({ piece }) => piece),
    BLOCKS,
  );
});

test("blocks that another viewer has taken wait for it for 3 s, however often it says so", () => {
  const { stage, play } = viewer();
  const blocks = play(PIECES, (ms) => {
    if (ms % second === 300)
      for (const piece of BLOCKS) stage.receives(A, { type: "expecting", handle: 1, request: 0, piece });
  });
  assert.deepEqual(times(blocks), [0.2, 0.2, 0.2, 0.2, 0.2, 3.3, 3.3, 3.3, 3.3, 3.3]);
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
  const blocks = play(PIECES, (ms) => {
    if (ms === 0) stage.receives(A, { type: "expecting", handle: 1, request: 0, piece: 1 });
  });
  assert.deepEqual(
    of(stage.effects, "fetch-origin").map(({ whole }) => whole),
    [true],
  );
  // Its uplink has all blocks to pass on, so its turn comes later than the first of a viewer who splits.
  assert.ok(blocks.every(({ atMs }) => atMs > 800 && atMs < 1200));
  assert.deepEqual(sent(stage.effects, "fetching")[0]?.runs, [{ first: 1, count: PIECES }]);
});

test("such a viewer, who cannot cancel, starts each request after a random delay, so that two do not collide for ever", () => {
  const { stage, live } = viewer();
  const delays = Array.from({ length: 3 }, () => {
    const want = { content: live.content, resource: stage.publish(live, 1), end: CHUNK, playing: true };
    let effects = stage.want({ ...want, isWholeOnly: true }, { turnsMs: second });
    let ms = 0;
    for (; of(effects, "fetch-origin").length === 0; ms += 10) effects = stage.wait(10);
    const [{ fetch = 0, first = 0 } = {}] = of(effects, "fetch-origin");
    stage.originBrings(fetch, [first], live);
    stage.input({ type: "origin-done", fetch });
    return ms;
  });
  assert.ok(new Set(delays).size > 1 && Math.max(...delays) <= 260, `${delays}`);
});

test("a seeder fetches all of it immediately", () => {
  assert.deepEqual(new Set(times(viewer({ options: { seedsLive: true } }).play())), new Set([0]));
});

test("a viewer who has cancelled a request that a peer sent too starts its next one a little later", () => {
  const { stage, live, play } = viewer();
  for (let tries = 0; tries < 20 && of(stage.effects, "cancel-origin").length === 0; tries++) {
    const want = { content: live.content, resource: stage.publish(live, 1), end: CHUNK, playing: true };
    const [request] = of(stage.want(want, { firstByteMs: 60 * second }), "fetch-origin");
    assert.ok(request, "without a collision, the request starts immediately");
    const { fetch, first } = request;
    stage.fetches(A, { first, count: 1 });
    stage.input({ type: "found", content: live.content, piece: first });
    stage.input({ type: "origin-done", fetch });
  }
  const [{ atMs = 0 } = {}] = play(12);
  assert.ok(atMs > 0 && atMs <= 250, `it started after ${atMs} ms`);
});
