import assert from "node:assert/strict";
import { test } from "node:test";
import { parseDialId } from "#sdk/base/ids.ts";
import { minute, second } from "#sdk/base/time.ts";
import { toBytes } from "#sdk/engine/signals.ts";
import { around, positionOf } from "#sdk/overlay/node-ids.ts";
import type { NodeId } from "#sdk/overlay/ports.ts";
import { MAX_RECORDS, Records } from "#sdk/overlay/records.ts";
import { PROTOCOL_VERSION } from "#sdk/protocol/limits.ts";
import type { Holder, NetworkFrame } from "#sdk/protocol/network-frame.ts";
import { casesOf, fullTest } from "#test/support/full.ts";
import { SimNetwork, type SimPeer } from "./world.ts";

const newWorld = (options = {}) => new SimNetwork({ meterEvery: 10, ...options });

function seek(world: SimNetwork, requester: SimPeer, keys: readonly NodeId[]): Holder[] {
  const found: Holder[] = [];
  let ends = 0;
  requester.node.lookup.seek(keys, { onFound: (holders) => found.push(...holders), onEnd: () => ends++ });
  world.run(6 * second);
  assert.equal(ends, 1);
  return found;
}

/** Undefined without a response. */
function offer(world: SimNetwork, requester: SimPeer, holder: Pick<Holder, "nodeId" | "via">) {
  let reply: boolean | undefined;
  requester.offer(holder, (isAnswered) => {
    reply ??= isAnswered;
  });
  world.run(5 * second);
  return reply;
}

function assertMeets(world: SimNetwork, requester: SimPeer, holder: SimPeer): void {
  const [found] = seek(world, requester, holder.keys);
  assert.equal(found?.nodeId, holder.nodeId);
  assert.equal(offer(world, requester, found), true);
}

function assertRing({ peers }: SimNetwork): void {
  for (const { nodeId, node } of peers.values()) {
    const others = [...peers.keys()].filter((other) => other !== nodeId).map(positionOf);
    for (const next of around(positionOf(nodeId).point, others, 1))
      assert.ok(node.connections.all.has(next.nodeId));
  }
}

function receivedBy(peer: SimPeer): NetworkFrame[] {
  const frames: NetworkFrame[] = [];
  peer.intercept = (frame) => void frames.push(frame);
  return frames;
}

for (const count of casesOf([1, 13, 2, 5, 60], 2))
  test(`${count} pages and their super peers become one ring, which then rests`, () => {
    const world = newWorld({ superPeers: count < 5 ? 2 : 3 });
    const pages = world.gather(count);
    world.run(3 * minute);
    assertRing(world);
    const made = () => pages.reduce((sum, { connectionsMade }) => sum + connectionsMade, 0);
    const before = made();
    world.run(2 * minute);
    assert.ok(made() - before <= count / 2, `${made() - before} connections`);
  });

test("a guest of one super peer is found and reached from another", () => {
  const world = newWorld({ superPeers: 2 });
  world.gather(30);
  const [requester, holder] = world.superPeers.map(({ nodeId }) => world.add({ superPeers: [nodeId] }));
  assert.ok(requester && holder);
  requester.mayServe = false;
  holder.mayServe = false;
  holder.hold(world.newKeys());
  world.run(2 * second);
  assertMeets(world, requester, holder);
});

fullTest("a restarted super peer rejoins the ring, and admits a newcomer", () => {
  const world = newWorld();
  const holder = world.pick(world.gather(30));
  holder.hold(world.newKeys());
  const superPeer = world.pick(world.superPeers);
  superPeer.vanish();
  world.run(minute);
  const newcomer = world.add();
  world.run(16 * second);
  assert.ok(newcomer.node.bootstrap.hasFailed && !newcomer.node.isConnected);
  world.add({ nodeId: superPeer.nodeId, superPeers: [] });
  world.run(2 * minute);
  assertRing(world);
  assertMeets(world, newcomer, holder);
});

test("the one living super peer of five is found within seconds", () => {
  const world = newWorld({ superPeers: 5 });
  for (const dead of world.superPeers.slice(1)) dead.vanish();
  const pages = Array.from({ length: 10 }, () => world.add());
  world.run(5 * second);
  assert.ok(pages.every(({ node }) => node.isConnected));
});

test("a page that may no longer upload keeps two connections, routes nothing, and can still look up", () => {
  const world = newWorld();
  const pages = world.gather(30);
  for (const page of pages) page.hold(world.newKeys());
  const [guest, holder] = pages as [SimPeer, SimPeer];
  guest.mayServe = false;
  world.run(10 * second);
  const heard = receivedBy(guest);
  world.run(minute);
  assert.ok(guest.node.connections.all.size <= 2);
  assert.deepEqual(
    heard.filter((frame) => "to" in frame && frame.to !== guest.nodeId),
    [],
  );
  assertMeets(world, guest, holder);
});

fullTest(
  "pages that reach no other page find each other through the super peer, and back off their dials",
  () => {
    const world = newWorld({ blockedShare: 1 });
    const [requester, holder] = world.gather(20) as [SimPeer, SimPeer];
    holder.hold(world.newKeys());
    world.run(10 * minute);
    const before = requester.connectionsMade;
    world.run(10 * minute);
    assert.ok(requester.connectionsMade - before <= 30, `${requester.connectionsMade - before} connections`);
    assertMeets(world, requester, holder);
  },
);

test("a frame is routed around a neighbour that has just vanished", () => {
  const world = newWorld();
  const pages = world.gather(60);
  const requester = world.pick(pages);
  const { nodeId } = pages.find(
    (one) => one !== requester && !requester.node.connections.all.has(one.nodeId),
  ) as SimPeer;
  world.peers.get(requester.node.router.nearest(nodeId, [])?.nodeId as NodeId)?.vanish();
  assert.equal(offer(world, requester, { nodeId, via: nodeId }), true);
});

test("an offer to a peer that has left is refused, and its records expire", () => {
  const world = newWorld();
  const [requester, holder] = world.gather(30) as [SimPeer, SimPeer];
  holder.hold(world.newKeys());
  world.run(second);
  holder.leave();
  assert.equal(offer(world, requester, seek(world, requester, holder.keys)[0] as Holder), false);
  world.run(minute);
  assert.deepEqual(seek(world, requester, holder.keys), []);
});

fullTest("a content that every page has does not send all its announcements to one page", () => {
  const world = newWorld();
  const pages = world.gather(200);
  world.pick(world.superPeers).leave();
  const keys = world.newKeys();
  for (const page of pages) page.hold(keys);
  world.run(10 * second);
  const heard = pages.map(receivedBy);
  world.run(30 * second);
  const most = Math.max(
    ...heard.map((frames) => frames.filter((one) => one.type === "note" && one.to === keys[0]).length),
  );
  assert.ok(most < 100, `${most} of 200`);
  assert.ok(seek(world, world.pick(pages), keys).length >= 12);
});

fullTest("long-distance connections take a frame across a ring of 200 in a few hops", () => {
  const world = newWorld();
  const pages = world.gather(200);
  world.pick(world.superPeers).leave();
  world.run(5 * second);
  const steps: number[] = [];
  for (const page of pages) {
    page.intercept = (frame) =>
      void (
        frame.type === "carry" &&
        frame.purpose === "swarm" &&
        frame.to === page.nodeId &&
        steps.push(frame.path.length)
      );
    world.pick(pages).offer({ nodeId: page.nodeId, via: page.nodeId }, () => {});
  }
  world.run(3 * second);
  assert.ok(steps.length >= 390 && Math.max(...steps) <= 8, `${steps.length}, at most ${Math.max(...steps)}`);
});

test("a super peer keeps 400 connections", () => {
  const world = newWorld();
  for (let count = 0; count < 420; count++) world.add();
  world.run(2 * second);
  assert.equal(world.pick(world.superPeers).node.connections.all.size, 400);
});

function pair() {
  const world = newWorld();
  const [superPeer, page] = [world.pick(world.superPeers), world.add()];
  const request = {
    type: "seek",
    handle: 0,
    request: 1,
    to: superPeer.nodeId,
    path: [page.nodeId],
    route: [],
  } as const;
  return { world, superPeer, page, request, heard: receivedBy(page) };
}

test("a flood from one connection is rate-limited", () => {
  const { world, superPeer, page, request, heard } = pair();
  world.run(2 * second);
  for (let count = 0; count < 1000; count++) page.send(superPeer.nodeId, request);
  world.run(second);
  assert.equal(heard.filter(({ type }) => type === "sought").length, 400);
});

test("a node that omits itself from a frame's path is disconnected", () => {
  const { world, superPeer, page, request, heard } = pair();
  world.run(2 * second);
  page.send(superPeer.nodeId, { ...request, path: [world.newNodeId()] });
  world.run(second / 2);
  assert.deepEqual(heard.at(-1), { type: "bye", handle: 0, request: 0, reason: "violation" });
});

test("a peer of another protocol version gets `bye`, and unknown bits do no harm", () => {
  for (const [change, expected] of [
    [{ version: PROTOCOL_VERSION - 1 }, ["hello", "bye"]],
    [{ request: 2 ** 31 }, ["hello", "neighbours"]],
  ] as const) {
    const { world, superPeer, heard } = pair();
    superPeer.intercept = (frame) => void (frame.type === "hello" && Object.assign(frame, change));
    world.run(second);
    assert.deepEqual(
      heard.map(({ type }) => type),
      expected,
    );
  }
});

test("one neighbour cannot replace another's records of a key, and all records are bounded", () => {
  const world = newWorld();
  const [key, honest, attacker] = world.newKeys() as [NodeId, NodeId, NodeId];
  const holderAt = (nodeId: NodeId) => ({ nodeId, via: nodeId, peer: nodeId, complete: true });
  const records = new Records();
  records.add(key, { holder: holderAt(honest), connection: honest }, 0);
  for (let count = 0; count < 100; count++)
    records.add(key, { holder: holderAt(world.newNodeId()), connection: attacker }, 0);
  assert.deepEqual([records.size, records.holders(key, 0)[0]?.nodeId], [9, honest]);
  for (let count = 0; count < 5000; count++)
    records.add(world.newNodeId(), { holder: holderAt(attacker), connection: attacker }, 0);
  assert.equal(records.size, MAX_RECORDS);
});

fullTest("pages that an outage has partitioned rejoin the ring", () => {
  const world = newWorld();
  const pages = world.gather(30);
  const [one, superPeer] = [world.pick(pages), world.pick(world.superPeers)];
  const island = [one, pages.find(({ nodeId }) => one.node.connections.all.has(nodeId)) as SimPeer];
  for (const { node } of island) node.connections.disconnect(superPeer.nodeId, "full");
  const isOnIsland = (nodeId: NodeId) => island.some((page) => page.nodeId === nodeId);
  for (const peer of world.peers.values())
    peer.intercept = (_, from) => isOnIsland(from) !== isOnIsland(peer.nodeId);
  world.run(15 * second);
  assert.equal(one.node.connections.members.length, 1);
  for (const peer of world.peers.values()) peer.intercept = undefined;
  world.run(2 * minute);
  assertRing(world);
});

test("dials to a super peer of another version back off", () => {
  const { world, page } = pair();
  page.intercept = (frame) => void Object.assign(frame, { version: 3 });
  world.run(10 * minute);
  assert.ok(page.connectionsMade < 25, `${page.connectionsMade}`);
});

test("untrusted offers make a page start at most 16 concurrent connections", () => {
  const { world, superPeer, page } = pair();
  world.run(20 * second);
  const before = page.connectionsMade;
  const offer = {
    type: "carry",
    handle: 0,
    request: 0,
    to: page.nodeId,
    route: [],
    purpose: "near",
    dial: parseDialId("d1".repeat(8)),
  } as const;
  for (let count = 0; count < 100; count++)
    superPeer.send(page.nodeId, {
      ...offer,
      path: [world.newNodeId(), superPeer.nodeId],
      signal: toBytes({ type: "offer" }),
    });
  world.run(second / 2);
  assert.equal(page.connectionsMade - before, 16);
});
