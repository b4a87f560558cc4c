import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "#signaling/cluster/cluster.ts";
import {
  ALL,
  ClusterStage,
  OTHER,
  SELF,
  SWARM,
  SWARM_CHANNEL,
} from "../../support/signaling/cluster-stage.ts";
import { SimSwarms } from "../../support/signaling/sim-swarms.ts";

const TO_OTHER = `t:process:${OTHER}`;

test("a process subscribes to the common channel and its own from the start, and to a swarm's while it has a member of it", () => {
  const swarms = new SimSwarms();
  const cluster = new Cluster({ id: SELF, prefix: "t" }, swarms);
  swarms.attach(cluster);
  swarms.join(SWARM, "ann");
  swarms.join(SWARM, "bob");
  swarms.leave(SWARM, "ann");
  swarms.leave(SWARM, "bob");
  assert.deepEqual(cluster.take(), [
    { type: "subscribe", channel: ALL },
    { type: "subscribe", channel: `t:process:${SELF}` },
    { type: "subscribe", channel: SWARM_CHANNEL },
    { type: "unsubscribe", channel: SWARM_CHANNEL },
  ]);
});

test("all changes before a flush share one message, with the latest of each peer", () => {
  const stage = new ClusterStage();
  for (const complete of [false, true]) stage.swarms.join(SWARM, "ann", { complete });
  stage.swarms.join(SWARM, "bob");
  stage.swarms.leave(SWARM, "bob");
  const puts = [{ peer: "ann", entry: { complete: true }, isNews: true }];
  assert.deepEqual(stage.flush(), [[SWARM_CHANNEL, { type: "news", base: 0, version: 1, puts, gone: [] }]]);
  assert.equal(stage.cluster.hasNews, false);
});

test("a swarm asks who is there when its subscription has begun, and gets a snapshot", () => {
  const stage = new ClusterStage();
  stage.swarms.join(SWARM, "ann", { complete: true });
  stage.flush();
  stage.cluster.subscribed(SWARM_CHANNEL);
  assert.deepEqual(stage.published(), [[SWARM_CHANNEL, { type: "who" }]]);
  stage.receive({ type: "who" });
  const puts = [{ peer: "ann", entry: { complete: true }, isNews: false }];
  assert.deepEqual(stage.flush(), [
    [SWARM_CHANNEL, { type: "snapshot", version: 1, part: 0, parts: 1, puts }],
  ]);
});

test("a snapshot of 10,000 members comes in messages of 200, once between two beats however many ask", () => {
  const stage = new ClusterStage();
  for (let i = 0; i < 10_000; i++) stage.swarms.join(SWARM, `${i}`);
  assert.equal(stage.flush().length, 50);
  for (let i = 0; i < 3; i++) stage.receive({ type: "who" });
  const parts = stage.flush().map(([, message]) => message);
  assert.equal(parts.length, 50);
  assert.ok(parts.every((part) => part.type === "snapshot" && part.puts.length === 200));
  stage.receive({ type: "who" });
  assert.deepEqual([stage.cluster.hasNews, stage.flush()], [false, []]);
  stage.cluster.tick();
  stage.published();
  const flushes = Array.from({ length: 5 }, () => stage.flush().length);
  assert.deepEqual(flushes, [0, 0, 0, 50, 0], "a large snapshot is followed by a pause");
});

test("members of other processes come and go with their news; a gap triggers a request immediately", () => {
  const stage = new ClusterStage();
  stage.swarms.join(SWARM, "ann");
  stage.connectOther();
  stage.receiveNews(0, 1, ["bob", "eve"]);
  stage.receiveNews(1, 2, [], ["eve"]);
  assert.deepEqual(stage.members(), ["ann", "bob"]);
  stage.published();
  stage.receiveNews(3, 4, ["zoe"]);
  stage.receiveNews(4, 5, ["kim"]);
  assert.deepEqual(stage.published(), [[TO_OTHER, { type: "ask", swarms: [SWARM] }]]);
  assert.deepEqual(stage.members(), ["ann", "bob"]);
});

test("a process that is silent for four beats is dead, and its members are gone", () => {
  const stage = new ClusterStage();
  stage.swarms.join(SWARM, "ann");
  stage.connectOther();
  stage.receiveNews(0, 1, ["bob"]);
  for (let beat = 1; beat <= 3; beat++) stage.cluster.tick();
  assert.deepEqual(stage.members(), ["ann", "bob"]);
  stage.cluster.tick();
  assert.deepEqual([stage.members(), stage.cluster.stats().processes], [["ann"], 0]);
  assert.equal(stage.cluster.carry(OTHER, {}), false);
});

test("a process that sends `goodbye` is removed immediately", () => {
  const stage = new ClusterStage();
  stage.swarms.join(SWARM, "ann");
  stage.receiveNews(0, 1, ["bob"]);
  stage.receive({ type: "goodbye" });
  assert.deepEqual([stage.members(), stage.cluster.stats().processes], [["ann"], 0]);
});

test("an introduction comes after the news of those whom it is about", () => {
  const stage = new ClusterStage();
  stage.connectOther();
  stage.swarms.join(SWARM, "ann");
  assert.equal(stage.cluster.carry(OTHER, { to: "bob" }), true);
  assert.deepEqual(
    stage.published().map(([channel, { type }]) => [channel, type]),
    [
      [SWARM_CHANNEL, "news"],
      [TO_OTHER, "carry"],
    ],
  );
  stage.receive({ type: "carry", payload: { to: "ann" } });
  assert.deepEqual(stage.swarms.carriedHere, [{ to: "ann" }]);
});

test("nothing is carried that no process would read, nor without a bus", () => {
  const stage = new ClusterStage();
  stage.connectOther();
  assert.equal(stage.cluster.carry(OTHER, { text: "x".repeat(400_000) }), false);
  stage.cluster.backplaneDown();
  assert.equal(stage.cluster.carry(OTHER, {}), false);
  assert.deepEqual(stage.published(), []);
});

test("a peer that joins elsewhere loses its connection here; one that is merely listed there does not", () => {
  const stage = new ClusterStage();
  for (const peer of ["ann", "bob", "eve"]) stage.swarms.join(SWARM, peer);
  const puts = [{ peer: "eve", entry: {}, isNews: false }];
  stage.receive({ type: "snapshot", version: 1, part: 0, parts: 1, puts });
  stage.receiveNews(1, 2, ["bob"]);
  assert.deepEqual(stage.swarms.replaced, ["bob"]);
  assert.equal(stage.swarms.view(SWARM).get("bob")?.home, OTHER);
  assert.equal(stage.swarms.view(SWARM).get("eve")?.home, undefined);
});

test("its own echo, other versions, junk, and processes beyond 64 change nothing", () => {
  const stage = new ClusterStage();
  stage.swarms.join(SWARM, "ann");
  stage.receive({ type: "goodbye" }, SELF);
  for (const text of [
    "",
    "{}",
    '{"v":1,"home":"0000000000000000","type":"beat","epoch":1}',
    "[]",
    "\u0000",
  ]) {
    for (const channel of [ALL, SWARM_CHANNEL, "t:process:x", "elsewhere"])
      stage.cluster.receive(channel, text, 0);
  }
  for (let i = 0; i < 100; i++) stage.receive({ type: "beat", epoch: 1 }, i.toString(16).padStart(16, "0"));
  const { processes, received } = stage.cluster.stats();
  assert.deepEqual({ processes, received }, { processes: 64, received: 64 });
  assert.deepEqual(stage.members(), ["ann"]);
});

test("a process that has sent `goodbye` sends and receives nothing more", () => {
  const stage = new ClusterStage();
  stage.swarms.join(SWARM, "ann");
  stage.cluster.goodbye();
  assert.deepEqual(stage.published(), [[ALL, { type: "goodbye" }]]);
  stage.cluster.backplaneUp();
  stage.cluster.tick();
  stage.receiveNews(0, 1, ["bob"]);
  assert.deepEqual([stage.flush(), stage.members()], [[], ["ann"]]);
});
