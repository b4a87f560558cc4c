import assert from "node:assert/strict";
import { test } from "node:test";
import type { PeerId } from "#sdk/base/ids.ts";
import { OriginFetchers, ROSTER_EXPIRY_MS, rosterRank } from "#sdk/engine/swarm/origin-fetchers.ts";
import { CONTENT, peerNo } from "../../../support/engine/stage.ts";

const { content } = CONTENT;
const SELF = peerNo(500);
const [A, B] = [peerNo(1001), peerNo(1002)];

/** Peers by rank, the highest first. */
const RANKED = Array.from({ length: 60 }, (_, n) => peerNo(n + 1)).sort(
  (a, b) => rosterRank(b, content) - rosterRank(a, content),
);

function fetchers(): OriginFetchers {
  return new OriginFetchers({ content, self: SELF });
}

function hear(some: OriginFetchers, peers: readonly PeerId[], from: PeerId, now = 0): void {
  for (const peer of peers) some.seen(peer, now, from, now);
}

test("the origin fetchers are the sixteen peers of highest rank, in whatever order they were reported", () => {
  for (const order of [RANKED, [...RANKED].reverse()]) {
    const some = fetchers();
    hear(some, order, A);
    assert.deepEqual(some.members(0), RANKED.slice(0, 16));
  }
});

test("the next in rank are known too: when a member leaves, all peers agree on who replaces it", () => {
  const [last, ...others] = [...RANKED].reverse() as [PeerId, ...PeerId[]];
  const ours = new OriginFetchers({ content, self: last });
  hear(ours, others, A);
  for (let left = 0; left < 8; left++) {
    ours.withdraw(RANKED[left] as PeerId, 1000);
    ours.enlist(1000);
    assert.deepEqual(ours.members(1000), RANKED.slice(left + 1, left + 17));
  }
});

test("a member expires twelve seconds after its last heartbeat, and we are a member ourselves", () => {
  const some = fetchers();
  some.seen(RANKED[0] as PeerId, -2000, A, 0);
  some.enlist(0);
  assert.deepEqual(new Set(some.members(0)), new Set([RANKED[0], SELF]));
  assert.equal(some.members(5000), some.members(6000), "the same array while there is no change");
  assert.deepEqual(some.members(ROSTER_EXPIRY_MS - 2000), [SELF]);
});

test("ages grow with each hop, so that an entry that travels in circles expires", () => {
  const [here, there] = [fetchers(), new OriginFetchers({ content, self: A })];
  here.receive([{ peer: RANKED[0] as PeerId, age: 1 }], B, 0);
  for (let now = 0; now < 40_000; now += 1000) {
    there.receive(here.toGossip(A, now, false), SELF, now);
    here.receive(there.toGossip(SELF, now, false), A, now);
  }
  assert.deepEqual([here.members(40_000), there.members(40_000)], [[], []]);
});

test("a withdrawal overrides older reports, and only a peer itself can withdraw", () => {
  const roster = fetchers();
  roster.receive([{ peer: A, age: 0 }], B, 0);
  roster.receive([{ peer: A, age: 255 }], B, 100);
  assert.deepEqual(roster.members(100), [A]);
  roster.receive([{ peer: A, age: 255 }], A, 200);
  roster.receive([{ peer: A, age: 2 }], B, 300);
  assert.deepEqual(roster.members(300), []);
  roster.receive([{ peer: A, age: 0 }], B, 400);
  assert.deepEqual(roster.members(400), [A]);
});

test("invented members of high rank from one neighbour get at most half of the active set", () => {
  const some = fetchers();
  const [made, honest] = [RANKED.slice(0, 30), RANKED.slice(30)];
  hear(some, honest, B);
  for (let round = 0; round < 5; round++) hear(some, made, A);
  const members = some.members(0);
  assert.equal(members.filter((peer) => made.includes(peer)).length, 8);
  assert.equal(members.filter((peer) => honest.includes(peer)).length, 8);
});
