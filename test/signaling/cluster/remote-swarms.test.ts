import assert from "node:assert/strict";
import { test } from "node:test";
import type { News, Snapshot } from "#signaling/cluster/messages.ts";
import { RemoteSwarm } from "#signaling/cluster/remote-swarms.ts";

function news(base: number, version: number, puts: string[], gone: string[] = []): News {
  return { type: "news", base, version, puts: puts.map(put), gone };
}

function snapshot(version: number, part: number, parts: number, puts: string[]): Snapshot {
  return { type: "snapshot", version, part, parts, puts: puts.map(put) };
}

const put = (peer: string) => ({ peer, entry: {}, isNews: true });
const peers = (swarm: RemoteSwarm) => [...swarm.peers].sort();

test("news that follow each other are taken; what came before does not count again", () => {
  const swarm = new RemoteSwarm();
  swarm.news(news(0, 3, ["ann", "bob"]));
  assert.notEqual(swarm.news(news(3, 5, ["eve"], ["bob"])), "old");
  assert.equal(swarm.news(news(0, 3, ["ann", "bob"])), "old");
  assert.deepEqual([peers(swarm), swarm.version], [["ann", "eve"], 5]);
});

test("news after a gap change nothing, and say that something is missing", () => {
  const swarm = new RemoteSwarm();
  swarm.news(news(0, 3, ["ann"]));
  assert.equal(swarm.news(news(4, 5, ["bob"], ["ann"])), "gap");
  assert.deepEqual([peers(swarm), swarm.version], [["ann"], 3]);
});

test("the first news of a swarm that opened again are all there is", () => {
  const swarm = new RemoteSwarm();
  swarm.news(news(0, 3, ["ann", "bob"]));
  assert.deepEqual(swarm.news(news(0, 9, ["bob"])), { puts: [put("bob")], gone: ["ann"] });
  assert.deepEqual(peers(swarm), ["bob"]);
});

test("members of a snapshot are there with its first part, and gone only with its last", () => {
  const swarm = new RemoteSwarm();
  swarm.news(news(0, 3, ["ann", "bob"]));
  assert.deepEqual(swarm.snapshot(snapshot(8, 1, 2, ["eve"])), { puts: [put("eve")], gone: [] });
  assert.deepEqual([peers(swarm), swarm.version], [["ann", "bob", "eve"], 3]);
  assert.deepEqual(swarm.snapshot(snapshot(8, 0, 2, ["bob"])), { puts: [put("bob")], gone: ["ann"] });
  assert.deepEqual([peers(swarm), swarm.version], [["bob", "eve"], 8]);
});

test("a lost part arrives when the same snapshot is repeated", () => {
  const swarm = new RemoteSwarm();
  swarm.snapshot(snapshot(8, 0, 2, ["ann"]));
  swarm.snapshot(snapshot(8, 0, 2, ["ann"]));
  assert.equal(swarm.version, 0);
  swarm.snapshot(snapshot(8, 1, 2, ["bob"]));
  assert.deepEqual([peers(swarm), swarm.version], [["ann", "bob"], 8]);
});

test("news that a snapshot has overtaken take nobody away", () => {
  const swarm = new RemoteSwarm();
  swarm.news(news(0, 3, ["ann"]));
  // Ann left at 4 and was back at 5; the news of 4 come late.
  swarm.snapshot(snapshot(5, 0, 2, ["ann"]));
  assert.equal(swarm.news(news(3, 4, [], ["ann"])), "old");
  swarm.snapshot(snapshot(5, 1, 2, ["bob"]));
  assert.deepEqual(peers(swarm), ["ann", "bob"]);
});

test("messages from before a swarm was found empty bring no member back", () => {
  const swarm = new RemoteSwarm();
  swarm.news(news(0, 3, ["ann"]));
  assert.deepEqual(swarm.empty(6), ["ann"]);
  assert.equal(swarm.news(news(0, 5, ["ann"])), "old");
  assert.equal(swarm.snapshot(snapshot(6, 0, 1, ["ann"])), "old");
  assert.deepEqual(peers(swarm), []);
});
