import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { RivuletError } from "@rivulet/sdk/protocol";
import type { BackplaneEvents } from "#signaling/cluster/backplane.ts";
import { Cluster } from "#signaling/cluster/cluster.ts";
import { MemoryHub } from "#signaling/cluster/memory.ts";
import { CLUSTER_VERSION } from "#signaling/cluster/messages.ts";
import { ClusterRunner } from "#signaling/cluster/runner.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";
import { SWARM } from "../../support/signaling/cluster-stage.ts";
import { SimSwarms } from "../../support/signaling/sim-swarms.ts";
import { waitFor } from "../../support/wait-for.ts";

function run(t: TestContext, id: string, connect = new MemoryHub().connect) {
  const swarms = new SimSwarms();
  const cluster = new Cluster({ id: id.repeat(16), prefix: "t" }, swarms);
  swarms.attach(cluster);
  const links: unknown[] = [];
  const runner = new ClusterRunner({
    cluster,
    connect,
    now: () => 0,
    clients: { deliver: () => {} },
    logger: {
      ...SILENT_LOGGER,
      info: () => links.push(undefined),
      warn: ({ error }, text) => links.push(error instanceof RivuletError ? error.code : text),
    },
  });
  t.after(() => runner.stop());
  // As when a policy file is loaded: the first subscriptions must survive it.
  runner.turn();
  runner.start();
  return { swarms, cluster, runner, links };
}

test("servers that are embedded in one process share their swarms, until one is stopped", async (t) => {
  const hub = new MemoryHub();
  const [first, second] = [run(t, "1", hub.connect), run(t, "2", hub.connect)];
  first.swarms.join(SWARM, "ann");
  first.runner.turn();
  second.swarms.join(SWARM, "bob");
  second.runner.turn();
  await waitFor(() => first.swarms.view(SWARM).has("bob") && second.swarms.view(SWARM).has("ann"));
  assert.equal(first.cluster.carry("2".repeat(16), { hello: 1 }), true);
  first.runner.turn();
  await waitFor(() => second.swarms.carriedHere.length === 1);
  await first.runner.stop();
  await waitFor(() => !second.swarms.view(SWARM).has("ann"));
});

test("the operator is notified when the backplane is lost, and when it is back", (t) => {
  const bus: { events?: BackplaneEvents } = {};
  const { links, cluster } = run(t, "1", (events) => {
    bus.events = events;
    return { publish: () => {}, subscribe: () => {}, unsubscribe: () => {}, close: async () => {} };
  });
  bus.events?.onDown(new RivuletError("connection-failed", "Redis is unreachable."));
  bus.events?.onUp();
  assert.deepEqual([links, cluster.stats().isUp], [["connection-failed", undefined], true]);
});

for (const [version, fix] of [
  [CLUSTER_VERSION - 1, /Update the other process\.$/],
  [CLUSTER_VERSION + 1, /Update this process\.$/],
] as const)
  test(`processes of version ${version} are ignored, and the log says once which to update`, (t) => {
    const bus: { events?: BackplaneEvents } = {};
    const { links, cluster } = run(t, "1", (events) => {
      bus.events = events;
      return { publish: () => {}, subscribe: () => {}, unsubscribe: () => {}, close: async () => {} };
    });
    bus.events?.onMessage("t:all", '{"v":7,"of":"another program"}');
    for (const id of ["2", "3", "2"])
      bus.events?.onMessage("t:all", `{"v":${version},"home":"${id.repeat(16)}","type":"beat","epoch":1}`);
    assert.deepEqual([links.length, cluster.stats().processes], [1, 0]);
    assert.match(String(links[0]), fix);
  });
