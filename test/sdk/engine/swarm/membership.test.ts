import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { ENGINE_DEFAULTS, type EngineOptions } from "#sdk/engine/options.ts";
import { Membership } from "#sdk/engine/swarm/membership.ts";
import { CONTENT, peerNo } from "../../../support/engine/stage.ts";

const { content } = CONTENT;

function membership(options: Partial<EngineOptions> = {}, self = peerNo(50)): Membership {
  return new Membership({ self, options: { ...ENGINE_DEFAULTS, ...options }, random: seededRandom(1) });
}

function candidates(...numbers: number[]) {
  return numbers.map((n) => ({ peer: peerNo(n), complete: n % 2 === 0 }));
}

test("seeders are dialled first, never ourselves, and no more than `maxDials` concurrently", () => {
  const some = membership({ maxDials: 3, targetConnections: 8 });
  some.learn(content, candidates(1, 2, 3, 4, 50));
  const dialled = some.dial(content, 0);
  assert.equal(dialled.length, 3);
  assert.deepEqual(new Set(dialled.slice(0, 2)), new Set([peerNo(2), peerNo(4)]));
  assert.deepEqual(some.dial(content, 0), []);
});

test("no peer is dialled beyond `targetConnections`", () => {
  const some = membership({ targetConnections: 2 });
  some.learn(content, candidates(1, 3, 5));
  some.offered({ peer: peerNo(9), content }, 0);
  some.connected(peerNo(9));
  assert.equal(some.dial(content, 0).length, 1);
});

test("a peer that could not be reached is not dialled again before `redialAfterMs`", () => {
  const some = membership({ redialAfterMs: 1000, dialTimeoutMs: 100 });
  some.learn(content, candidates(1));
  assert.equal(some.dial(content, 0).length, 1);
  assert.equal(some.wakeAt, 100);
  assert.deepEqual(some.overdue(100), [peerNo(1)]);
  some.learn(content, candidates(1));
  assert.deepEqual(some.dial(content, 1099), []);
  assert.equal(some.dial(content, 1100).length, 1);
});

test("when two peers dial each other, the offer of the lower id stands on both sides", () => {
  const [low, high] = [membership({}, peerNo(1)), membership({}, peerNo(2))];
  low.learn(content, candidates(2));
  high.learn(content, candidates(1));
  low.dial(content, 0);
  high.dial(content, 0);
  assert.equal(low.offered({ peer: peerNo(2), content }, 0), "no");
  assert.equal(high.offered({ peer: peerNo(1), content }, 0), "yes");
});

test("offers are refused at the limit, from banned peers, and from connected ones", () => {
  const some = membership({ maxConnections: 2 });
  some.bans.add(peerNo(3), 100);
  assert.equal(some.offered({ peer: peerNo(3), content }, 0), "no");
  assert.equal(some.offered({ peer: peerNo(4), content }, 0), "yes");
  some.connected(peerNo(4));
  assert.equal(some.offered({ peer: peerNo(4), content }, 0), "no");
  assert.equal(some.offered({ peer: peerNo(5), content }, 0), "yes");
  assert.equal(some.offered({ peer: peerNo(6), content }, 0), "no");
});

test("a dial counts for every content that its peer is a candidate for", () => {
  const some = membership();
  const other = "f".repeat(64) as typeof content;
  some.learn(content, candidates(1));
  some.learn(other, candidates(1));
  some.dial(content, 0);
  assert.deepEqual([some.dialling(content), some.dialling(other)], [[peerNo(1)], [peerNo(1)]]);
  some.connected(peerNo(1));
  assert.deepEqual([some.dialling(content), some.dialling(other)], [[], []]);
});

test("up to six candidates are kept for each allowed connection, and replaced at random", () => {
  const some = membership({ maxDials: 1000, targetConnections: 1000 });
  some.learn(content, candidates(...Array.from({ length: 300 }, (_, n) => 100 + n)));
  const dialled = some.dial(content, 0);
  assert.equal(dialled.length, 72);
  assert.ok(dialled.includes(peerNo(399)));
});

const near = (...numbers: number[]) => candidates(...numbers).map((one) => ({ ...one, near: true }));

test("near candidates are dialled before complete ones, for a third of the target", () => {
  const some = membership({ maxDials: 6, targetConnections: 8 });
  some.learn(content, [...candidates(2, 4, 6, 8, 10, 12), ...near(1, 3, 5, 7, 9)]);
  const odd = new Set([1, 3, 5, 7, 9].map(peerNo));
  const isOdd = some.dial(content, 0).map((peer) => odd.has(peer));
  assert.deepEqual(isOdd, [true, true, true, false, false, false]);
});

test("a neighbour can neither make a candidate near nor deny that it is", () => {
  const some = membership();
  some.learn(content, [...near(1), ...candidates(3)]);
  some.learn(content, [...candidates(1), ...near(3)], peerNo(9));
  some.dial(content, 0);
  assert.deepEqual([some.isNear(peerNo(1)), some.isNear(peerNo(3))], [true, false]);
});

test("near peers can take the slots of others, but only a third of all, and not by a relayed offer", () => {
  const some = membership({ maxConnections: 6 });
  const offer = (n: number, rest: object = {}) =>
    some.offered({ peer: peerNo(n), content, degree: 5, ...rest }, 0);
  for (const n of [1, 2, 3, 4, 5, 9]) assert.equal(offer(n), "yes");
  assert.equal(offer(6), "no");
  assert.equal(offer(6, { near: true, via: peerNo(1) }), "no");
  assert.equal(offer(6, { near: true }), "full");
  some.disconnected(peerNo(9), { since: 0 });
  assert.equal(offer(6, { near: true }), "yes");
  some.learn(content, near(7));
  assert.equal(offer(7), "full");
  some.disconnected(peerNo(1), { since: 0 });
  assert.equal(offer(7), "yes");
  assert.equal(offer(8, { near: true }), "no");
});
