import assert from "node:assert/strict";
import { test } from "node:test";
import { parseContentId, parsePeerId } from "#sdk/base/ids.ts";
import { seededRandom } from "#sdk/base/random.ts";
import { identityOf } from "#sdk/base/rendezvous.ts";
import type { Input } from "#sdk/engine/io.ts";
import { type InterestedPeer, TitForTat } from "#sdk/engine/peers/choker.ts";
import { CreditThenReciprocity, type Ledger, RelayedPieces } from "#sdk/engine/peers/free-riders.ts";
import { BanList } from "#sdk/engine/swarm/membership.ts";
import type { DuePiece } from "#sdk/engine/transfer/deadlines.ts";
import { RarestFirst } from "#sdk/engine/transfer/picker.ts";
import { assignmentWeight } from "#sdk/engine/transfer/piece-sources.ts";
import { ALL, CONTENT, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

/** A picker only looks at the deadline. */
const FILE = { endsAt: 1e6, bytesPerSecond: 1, isMeasured: false, since: 0, kind: "file" } as const;
const due = (piece: number, dueAt: number) => ({
  piece,
  dueAt,
  latestAt: dueAt,
  discoveryTimeoutAt: 0,
  window: FILE,
});

/** The pieces in the order in which they are requested from a peer that has all of them. */
function order(
  picker: RarestFirst,
  pieces: readonly DuePiece[],
  availability: (piece: number) => number,
): number[] {
  const rank = (one: DuePiece) => picker.rank(one, { availability: availability(one.piece), now: 0 });
  return [...pieces].sort((a, b) => rank(a) - rank(b)).map(({ piece }) => piece);
}

test("pieces that are due soon come by deadline, the others rarest first", () => {
  const pieces = [due(0, 1000), due(1, 3000), due(2, 60_000), due(3, 61_000), due(4, 62_000)];
  const availability = (piece: number) => [1, 9, 5, 2, 8][piece] as number;
  assert.deepEqual(order(new RarestFirst(7), pieces, availability), [0, 1, 3, 2, 4]);
});

test("each peer has its own order for equally rare pieces", () => {
  const pieces = Array.from({ length: 50 }, (_, piece) => due(piece, 60_000));
  const orders = [1, 2].map((salt) => order(new RarestFirst(salt), pieces, () => 1));
  assert.notDeepEqual(orders[0], orders[1]);
});

test("each of many peers is assigned about equally many blocks, and each block has one", () => {
  const identities = Array.from({ length: 10 }, (_, n) => identityOf(peerNo(n * 7919 + 1), CONTENT.content));
  const times = new Map<number, number>();
  for (let block = 0; block < 2000; block++) {
    const weights = identities.map((identity) => assignmentWeight(identity, block));
    assert.equal(new Set(weights).size, 10);
    const assigned = weights.indexOf(Math.max(...weights));
    times.set(assigned, (times.get(assigned) ?? 0) + 1);
  }
  assert.equal(times.size, 10);
  for (const count of times.values()) assert.ok(count > 120 && count < 290, `${count}`);
});

test("a peer's weight for a block is the same on every peer, in every version of Rivulet", () => {
  const content = parseContentId("1234abcd".padStart(64, "c0ffee"));
  const identity = identityOf(parsePeerId("9876fedc".padStart(32, "beef")), content);
  assert.equal(identity, 0x1234abcd ^ 0x9876fedc);
  // From another implementation.
  assert.deepEqual(
    [0, 1, 16, 2_000_000].map((block) => assignmentWeight(identity, block)),
    [1364411508, 4278077199, 3863752730, 3788566385],
  );
});

function interested(n: number, gives = 0, rest: Partial<InterestedPeer> = {}): InterestedPeer {
  return {
    peer: peerNo(n),
    downloadBytesPerSecond: gives,
    uploadBytesPerSecond: 0,
    connectedAt: 0,
    served: false,
    freeRider: false,
    nonReciprocating: false,
    ...rest,
  };
}

test("everybody is served while there are slots", () => {
  const choker = new TitForTat({ optimisticEveryMs: 30_000, random: seededRandom(1) });
  assert.equal(choker.choose([interested(1), interested(2)], 2, 0).size, 2);
  assert.equal(choker.choose([interested(1)], 0, 0).size, 0);
});

test("all slots but one go to the peers that give most, and the last one moves on after its time", () => {
  const choker = new TitForTat({ optimisticEveryMs: 30_000, random: seededRandom(1) });
  const all = Array.from({ length: 10 }, (_, n) => interested(n, n >= 7 ? 1000 * n : 0));
  const seen = new Set<string>();
  for (let now = 0; now < 30 * 30_000; now += 10_000) {
    const chosen = choker.choose(all, 4, now);
    assert.equal(chosen.size, 4);
    for (const best of [7, 8, 9]) assert.ok(chosen.has(peerNo(best)));
    const [optimistic] = [...chosen].filter((peer) => peer < peerNo(7));
    seen.add(optimistic as string);
  }
  assert.equal(seen.size, 7);
});

test("the optimistic slot stays until its time is over", () => {
  const choker = new TitForTat({ optimisticEveryMs: 30_000, random: seededRandom(2) });
  const all = Array.from({ length: 10 }, (_, n) => interested(n));
  const first = choker.choose(all, 1, 0);
  assert.deepEqual(choker.choose(all, 1, 29_999), first);
  assert.notDeepEqual(choker.choose(all, 1, 30_000), first);
});

test("bans end, and the list of them is bounded", () => {
  const bans = new BanList();
  bans.add(peerNo(1), 100);
  assert.ok(bans.has(peerNo(1), 99) && !bans.has(peerNo(1), 100));
  for (let n = 0; n <= BanList.limit; n++) bans.add(peerNo(n), 1000);
  assert.ok(!bans.has(peerNo(0), 0) && bans.has(peerNo(1), 0) && bans.has(peerNo(BanList.limit), 0));
});

test("a peer claims no pieces while it may not upload", () => {
  const stage = new Stage();
  stage.input({ type: "upload-allowed", allowed: false });
  stage.add(CONTENT, ALL);
  const [open] = sent(stage.meet(peerNo(1)), "open");
  assert.ok(open?.bits.every((byte) => byte === 0));
  const [announced] = of(stage.effects, "announce");
  assert.equal(announced?.complete, false);
  const [have] = sent(stage.input({ type: "upload-allowed", allowed: true }), "have");
  assert.deepEqual(have?.pieces, ALL);
});

test("an announce says what the peer has, and how many further connections it takes", () => {
  const stage = new Stage({ maxConnections: 3, targetConnections: 2 });
  stage.meet(peerNo(1));
  stage.add(CONTENT, [0, 19]);
  const [announced] = of(stage.effects, "announce");
  assert.deepEqual([announced?.have, announced?.free, announced?.want], ["8000000000000008", 2, 2]);
});

test("a peer announces soon that it is full, or has room again, but not all the time", () => {
  const stage = new Stage({ maxConnections: 2, targetConnections: 1 });
  stage.input({ type: "tracker", tracker: { state: "up" } });
  stage.add();
  const { content } = CONTENT;
  const told = () => of(stage.effects, "announce").map(({ free }) => free);
  stage.input({ type: "candidates", content, candidates: [], intervalMs: 120_000 });
  assert.deepEqual(told(), [2]);
  stage.meet(peerNo(1));
  stage.meet(peerNo(2));
  assert.deepEqual(told(), [2]);
  stage.wait(10_000);
  assert.deepEqual(told(), [2, 0]);
  stage.input({ type: "candidates", content, candidates: [], intervalMs: 120_000 });
  stage.input({ type: "disconnected", peer: peerNo(2) });
  assert.deepEqual(told(), [2, 0]);
  stage.wait(10_000);
  const [, , third = 0, ...others] = told();
  assert.deepEqual([third > 0, others], [true, []]);
});

test("a lost connection is redialled immediately, unless its peer left", () => {
  const peer = peerNo(1);
  const dialledAfter = (openMs: number, end: Input): number => {
    const stage = new Stage({ redialAfterMs: 30_000 });
    const { content } = CONTENT;
    stage.input({ type: "tracker", tracker: { state: "up" } });
    stage.add();
    stage.meet(peer);
    for (let ms = 0; ms < openMs; ms += 5000) {
      stage.wait(5000);
      stage.receives(peer, { type: "pong", handle: 0, request: 0 });
    }
    stage.input(end);
    const candidates = [{ peer, complete: true }];
    for (let after = 0; ; after += 1000) {
      const effects = stage.input({ type: "candidates", content, candidates, intervalMs: 1000 });
      if (of(effects, "dial").length > 0) return after;
      if (of(stage.wait(1000), "dial").length > 0) return after + 1000;
    }
  };
  const lost = { type: "disconnected", peer } as const;
  const frame = { type: "bye", handle: 0, request: 0, reason: "leaving" } as const;
  assert.equal(dialledAfter(60_000, lost), 0);
  assert.equal(dialledAfter(5000, lost), 0);
  assert.equal(dialledAfter(60_000, { type: "frame", peer, frame }), 30_000);
});

test("a peer that serves nobody announces itself as full", () => {
  const stage = new Stage();
  stage.input({ type: "upload-allowed", allowed: false });
  stage.add(CONTENT);
  const [announced] = of(stage.effects, "announce");
  assert.equal(announced?.free, 0);
});

const LEDGER: Ledger = {
  uploadedBytes: 10e6,
  downloadedBytes: 0,
  servedForMs: 60_000,
  withholds: true,
  seeding: false,
  exclusiveBytes: 10e6,
  forwardedBytes: 0,
};
const freeRiders = new CreditThenReciprocity({ newcomerBytes: 1e6, newcomerMs: 10_000 });

test("a peer that takes pieces and keeps those that we need is a free rider until it gives some", () => {
  assert.ok(freeRiders.isFreeRider(LEDGER));
  assert.ok(!freeRiders.isFreeRider({ ...LEDGER, downloadedBytes: 1e6 }));
  assert.ok(!freeRiders.isFreeRider({ ...LEDGER, withholds: false }));
});

test("a newcomer is no free rider before it has used up its allowance of bytes and time", () => {
  assert.ok(!freeRiders.isFreeRider({ ...LEDGER, uploadedBytes: 0.9e6 }));
  assert.ok(!freeRiders.isFreeRider({ ...LEDGER, servedForMs: 9_000 }));
});

test("to a seeder, a peer that passes on nothing of what it alone was given is a free rider", () => {
  const seeding = { ...LEDGER, seeding: true, withholds: false };
  assert.ok(freeRiders.isFreeRider(seeding));
  assert.ok(!freeRiders.isFreeRider({ ...seeding, forwardedBytes: 2e6 }));
  assert.ok(!freeRiders.isFreeRider({ ...seeding, exclusiveBytes: 0.5e6 }));
});

test("once we need nothing, a peer that withheld pieces stays a free rider until it passes some on", () => {
  const since = { ...LEDGER, seeding: true, withholds: true, exclusiveBytes: 0 };
  assert.ok(freeRiders.isFreeRider(since));
  assert.ok(!freeRiders.isFreeRider({ ...since, forwardedBytes: 1e6 }));
});

test("a piece that was given to one peer alone and turns up at another counts as passed on, once", () => {
  const relayed = new RelayedPieces();
  const { content } = CONTENT;
  assert.ok(relayed.sent(content, 1, peerNo(1)));
  assert.ok(relayed.sent(content, 2, peerNo(1)));
  assert.ok(!relayed.sent(content, 2, peerNo(2)));
  assert.equal(relayed.announced(content, 1, peerNo(1)), undefined);
  assert.equal(relayed.announced(content, 1, peerNo(3)), peerNo(1));
  assert.equal(relayed.announced(content, 1, peerNo(4)), undefined);
  assert.equal(relayed.announced(content, 2, peerNo(3)), undefined);
});

test("free riders come last, and get the optimistic slot only when no other peer wants it", () => {
  const choker = new TitForTat({ optimisticEveryMs: 1000, random: seededRandom(4) });
  const riders = [1, 2, 3].map((n) => interested(n, 0, { freeRider: true, uploadBytesPerSecond: 9e9 }));
  const others = [4, 5, 6].map((n) => interested(n));
  for (let now = 0; now < 10_000; now += 1000) {
    const chosen = choker.choose([...riders, ...others], 2, now);
    for (const { peer } of riders) assert.ok(!chosen.has(peer));
  }
  assert.equal(choker.choose([...riders, ...others], 5, 0).size, 5);
  assert.equal(choker.choose(riders, 1, 20_000).size, 1);
});

test("a served peer that requests nothing does not keep a slot from one that waits", () => {
  const stage = new Stage({ uploadSlots: 1 });
  stage.add(CONTENT, ALL);
  const unchoked = (peer: number, effects = stage.effects) => sent(effects, "unchoke", peerNo(peer)).length;
  stage.meet(peerNo(1), { wants: true });
  stage.meet(peerNo(2), { wants: true });
  assert.deepEqual([unchoked(1), unchoked(2)], [1, 0]);
  stage.wait(5000);
  assert.equal(unchoked(2), 1);
  assert.equal(sent(stage.effects, "choke").length, 0);
});
