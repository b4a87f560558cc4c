import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Environment } from "#sdk/client/environment.ts";
import type { RivuletOptions } from "#sdk/client/options.ts";
import type { SitePolicy } from "#sdk/protocol/signaling/policy.ts";
import type { SignalingOptions } from "#signaling/index.ts";
import { ChangingConditions } from "#test/support/client/changing-conditions.ts";
import { memoryStorage } from "#test/support/client/memory-storage.ts";
import { bytesIn, VIDEO, type Visitor } from "#test/support/client/site.ts";
import { openStreamSite, SEGMENT_BYTES } from "#test/support/client/stream-site.ts";
import { inVirtualTime } from "#test/support/client/virtual-site.ts";
import { casesOf } from "#test/support/full.ts";
import { signedToken, TOKEN_SECRET } from "#test/support/signaling/tokens.ts";
import { waitFor } from "#test/support/wait-for.ts";

const openFilmSite = inVirtualTime(openStreamSite);

const FILM = "/film/index.m3u8";
/** A request that waited for peers would outlast the test. */
const FILES = { manifest: "/rivulet.json", patienceMs: 600_000, minBytesPerSecond: 1 };

async function openPolicySite(t: TestContext, service: Partial<SignalingOptions> = {}) {
  const site = await openFilmSite(t, service);
  return {
    ...site,
    set: (policy: Partial<SitePolicy>) => site.server.setPolicies({ "*": policy }),
    async visit(options: Partial<RivuletOptions> = {}, environment: Partial<Environment> = {}) {
      const visitor = site.viewer({ ...FILES, ...options }, environment);
      await waitFor(() => visitor.rivulet.stats.tracker === "up");
      return visitor;
    },
  };
}

const load = async ({ rivulet }: Visitor) =>
  assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO);
const peersOf = ({ rivulet }: Visitor) => rivulet.stats.peers.length;

const RESTRICTIONS = [
  [{ mode: "off" }, "off", "site-policy"],
  [{ uploads: false }, "peers", "site-policy"],
  [{ minViewers: 3 }, "peers", "site-policy"],
  [{ mode: "dry-run" }, "dry-run", "dry-run"],
  [{ controlPercent: 100 }, "control", "control-group"],
  [{ sharePercent: 0 }, "off", "site-policy"],
] as const;

for (const [policy, group, because] of casesOf(RESTRICTIONS, 3))
  test(`under ${JSON.stringify(policy)} a response in flight ends from the origin, without a wait for peers`, async (t) => {
    const { visit, set, network, origin } = await openPolicySite(t);
    const ann = await visit();
    await load(ann);
    const bob = await visit();
    await waitFor(() => peersOf(bob) === 1);
    // The policy comes with the first chunk, and no chunk arrives.
    network.loses = (frame) => {
      if (frame.byteLength < 10_000) return false;
      set(policy);
      return true;
    };
    await load(bob);
    assert.equal(origin.log.copies("/video.bin"), 2);
    await waitFor(() => [ann, bob].every(({ rivulet }) => rivulet.sharing.because.length > 0));
    for (const visitor of [ann, bob]) {
      const { stats, sharing } = visitor.rivulet;
      assert.deepEqual(
        [stats.group, stats.tracker, sharing.uploads, sharing.because],
        [group, "up", false, [because]],
      );
      assert.deepEqual([stats.peers, visitor.of("problem")], [[], []]);
    }
  });

test("pages meet again as soon as the policy is lifted", async (t) => {
  const { visit, set } = await openPolicySite(t);
  const [ann, bob] = [await visit(), await visit()];
  await waitFor(() => peersOf(bob) === 1);
  set({ mode: "off" });
  await waitFor(() => [ann, bob].every(({ rivulet }) => rivulet.stats.group === "off"));
  set({});
  await waitFor(() => peersOf(bob) === 1);
  await load(ann);
  await load(bob);
  assert.equal(bob.rivulet.stats.peerBytes, VIDEO.byteLength);
});

test("the last policy holds while the server is unreachable, also on the next page", async (t) => {
  const { visit, viewer, set, server } = await openPolicySite(t);
  const storage = memoryStorage();
  set({ mode: "off" });
  const first = await visit({}, { storage });
  await server.close();
  await waitFor(() => first.rivulet.stats.tracker === "down");
  const [next, forgetful] = [viewer(FILES, { storage }), viewer({ ...FILES, store: "memory" }, { storage })];
  await Promise.all([next.rivulet.ready, forgetful.rivulet.ready]);
  assert.deepEqual(
    [first, next, forgetful].map(({ rivulet }) => rivulet.stats.group),
    ["off", "off", "peers"],
  );
});

test("lifting a policy gives back nothing that the page or its visitor withholds", async (t) => {
  const { visit, set } = await openPolicySite(t);
  set({ mode: "off" });
  const conditions = new ChangingConditions("none");
  const [refusing, taking] = [
    await visit({}, { conditions: () => conditions }),
    await visit({ upload: false }),
  ];
  conditions.become("no-peers");
  await load(taking);
  set({});
  await waitFor(() => taking.rivulet.stats.group === "peers");
  assert.deepEqual(taking.rivulet.sharing, { downloads: true, uploads: false, because: ["upload"] });
  const newcomer = await visit();
  await load(newcomer);
  assert.deepEqual(
    [newcomer.rivulet.stats.peerBytes, refusing.rivulet.stats.tracker, peersOf(refusing)],
    [0, "off", 0],
  );
  set({ mode: "dry-run" });
  conditions.become("none");
  await waitFor(() => refusing.rivulet.stats.group === "dry-run");
});

test("a dry run's viewers connect to nobody, and do not use the manifest service", async (t) => {
  const { viewer, set, film, copies, network } = await openPolicySite(t);
  set({ mode: "dry-run" });
  const segments = film("/film", 3);
  const viewers = [viewer(), viewer()];
  for (const one of viewers) {
    await waitFor(() => one.rivulet.stats.group === "dry-run");
    await one.play(FILM, segments);
  }
  assert.deepEqual([copies(segments), network.named(1)], [[2, 2, 2], undefined]);
  for (const one of viewers) assert.deepEqual([one.serviceRequests(), one.of("problem")], [[], []]);
});

for (const isGuarded of casesOf([false, true]))
  test(`viewers below minViewers seed for the one who reaches it${isGuarded ? ", behind a login" : ""}`, async (t) => {
    const service = isGuarded ? { tokenSecret: TOKEN_SECRET } : {};
    const { viewer, set, film, origin, network } = await openPolicySite(t, service);
    const login = isGuarded && {
      authHeaders: [],
      token: () => signedToken({ streams: [`${origin.url}/film/`] }),
    };
    set({ minViewers: 3 });
    const segments = film("/film", 4);
    for (const early of [viewer({ ...login }), viewer({ ...login })]) {
      await early.load(FILM, segments.slice(0, 1));
      await waitFor(() => early.rivulet.sharing.because.includes("site-policy"));
      await early.play(FILM, segments.slice(1));
    }
    assert.equal(network.named(1), undefined);
    const third = viewer({ ...login });
    await third.follow(FILM, segments);
    assert.ok(third.rivulet.stats.peerBytes >= 2 * SEGMENT_BYTES);
  });
