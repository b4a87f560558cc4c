import assert from "node:assert/strict";
import { test } from "node:test";
import type { ContentId } from "#sdk/base/ids.ts";
import { contentNo } from "#test/simulator/sim-content.ts";
import { connect, deployment, exchange, file, Visitor } from "#test/support/engine/deployments.ts";
import { of, peerNo } from "#test/support/engine/stage.ts";

const [TITLE, TRACK, OTHER] = [contentNo(101), contentNo(102), contentNo(103)];
const SEGMENT = file("segment", 4);

function online(number = 1): Visitor {
  const visitor = new Visitor(number);
  visitor.input({ type: "tracker", tracker: { state: "up" } });
  return visitor;
}

function lists(visitor: Visitor, content: ContentId, first = 0, count = 0) {
  const candidates = Array.from({ length: count }, (_, at) => ({
    peer: peerNo(first + at),
    complete: false,
  }));
  return visitor.input({ type: "candidates", content, candidates, intervalMs: 120_000 });
}

function hasPeersEvents({ effects }: Visitor): boolean[] {
  return of(effects, "event").flatMap(({ event }) => (event.type === "has-peers" ? [event.hasPeers] : []));
}

function swarmsOf({ effects }: Visitor, type: "announce" | "leave" | "dial"): ContentId[] {
  return of(effects, type).map(({ content }) => content);
}

/** Viewers of `TITLE` that have dialled it, each of which says hello. */
function joinedBy(viewer: Visitor, count: number): Visitor[] {
  const others = Array.from({ length: count }, (_, at) => new Visitor(10 + at));
  for (const other of others) {
    other.opensTitle(TITLE);
    connect(viewer, other, TITLE);
  }
  exchange([viewer, ...others], 4);
  return others;
}

test("at most four swarms are announced as file swarms, and left when no content meets in them any more", () => {
  const viewer = online();
  const many = [TITLE, TRACK, contentNo(1), contentNo(2), OTHER];
  const [{ content }, again] = [viewer.opensTitle(...many), viewer.opensTitle(TITLE)];
  assert.deepEqual(swarmsOf(viewer, "announce"), many.slice(0, 4));
  assert.ok(of(viewer.effects, "announce").every(({ file, want }) => file && want > 0));
  viewer.input({ type: "meet", content, swarms: [TITLE, TRACK] });
  assert.deepEqual(swarmsOf(viewer, "leave"), many.slice(2, 4));
  viewer.input({ type: "content-removed", content });
  assert.deepEqual(swarmsOf(viewer, "leave").slice(2), [TRACK]);
  viewer.input({ type: "content-removed", content: again.content });
  assert.deepEqual(swarmsOf(viewer, "leave").slice(3), [TITLE]);
});

test("a swarm is left only after the dial that needs it for signaling", () => {
  const viewer = online();
  const { content } = viewer.opensTitle(TRACK);
  lists(viewer, TRACK, 10, 1);
  viewer.input({ type: "meet", content, swarms: [OTHER] });
  assert.deepEqual(swarmsOf(viewer, "leave"), []);
  viewer.input({ type: "connected", peer: peerNo(10) });
  assert.deepEqual(swarmsOf(viewer, "leave"), [TRACK]);
});

test("the swarms share the dials, up to the usual eight connections, without any want", () => {
  const viewer = online();
  viewer.opensTitle(TITLE, TRACK);
  lists(viewer, TITLE, 10, 20);
  lists(viewer, TRACK, 40, 20);
  assert.deepEqual(swarmsOf(viewer, "dial"), [TITLE, TITLE, TITLE, TRACK, TRACK, TRACK]);
  for (const { peer } of of(viewer.effects, "dial")) viewer.input({ type: "connected", peer });
  assert.equal(swarmsOf(viewer, "dial").length, 8);
});

test("a swarm whose announce gets no response holds its dials only until the timeout", () => {
  const viewer = online();
  viewer.opensTitle(TITLE, TRACK);
  lists(viewer, TITLE, 10, 20);
  assert.equal(of(viewer.wait(500), "dial").length, 3);
});

test("viewers may take more than half of the connections, and one that has left the title makes room first", () => {
  const viewer = online();
  viewer.loads(deployment(file("script", 4)));
  viewer.opensTitle(TITLE);
  const others = joinedBy(viewer, 9);
  assert.equal(of(viewer.effects, "accept").length, 9);
  const gone = new Visitor(30);
  const { content } = gone.opensTitle(TITLE);
  connect(viewer, gone, TITLE);
  exchange([viewer, gone], 3);
  gone.input({ type: "content-removed", content });
  exchange([viewer, gone, ...others], 3);
  viewer.wait(5000);
  for (const number of [40, 41, 42]) {
    const offer = { content: TITLE, dial: "0".repeat(16) as never };
    viewer.input({
      type: "introduced",
      from: peerNo(number),
      ...offer,
      signal: { type: "offer", degree: 0 },
    });
    viewer.input({ type: "offered", peer: peerNo(number), ...offer });
  }
  assert.deepEqual(of(viewer.effects, "refuse"), []);
  assert.deepEqual(
    of(viewer.effects, "disconnect").map(({ peer }) => peer),
    [gone.id],
  );
});

test("a segment waits for the announce, and goes to the origin when that lists nobody", () => {
  const viewer = online();
  const title = viewer.opensTitle(TITLE);
  viewer.learns(title, SEGMENT);
  assert.deepEqual(of(viewer.requests(title, SEGMENT, true), "fetch-origin"), []);
  assert.equal(viewer.engine.hasPeers(title.content, viewer.now), undefined);
  assert.equal(of(lists(viewer, TITLE), "fetch-origin").length, 1);
  assert.deepEqual([viewer.engine.hasPeers(title.content, viewer.now), hasPeersEvents(viewer)], [false, []]);
});

test("there are peers from the start of a dial in either direction, until it fails", () => {
  const [dialling, dialled] = [online(1), online(2)];
  for (const viewer of [dialling, dialled]) viewer.opensTitle(TITLE);
  lists(dialling, TITLE, 2, 1);
  dialled.input({ type: "offered", peer: dialling.id, content: TITLE });
  assert.deepEqual([hasPeersEvents(dialling), hasPeersEvents(dialled)], [[true], [true]]);
  dialling.input({ type: "disconnected", peer: dialled.id });
  dialled.wait(15_000);
  for (const viewer of [dialling, dialled]) assert.deepEqual(hasPeersEvents(viewer), [true, false]);
});

test("a page has peers through the handshake until the last peer has left, and the swarm is then announced again", () => {
  const viewer = online();
  const { content } = viewer.opensTitle(TITLE);
  lists(viewer, TITLE);
  const others = joinedBy(viewer, 2);
  assert.equal(viewer.engine.hasPeers(content, viewer.now), true);
  for (const { id } of others) {
    assert.deepEqual(hasPeersEvents(viewer), [true]);
    viewer.input({ type: "disconnected", peer: id });
  }
  assert.deepEqual(hasPeersEvents(viewer), [true, false]);
  assert.equal(of(viewer.wait(1000), "announce")[0]?.content, TITLE);
});

test("peers that were connected before count for each other just while they are in the same swarm", () => {
  const both = [online(1), online(2)] as const;
  const [early, late] = both;
  const site = deployment(file("script", 4));
  for (const visitor of both) visitor.loads(site);
  connect(early, late, site.content);
  early.opensTitle(TITLE);
  const { content } = late.opensTitle(OTHER);
  exchange(both, 4);
  assert.deepEqual(both.map(hasPeersEvents), [[], []]);
  late.input({ type: "meet", content, swarms: [TITLE] });
  exchange(both, 1);
  assert.deepEqual(both.map(hasPeersEvents), [[true], [true]]);
  late.input({ type: "content-removed", content });
  exchange(both, 1);
  assert.deepEqual(hasPeersEvents(early), [true, false]);
});
