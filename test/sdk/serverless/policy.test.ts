import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { parseContentId } from "#sdk/base/ids.ts";
import { seededRandom } from "#sdk/base/random.ts";
import { PagePolicy } from "#sdk/plugins/policy/page-policy.ts";
import { policyHooks } from "#sdk/plugins/policy/plugin.ts";
import { OPEN_POLICY, type SitePolicy } from "#sdk/protocol/signaling/policy.ts";
import { discoveryStage } from "#test/support/client/discovery-stage.ts";
import { MemorySuperPeer } from "#test/support/client/memory-super-peer.ts";
import { waitFor } from "#test/support/wait-for.ts";

const [LARGE, SMALL] = [parseContentId("a1".repeat(32)), parseContentId("b2".repeat(32))];

/** A page with a super peer, and with a signaling server for which the test speaks. */
function stage(t: TestContext) {
  const world = new MemorySuperPeer();
  t.after(() => world.close());
  const policy = new PagePolicy(seededRandom(1));
  let page!: ReturnType<MemorySuperPeer["join"]>;
  const { tracker, server } = discoveryStage((discovery) => ({
    ...policyHooks(policy, discovery, () => 0),
    openSources(_, server) {
      page = world.join({ policy, server });
      return page.tracker;
    },
  }));
  for (const swarm of [LARGE, SMALL]) tracker.announce(swarm, { want: 8, complete: false, free: 1 });
  const set = (site: Partial<SitePolicy>) => server.onPolicy?.({ ...OPEN_POLICY, ...site });
  return { ...page, world, server, set, isOnOverlay: () => page.tracker.overlay !== undefined };
}

test("a page joins the overlay only after a welcome that allows it, and leaves it with the policy", async (t) => {
  const { tracker, server, set, isOnOverlay } = stage(t);
  assert.equal(isOnOverlay(), false);
  set({ mode: "dry-run" });
  server.onUp();
  assert.equal(isOnOverlay(), false);
  for (const site of [{ mode: "off" }, { controlPercent: 100 }, { minViewers: 2 }] as const) {
    set({});
    await tracker.settled;
    assert.equal(tracker.overlay?.node?.isConnected, true);
    set(site);
    assert.equal(isOnOverlay(), false);
  }
  server.onDown();
  assert.equal(isOnOverlay(), false);
});

test("without a policy, a server that fails or stays silent does not keep a page from the overlay", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const [failed, silent, closed] = [stage(t), stage(t), stage(t)];
  const joined = () => [failed, silent, closed].map(({ isOnOverlay }) => isOnOverlay());
  failed.server.onDown();
  closed.tracker.close();
  t.mock.timers.tick(1999);
  assert.deepEqual(joined(), [true, false, false]);
  t.mock.timers.tick(1);
  assert.deepEqual(joined(), [true, true, false]);
});

test("a swarm below minViewers is neither announced nor looked up on the overlay", async (t) => {
  const { tracker, server, set } = stage(t);
  set({ minViewers: 3 });
  server.onUp();
  server.onPeers(LARGE, [], 60_000, 3);
  const overlay = tracker.overlay ?? assert.fail();
  const [announce, leave] = [t.mock.method(overlay, "announce"), t.mock.method(overlay, "leave")];
  const swarms = ({ mock }: typeof announce | typeof leave) =>
    mock.calls.map(({ arguments: [swarm] }) => swarm);
  server.onPeers(SMALL, [], 60_000, 2);
  for (const swarm of [LARGE, SMALL]) tracker.announce(swarm, { want: 8, complete: false, free: 1 });
  assert.deepEqual(swarms(announce), [LARGE]);
  for (const members of [3, 2]) server.onPeers(SMALL, [], 60_000, members);
  assert.deepEqual([swarms(announce), swarms(leave)], [[LARGE, SMALL], [SMALL]]);
  await waitFor(() => overlay.node?.isConnected);
});

test("the server's count of members is passed on beside the overlay", (t) => {
  const { log, server, set } = stage(t);
  const onPeers = t.mock.method(log, "onPeers");
  set({});
  server.onUp();
  server.onPeers(LARGE, [], 60_000, 7);
  assert.deepEqual(onPeers.mock.calls[0]?.arguments, [LARGE, [], 60_000, 7]);
});
