import assert from "node:assert/strict";
import { test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import { type ContentId, parseContentId, parseDialId, parsePeerId } from "#sdk/base/ids.ts";
import { seededRandom } from "#sdk/base/random.ts";
import type { Announcement } from "#sdk/engine/io.ts";
import type { TrackerEvents } from "#sdk/engine/ports.ts";
import { PagePolicy } from "#sdk/plugins/policy/page-policy.ts";
import { policyHooks } from "#sdk/plugins/policy/plugin.ts";
import { OPEN_POLICY, type SitePolicy } from "#sdk/protocol/signaling/policy.ts";
import { discoveryStage } from "#test/support/client/discovery-stage.ts";

const [TITLE, TRACK] = [parseContentId("a1".repeat(32)), parseContentId("b2".repeat(32))];
const OTHER = parsePeerId("01".repeat(16));
const dial = parseDialId("d1".repeat(8));
const ANNOUNCE = { want: 8, complete: true, free: 4 };

/** A page in two swarms, whose server names one peer in each response whatever the policy says. */
function stage(welcome: Partial<SitePolicy> = {}) {
  const policy = new PagePolicy(seededRandom(1));
  const joined = new Map<ContentId, Announcement>();
  const [sent, received]: [object[], object[]] = [[], []];
  const clock = { now: 0 };
  let response = { named: 0, intervalMs: 0 };
  const { tracker, server } = discoveryStage(
    (discovery) => policyHooks(policy, discovery, () => clock.now),
    {
      announce: (swarm: ContentId, announcement: Announcement) => void joined.set(swarm, announcement),
      leave: (swarm: ContentId) => void joined.delete(swarm),
      introduce: ({ signal }: { signal: object }) => void sent.push(signal),
    },
    {
      onIntroduction: ({ signal }) => received.push(signal),
      onPeers: (_, candidates, intervalMs) => {
        response = { named: candidates.length, intervalMs };
      },
    },
  );
  const set = (site: Partial<SitePolicy>) => server.onPolicy?.({ ...OPEN_POLICY, ...site });
  for (const swarm of [TITLE, TRACK]) tracker.announce(swarm, ANNOUNCE);
  set(welcome);
  server.onUp();
  return {
    ...{ policy, tracker, server, joined, sent, received, clock, set },
    respond(swarm: ContentId, members: number) {
      server.onPeers(swarm, [{ peer: OTHER, complete: true }], 120_000, members);
      return response;
    },
    offer: (content = TITLE) =>
      server.onIntroduction({ from: OTHER, content, dial, signal: { type: "offer" } }),
  };
}

test("a page that is off, outside the share or a control visit is in no swarm, until that is lifted", () => {
  for (const site of [{ mode: "off" }, { sharePercent: 0 }, { controlPercent: 100 }] as const) {
    const { tracker, joined, sent, received, offer, set } = stage(site);
    tracker.announce(TITLE, { ...ANNOUNCE, want: 3 });
    tracker.leave(TRACK);
    tracker.introduce({ to: OTHER, content: TITLE, dial, signal: { type: "offer" } });
    offer();
    assert.deepEqual([joined.size, sent, received], [0, [], []]);
    set({});
    assert.deepEqual([...joined], [[TITLE, { ...ANNOUNCE, want: 3 }]]);
  }
});

test("a dry run announces, is told of nobody, refuses offers, and is the reason only with other viewers", () => {
  const { policy, joined, sent, received, respond, offer } = stage({ mode: "dry-run" });
  assert.deepEqual(joined.get(TITLE), { want: 0, complete: false, free: 0 });
  respond(TITLE, 1);
  assert.equal(policy.reason, undefined);
  assert.equal(respond(TRACK, 2).named, 0);
  assert.equal(policy.reason, "dry-run");
  offer();
  assert.deepEqual([sent, received], [[{ type: "refuse" }], []]);
});

test("the viewers of a watched title are no peers for the page's own", () => {
  const { policy, tracker, respond } = stage();
  for (const isWatched of [true, false]) {
    tracker.announce(TRACK, { ...ANNOUNCE, ...(isWatched && { watched: true }) });
    respond(TRACK, 5);
    assert.equal(policy.audience.hasOthers, !isWatched);
  }
});

test("a dry run below minViewers promises no saving", () => {
  const { policy, respond } = stage({ mode: "dry-run", minViewers: 3 });
  for (const swarm of [TITLE, TRACK]) respond(swarm, 2);
  assert.equal(policy.reason, "site-policy");
  respond(TITLE, 3);
  assert.equal(policy.reason, "dry-run");
});

test("without uploads a page dials seeders, is listed to nobody, and refuses offers", () => {
  const { joined, sent, received, respond, offer } = stage({ uploads: false });
  assert.deepEqual(joined.get(TITLE), { want: 8, complete: false, free: 0 });
  assert.equal(respond(TITLE, 2).named, 1);
  offer();
  assert.deepEqual([sent, received], [[{ type: "refuse" }], []]);
});

test("minViewers holds for each swarm, and the largest decides whether connections stay", () => {
  const { policy, tracker, sent, received, respond, offer } = stage({ minViewers: 3 });
  assert.deepEqual([respond(TITLE, 1).named, respond(TRACK, 1).named], [0, 0]);
  assert.deepEqual([policy.connects, policy.seeds, policy.reason], [false, true, undefined]);
  assert.equal(respond(TITLE, 2).named, 0);
  assert.equal(policy.reason, "site-policy");
  assert.deepEqual([respond(TITLE, 3).named, respond(TRACK, 2).named], [1, 0]);
  assert.deepEqual([policy.connects, policy.reason], [true, undefined]);
  for (const swarm of [TITLE, TRACK]) offer(swarm);
  assert.deepEqual([received, sent], [[{ type: "offer" }], [{ type: "refuse" }]]);
  tracker.leave(TITLE);
  assert.equal(policy.connects, false);
});

test("a new minViewers closes nothing on counts that are out of date", () => {
  const { policy, respond, set } = stage();
  for (const swarm of [TITLE, TRACK]) respond(swarm, 1);
  policy.onChange(() => assert.ok(policy.connects));
  set({ minViewers: 10 });
  respond(TRACK, 2);
  assert.equal(policy.admits(), false);
  respond(TITLE, 50);
  assert.equal(policy.admits(), true);
});

test("a response that never comes does not keep a small audience connected", () => {
  const refuse = (server: TrackerEvents) => server.onRefused(new RivuletError("signaling-refused", "No."));
  for (const end of [refuse, (server: TrackerEvents) => server.onDown()]) {
    const { policy, server, respond } = stage({ minViewers: 10 });
    respond(TRACK, 2);
    end(server);
    assert.equal(policy.connects, false);
  }
});

test("after a change of policy a page announces once more soon, for those that were told later", () => {
  const { respond, set, clock } = stage({ mode: "dry-run" });
  assert.equal(respond(TITLE, 1).intervalMs, 120_000);
  set({});
  clock.now = 2000;
  assert.equal(respond(TITLE, 1).intervalMs, 10_000);
  clock.now = 12_000;
  set({});
  assert.equal(respond(TITLE, 1).intervalMs, 120_000);
});

test("a page keeps its peers while a restarted server's swarms fill again, and no longer", () => {
  const { policy, server, clock, respond } = stage({ minViewers: 3 });
  for (const swarm of [TITLE, TRACK]) respond(swarm, 500);
  server.onDown();
  server.onUp();
  for (const swarm of [TITLE, TRACK]) assert.equal(respond(swarm, 1).intervalMs, 15_000);
  assert.equal(policy.connects, true);
  clock.now += 15_000;
  for (const swarm of [TITLE, TRACK]) respond(swarm, 1);
  assert.equal(policy.connects, false);
});
