import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { OriginFetchers } from "#sdk/engine/swarm/origin-fetchers.ts";
import { MAX_ROSTER_ENTRIES } from "#sdk/protocol/limits.ts";
import { liveContent, type SimContent, simContent } from "#test/simulator/sim-content.ts";
import { of, peerNo, Stage } from "../../../support/engine/stage.ts";

const A = peerNo(1);
const PIECES = 64;
const NUMBERS = Array.from({ length: 12 }, (_, n) => n + 1);

function video(number: number): SimContent {
  return simContent(number, [4 * MIB], MIB / 16);
}

function live(number: number): SimContent {
  const stream = liveContent(number);
  stream.publish(PIECES);
  return stream;
}

/** Origin fetchers that we are not connected to. */
function members(count: number) {
  return Array.from({ length: count }, (_, n) => ({ peer: peerNo(1000 + n), age: 0 }));
}

/** How many of twelve contents are fetched from the origin immediately when a neighbour reports this many fetchers. */
function fetchedImmediately(make: typeof video, options: { playing: boolean; members: number }): number {
  return NUMBERS.filter((number) => {
    const content = make(number);
    const stage = new Stage();
    stage.add(content);
    stage.meet(A, { content });
    stage.receives(A, { type: "roster", handle: 1, request: 0, entries: members(options.members) });
    assert.equal(stage.engine.rosterOf(content.content, stage.now).length, options.members, "all are listed");
    const want = { content: content.content, end: 4 * MIB, playing: options.playing };
    const fetches = of(stage.want(want, { firstByteMs: 60_000 }), "fetch-origin");
    // A live segment's blocks are fetched in random order.
    return fetches.some(({ first }) => first === 0 || (options.playing && content.geometry.isBroadcast));
  }).length;
}

test("a page that loads a file leaves assigned blocks to the origin fetchers, whether or not their set is full", () => {
  for (const make of [video, live])
    for (const count of [3, OriginFetchers.size])
      assert.ok(fetchedImmediately(make, { playing: false, members: count }) < NUMBERS.length);
});

test("a viewer ignores the origin fetchers, which may play other renditions or positions", () => {
  for (const make of [video, live])
    for (const count of [3, OriginFetchers.size])
      assert.equal(fetchedImmediately(make, { playing: true, members: count }), NUMBERS.length);
});

test("when two peers fetch a live segment simultaneously exactly one continues, even if neither is an origin fetcher", () => {
  let pairs = 0;
  for (let pair = 1; pair <= 40; pair++) {
    const ids = [peerNo(pair), peerNo(pair + 100)] as const;
    const stages = ids.map((self, at) => {
      const stage = new Stage({}, self);
      const content = live(7);
      const other = ids[1 - at] ?? A;
      stage.add(content);
      // It has not unchoked us yet, so we leave it no blocks.
      stage.meet(other, { content, serves: false });
      const want = { content: content.content, end: 4 * MIB, playing: true };
      const [fetch] = of(stage.want(want, { firstByteMs: 60_000 }), "fetch-origin");
      assert.equal(fetch?.first, 0);
      stage.receives(other, { type: "roster", handle: 1, request: 0, entries: members(MAX_ROSTER_ENTRIES) });
      stage.fetches(other, { first: 0, count: PIECES });
      return { stage, seated: stage.engine.rosterOf(content.content, stage.now).includes(self) };
    });
    if (stages.some(({ seated }) => seated)) continue;
    pairs++;
    const stopped = stages.map(({ stage }) => of(stage.effects, "cancel-origin").length);
    assert.deepEqual(stopped.sort(), [0, 1], `pair ${pair}`);
  }
  assert.ok(pairs > 3, `${pairs} pairs of non-fetchers`);
});
