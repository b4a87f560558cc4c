import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import type { Environment } from "#sdk/client/environment.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { type FallbackReason, OPEN_POLICY, rankReasons, type SitePolicy } from "#sdk/protocol/index.ts";
import type { TestRivulet } from "#test/support/client/test-rivulet.ts";
import { ChangingConditions } from "../../../support/client/changing-conditions.ts";
import type { MemoryNetwork } from "../../../support/client/memory-network.ts";
import { bytesOf, deferred } from "../../../support/client/sample.ts";
import { bytesIn, FILES, peersHave, type Site, VIDEO } from "../../../support/client/site.ts";
import { openStreamSite, SEGMENT_BYTES } from "../../../support/client/stream-site.ts";
import { inVirtualTime, openVirtualSite } from "../../../support/client/virtual-site.ts";
import { waitFor } from "../../../support/wait-for.ts";

const openFilmSite = inVirtualTime(openStreamSite);

const PATIENT = { patienceMs: 60_000, minBytesPerSecond: 1 };

/** Waits until the origin's bytes are counted, and checks their reasons. */
async function assertReasons(rivulet: TestRivulet, expected: Partial<Record<FallbackReason, number>>) {
  const sum = Object.values(expected).reduce((sum, bytes) => sum + bytes);
  await waitFor(() => rivulet.stats.originBytes >= sum);
  const { originBytes, originReasons } = rivulet.stats;
  assert.deepEqual(Object.fromEntries(rankReasons(originReasons)), expected);
  assert.equal(originBytes, sum);
}

async function load(rivulet: TestRivulet, path = "/video.bin"): Promise<void> {
  await bytesIn(await rivulet.fetch(path));
}

/** A visitor who has the whole video. */
async function seeder({ visit }: Site): Promise<TestRivulet> {
  const { rivulet } = visit();
  await load(rivulet);
  return rivulet;
}

/** The network's tracker as a server with a policy, which also tells the size of each swarm. */
function withPolicy(network: MemoryNetwork, policy: Partial<SitePolicy>) {
  const answered = deferred<void>();
  const tracker: Environment["tracker"] = ({ peer, events }) => {
    events.onPolicy?.({ ...OPEN_POLICY, ...policy });
    const onPeers: typeof events.onPeers = (content, candidates, intervalMs) => {
      events.onPeers(content, candidates, intervalMs, candidates.length + 1);
      answered.resolve();
    };
    return network.tracker({ peer, events: { ...events, onPeers } });
  };
  return { environment: { tracker }, answered: answered.promise };
}

test("alone: a lone visitor's bytes, also those that the browser loaded before the server had responded", async (t) => {
  const { visit, network } = await openVirtualSite(t);
  const welcome = deferred<void>();
  network.handshake = { reached: welcome.promise, welcomed: welcome.promise };
  const { rivulet } = visit();
  await rivulet.ready;
  rivulet.client.used("/video.bin", 0, 1000, "origin");
  assert.equal(rivulet.stats.originBytes, 0, "They wait for their reason.");
  welcome.resolve();
  await load(rivulet);
  await assertReasons(rivulet, { alone: 1000 + VIDEO.length });
});

test("alone: a lone viewer's segments, for which the manifest service is not asked", async (t) => {
  const { film, viewer } = await openFilmSite(t, {});
  const lone = viewer();
  await lone.load("/alps/index.m3u8", film("/alps", 2));
  await assertReasons(lone.rivulet, { alone: 2 * SEGMENT_BYTES });
});

test("alone: after the last peer has left", async (t) => {
  const { visit } = await openVirtualSite(t);
  const other = visit().rivulet;
  await other.ready;
  const { rivulet, first } = visit();
  await first("peer-connected");
  await other.destroy();
  await first("peer-disconnected");
  await load(rivulet);
  await assertReasons(rivulet, { alone: VIDEO.length });
});

test("no-signaling: the server is down", async (t) => {
  const { visit, network } = await openVirtualSite(t);
  const { rivulet } = visit();
  await rivulet.ready;
  await waitFor(() => rivulet.stats.tracker === "up");
  network.vanish();
  await load(rivulet);
  await assertReasons(rivulet, { "no-signaling": VIDEO.length });
});

test("no-signaling: the server never responds", async (t) => {
  const { visit, network } = await openVirtualSite(t);
  network.trackerAnswers = false;
  const { rivulet } = visit();
  await rivulet.ready;
  rivulet.client.used("/video.bin", 0, 1000, "origin");
  await sleep(3 * second);
  await assertReasons(rivulet, { "no-signaling": 1000 });
});

test("the last beacon of a page includes the bytes that were waiting for their reason", async (t) => {
  const { visit, network } = await openVirtualSite(t);
  network.trackerAnswers = false;
  const { rivulet } = visit();
  await rivulet.ready;
  rivulet.client.used("/video.bin", 0, 1000, "origin");
  assert.equal(rivulet.stats.originBytes, 0);
  Object.assign(globalThis, { event: new Event("pagehide") });
  const { originBytes } = rivulet.stats;
  Reflect.deleteProperty(globalThis, "event");
  assert.equal(originBytes, 1000);
});

test("no-route: dials do not open, also for the bytes that arrived while they might have", async (t) => {
  const site = await openVirtualSite(t);
  await seeder(site);
  const dialled = deferred<void>();
  const transport: Environment["transport"] = () => ({
    connect: ({ peer }) => {
      dialled.resolve();
      return { peer, bufferedBytes: 0, send: () => false, signal: () => undefined, close: () => undefined };
    },
  });
  const { rivulet } = site.visit({ environment: { transport } });
  await dialled.promise;
  await bytesIn(await rivulet.fetch("/video.bin", { playback: { dueInMs: 0 } }));
  await sleep(3 * second);
  await assertReasons(rivulet, { "no-route": VIDEO.length });
});

test("not-on-peers: the connected peer has nothing, whether the engine or the Service Worker asks", async (t) => {
  const { visit } = await openVirtualSite(t, { "other.bin": bytesOf(VIDEO.length, 7) });
  await visit().rivulet.ready;
  const { rivulet, first } = visit();
  await first("peer-connected");
  await load(rivulet);
  assert.equal(await rivulet.client.availability("/other.bin", 0, 1000), "none");
  rivulet.client.used("/other.bin", 0, 1000, "origin");
  await assertReasons(rivulet, { "not-on-peers": VIDEO.length + 1000 });
});

test("too-early: the browser and a player loaded bytes before a peer that has them was connected", async (t) => {
  const site = await openVirtualSite(t);
  await seeder(site);
  const welcome = deferred<void>();
  site.network.handshake = { reached: welcome.promise, welcomed: welcome.promise };
  const { rivulet } = site.visit();
  await rivulet.ready;
  rivulet.client.used("/video.bin", 0, 1000, "origin");
  const keeping = rivulet.keep("/video.bin", VIDEO.slice(0, 500), { offset: 0 });
  welcome.resolve();
  await keeping;
  assert.equal(rivulet.stats.originBytes, 1500, "`keep` resolves when it has counted.");
  await assertReasons(rivulet, { "too-early": 1500 });
});

test("too-slow: a peer has the file, and sends nothing", async (t) => {
  const site = await openVirtualSite(t);
  await seeder(site);
  const { rivulet, first } = site.visit();
  await first("peer-connected");
  await peersHave(rivulet, "/video.bin", 0, VIDEO.length);
  site.network.loses = () => true;
  await bytesIn(await rivulet.fetch("/video.bin", { playback: { dueInMs: 0 } }));
  await assertReasons(rivulet, { "too-slow": VIDEO.length });
});

test("too-small: a small file, also for a lone visitor, whoever loaded it", async (t) => {
  const { visit } = await openVirtualSite(t);
  const { rivulet } = visit();
  await load(rivulet, "/data.json");
  rivulet.client.used("/data.json", 0, 5, "origin");
  await assertReasons(rivulet, { "too-small": FILES["data.json"].length + 5 });
});

test("not-listed: segments without any manifest, and those that a player could not pass on", async (t) => {
  const { film, viewer } = await openFilmSite(t);
  const lone = viewer();
  await lone.load("/alps/index.m3u8", film("/alps", 2));
  lone.rivulet.bypassed(1000);
  await assertReasons(lone.rivulet, { "not-listed": 2 * SEGMENT_BYTES + 1000 });
});

test("not-listed: a file that has changed at the origin", async (t) => {
  const { visit, origin } = await openVirtualSite(t);
  origin.files.set("/video.bin", bytesOf(VIDEO.length, 99));
  const { rivulet, first } = visit();
  await load(rivulet);
  await first("problem");
  rivulet.client.used("/video.bin", 0, 1000, "origin");
  await assertReasons(rivulet, { "not-listed": 1000 });
});

test("visitor-policy: the visitor's conditions rule out peers", async (t) => {
  const site = await openVirtualSite(t);
  await seeder(site);
  const { rivulet } = site.visit({ environment: { conditions: () => new ChangingConditions("no-peers") } });
  await load(rivulet);
  await assertReasons(rivulet, { "visitor-policy": VIDEO.length });
});

for (const [reason, policy] of [
  ["site-policy", { mode: "off" }],
  ["site-policy", { minViewers: 3 }],
  ["control-group", { controlPercent: 100 }],
  ["dry-run", { mode: "dry-run" }],
] as const)
  test(`${reason}: another visitor has the file, under the policy ${JSON.stringify(policy)}`, async (t) => {
    const site = await openVirtualSite(t);
    await seeder(site);
    const { rivulet } = site.visit({ options: PATIENT, ...withPolicy(site.network, policy) });
    await load(rivulet);
    await assertReasons(rivulet, { [reason]: VIDEO.length });
  });

test("a dry run counts only what peers could have saved: not a lone visitor's bytes, nor small files", async (t) => {
  const site = await openVirtualSite(t);
  const visit = async () => {
    const { environment, answered } = withPolicy(site.network, { mode: "dry-run" });
    const { rivulet } = site.visit({ environment });
    await answered;
    await load(rivulet);
    await load(rivulet, "/data.json");
    return rivulet;
  };
  const small = { "too-small": FILES["data.json"].length };
  await assertReasons(await visit(), { alone: VIDEO.length, ...small });
  await assertReasons(await visit(), { "dry-run": VIDEO.length, ...small });
});
