import assert from "node:assert/strict";
import { test } from "node:test";
import { ALL, ClusterStage, OTHER, SWARM, SWARM_CHANNEL } from "../../support/signaling/cluster-stage.ts";

const TO_OTHER = `t:process:${OTHER}`;

test("a peer that two processes had is asked for once more when the one that counted loses it", () => {
  const [first, second] = ["1".repeat(16), "2".repeat(16)];
  const stage = new ClusterStage();
  stage.swarms.join(SWARM, "ann");
  stage.receive(
    { type: "news", base: 0, version: 1, puts: [{ peer: "bob", entry: {}, isNews: true }], gone: [] },
    first,
  );
  stage.receive(
    { type: "news", base: 0, version: 1, puts: [{ peer: "bob", entry: {}, isNews: true }], gone: [] },
    second,
  );
  stage.flush();
  stage.receive({ type: "news", base: 1, version: 2, puts: [], gone: ["bob"] }, second);
  assert.deepEqual(stage.flush(), [[`t:process:${first}`, { type: "again", members: [[SWARM, "bob"]] }]]);
  stage.receive({ type: "again", members: [[SWARM, "ann"]] });
  const [said] = stage.flush();
  assert.deepEqual(said?.[1].type === "news" && said[1].puts, [{ peer: "ann", entry: {}, isNews: false }]);
});

test("a lost request to repeat a member is sent again at each comparison, until the member is published", () => {
  const stage = new ClusterStage();
  const bob = { peer: "bob", entry: {}, isNews: false };
  stage.swarms.join(SWARM, "ann");
  stage.swarms.join(SWARM, "bob");
  stage.connectOther();
  stage.receive({ type: "snapshot", version: 1, part: 0, parts: 1, puts: [bob] });
  stage.swarms.leave(SWARM, "bob");
  const requests = () => stage.flush().filter(([, { type }]) => type === "again");
  const request = [TO_OTHER, { type: "again", members: [[SWARM, "bob"]] }];
  assert.deepEqual(requests(), [request]);
  stage.cluster.tick();
  assert.deepEqual(requests(), [request]);
  stage.receive({ type: "news", base: 1, version: 2, puts: [bob], gone: [] });
  stage.cluster.tick();
  assert.deepEqual(requests(), []);
  assert.deepEqual(stage.members(), ["ann", "bob"]);
});

test("a process compares its copies with a process that is new or was disconnected, and reports differences", () => {
  const stage = new ClusterStage();
  stage.swarms.join(SWARM, "ann");
  stage.flush();
  stage.receive({ type: "beat", epoch: 1 });
  const check = [TO_OTHER, { type: "check", swarms: [[SWARM, 0]] }];
  assert.deepEqual(stage.published(), [check]);
  stage.receive({ type: "beat", epoch: 1 });
  assert.deepEqual(stage.published(), []);
  stage.receive({ type: "beat", epoch: 2 });
  assert.deepEqual(stage.published(), [check]);
  stage.receive({ type: "check", swarms: [[SWARM, 1]] });
  assert.deepEqual(stage.published(), []);
  stage.receive({ type: "check", swarms: [[SWARM, 0]] });
  assert.deepEqual(stage.published(), [[TO_OTHER, { type: "versions", at: 1, swarms: [[SWARM, 1]] }]]);
  stage.receive({ type: "versions", at: 7, swarms: [[SWARM, 7]] });
  assert.deepEqual(stage.published(), [[TO_OTHER, { type: "ask", swarms: [SWARM] }]]);
});

test("every swarm is compared within 30 beats, and asked about again until it is known", () => {
  const stage = new ClusterStage();
  const swarms = Array.from({ length: 70 }, (_, i) => `w:${i.toString(16).padStart(40, "0")}`);
  for (const swarm of swarms) stage.swarms.join(swarm, "1");
  stage.connectOther();
  stage.published();
  const compared = new Set<string>();
  for (let beat = 0; beat < 30; beat++) {
    stage.cluster.tick();
    stage.receive({ type: "beat", epoch: 1 });
    const checks = stage
      .published()
      .flatMap(([, message]) => (message.type === "check" ? message.swarms : []));
    assert.ok(checks.length <= 3);
    for (const [swarm] of checks) compared.add(swarm);
  }
  assert.deepEqual([...compared].sort(), swarms);
});

test("without a backplane nothing is published, and changes wait", () => {
  const stage = new ClusterStage();
  stage.cluster.backplaneDown();
  stage.swarms.join(SWARM, "ann");
  stage.cluster.tick();
  assert.deepEqual([stage.cluster.hasNews, stage.flush()], [false, []]);
  stage.cluster.backplaneUp();
  assert.deepEqual(stage.published(), [[ALL, { type: "beat", epoch: 2 }]]);
  assert.deepEqual(
    stage.flush().map(([channel]) => channel),
    [SWARM_CHANNEL],
  );
});
