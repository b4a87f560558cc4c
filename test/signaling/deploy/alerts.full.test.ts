import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { SignalingOptions, SignalingServer } from "#signaling/index.ts";
import { Counts, type ServerStats } from "#signaling/monitoring/counts.ts";
import { Metrics } from "#signaling/monitoring/metrics.ts";
import { plant } from "../../support/cli/run-cli.ts";
import { figures } from "../../support/signaling/figures.ts";
import { contentNo, dialNo, identity } from "../../support/signaling/identities.ts";
import { complaints } from "../../support/signaling/prometheus.ts";
import { httpUrl, runningServer } from "../../support/signaling/running-server.ts";
import { TestClient } from "../../support/signaling/test-client.ts";

const MINUTES = 40;
/** In a swarm of 150, each minute five come and five go. */
const OFFERS = 20;
/** All minutes pass at once. */
const UNHURRIED = {
  messageRate: 1_000_000,
  messageBurst: 1_000_000,
  addressMessageRate: 1_000_000,
  addressMessageBurst: 1_000_000,
};
const content = contentNo(1);

/** The event loop's lag depends on the machine's load. */
function withoutLag(metrics: string): string {
  return metrics.replace(/^nodejs_eventloop_lag.*\n/gm, "");
}

/** What a server answers to Prometheus while each minute `pass` happens to it. */
async function watched(server: SignalingServer, pass: () => Promise<void>): Promise<string[]> {
  const minutes: string[] = [];
  for (let minute = 0; minute < MINUTES; minute++) {
    await pass();
    minutes.push(withoutLag(await (await fetch(httpUrl(server, "/metrics"))).text()));
  }
  return minutes;
}

async function pair(t: TestContext, options: Partial<SignalingOptions> = {}) {
  const server = await runningServer(t, { ...UNHURRIED, ...options });
  const [ann, bob] = [identity(1), identity(2)];
  const [dialler, answerer] = [
    await TestClient.greet(server.url, ann),
    await TestClient.greet(server.url, bob),
  ];
  for (const client of [dialler, answerer]) await client.announce(content);
  const signal = (client: TestClient, to: typeof ann, dial: number, type: string) =>
    client.send({ type: "introduce", to: to.peer, content, dial: dialNo(dial), signal: { type } });
  return { server, dialler, answerer, ann, bob, signal };
}

test("a swarm in which peers answer each other, or say that they are full, alarms nobody", async (t) => {
  const { server, dialler, answerer, ann, bob, signal } = await pair(t);
  const minutes = await watched(server, async () => {
    for (let dial = 0; dial < OFFERS; dial++) {
      signal(dialler, bob, dial, "offer");
      await answerer.next("introduce");
      signal(answerer, ann, dial, dial % 2 === 0 ? "answer" : "refuse");
      await dialler.next("introduce");
    }
  });
  assert.equal(complaints(minutes, []), "");
});

test("a quiet site on which somebody has just left alarms nobody", async (t) => {
  const { server, dialler, bob, signal } = await pair(t);
  const minutes = await watched(server, async () => {
    signal(dialler, bob, 1, "offer");
    signal(dialler, identity(3), 2, "offer");
    await dialler.next("error");
  });
  assert.equal(complaints(minutes, []), "");
});

test("pages that react to no offer are noticed", async (t) => {
  const { server, dialler, answerer, bob, signal } = await pair(t);
  const minutes = await watched(server, async () => {
    for (let dial = 0; dial < OFFERS; dial++) {
      signal(dialler, bob, dial, "offer");
      await answerer.next("introduce");
    }
  });
  assert.equal(complaints(minutes, ["RivuletSignalAnswersMissing"]), "");
});

test("clients that ask for what is refused are noticed", async (t) => {
  const { server, dialler, signal } = await pair(t);
  const minutes = await watched(server, async () => {
    for (let dial = 0; dial < 100; dial++) {
      signal(dialler, identity(3), dial, "offer");
      await dialler.next("error");
    }
  });
  assert.equal(complaints(minutes, ["RivuletSignalRefusesMuch"]), "");
});

test("a server is noticed that is nearly full, and one that does not respond", async (t) => {
  const { server } = await pair(t, { maxConnections: 2 });
  const minutes = await watched(server, async () => {});
  assert.equal(complaints(minutes, ["RivuletSignalNearlyFull"]), "");
  const gone = minutes.map((text, minute) => (minute < MINUTES - 5 ? text : undefined));
  assert.equal(complaints(gone, ["RivuletSignalDown"]), "");
});

/** The same for what no client can bring about: `pass` changes the counts each minute. */
async function counted(pass: (counts: Counts) => void, known: Partial<ServerStats> = {}): Promise<string[]> {
  const counts = new Counts();
  const metrics = new Metrics(() => figures({ counts, ...known }));
  const minutes: string[] = [];
  for (let minute = 0; minute < MINUTES; minute++) {
    pass(counts);
    minutes.push(withoutLag(await metrics.text()));
  }
  return minutes;
}

test("a fault inside is noticed, clients that do not read, and a lost Redis", async () => {
  let minute = 0;
  const once = await counted((counts) => ++minute === MINUTES - 5 && counts.refusals.add("internal"));
  assert.equal(complaints(once, ["RivuletSignalFailsInside"]), "");
  const cut = await counted((counts) => {
    for (let client = 0; client < 100; client++) counts.cuts.add("slow-reader");
  });
  assert.equal(complaints(cut, ["RivuletSignalCutsReaders"]), "");
  const cluster = { processes: 0, isUp: false, received: 0, published: 0 };
  assert.equal(complaints(await counted(() => {}, { cluster }), ["RivuletSignalBackplaneDown"]), "");
});

test("pages that lack STUN are noticed; those behind a symmetric NAT, or a few among many, alarm nobody", async () => {
  const visits = (cause: "no-stun" | "symmetric-nat", others: number) =>
    counted((counts) => {
      for (let page = 0; page < 2; page++) counts.unreachable.add(cause);
      for (let page = 0; page < 2 + others; page++) counts.ends.add("client");
    });
  assert.equal(complaints(await visits("no-stun", 2), ["RivuletSignalStunMissing"]), "");
  assert.equal(complaints(await visits("symmetric-nat", 2), []), "");
  assert.equal(complaints(await visits("no-stun", 100), []), "");
});

test("a processor at its end is noticed", async () => {
  const metrics = new Metrics(() => figures());
  const minutes: string[] = [];
  for (let minute = 0; minute < 8; minute++) {
    // The first turn of the event loop after an answer to Prometheus is not measured.
    for (const _ of ["first", "measured"]) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    minutes.push(await metrics.text());
  }
  assert.equal(complaints(minutes, ["RivuletSignalLags"]), "");
});

test("a policy file that cannot be used is noticed", async (t) => {
  const policyFile = join(plant(t, { "policy.json": "{}" }), "policy.json");
  const server = await runningServer(t, { policyFile });
  const minutes = async () => Array<string>(4).fill(await (await fetch(httpUrl(server, "/metrics"))).text());
  assert.equal(complaints(await minutes(), []), "");
  rmSync(policyFile);
  await server.reloadPolicy();
  assert.equal(complaints(await minutes(), ["RivuletSignalPolicyInvalid"]), "");
});

test("a site group file that cannot be used is noticed", async (t) => {
  const siteGroupsFile = join(plant(t, { "groups.json": "{}" }), "groups.json");
  const server = await runningServer(t, { siteGroupsFile });
  assert.equal(complaints(await watched(server, async () => {}), []), "");
  rmSync(siteGroupsFile);
  await server.reloadSiteGroups();
  assert.equal(complaints(await watched(server, async () => {}), ["RivuletSignalSiteGroupsInvalid"]), "");
});

test("a credentials file that cannot be used is noticed", () => {
  assert.equal(complaints(growing({ credentials_file_valid: 0 }), ["RivuletSignalCredentialsInvalid"]), "");
});

/** Scrapes in which these counters grow by so much a minute. */
function growing(rates: Record<string, number>): string[] {
  return Array.from({ length: MINUTES }, (_, minute) =>
    Object.entries(rates)
      .map(([name, rate]) => `rivulet_${name} ${rate * minute}\n`)
      .join(""),
  );
}

test("a manifest service is noticed that fails, cannot store, or costs more than it saves", () => {
  const healthy = {
    manifest_requests_total: 0,
    manifest_segment_requests_total: 1000,
    manifest_failures_total: 50,
    manifest_store_errors_total: 0,
    manifest_origin_bytes_total: 1e8,
    manifest_saved_bytes_total: 5e8,
  };
  const fires = (changes: Record<string, number>, ...alerts: string[]) =>
    assert.equal(complaints(growing({ ...healthy, ...changes }), alerts), "");
  fires({});
  fires({ manifest_failures_total: 300 }, "RivuletManifestRequestsFail");
  fires({ manifest_failures_total: 2, manifest_segment_requests_total: 2 });
  fires({ manifest_store_errors_total: 1 }, "RivuletManifestStoreFails");
  fires({ manifest_saved_bytes_total: 0 }, "RivuletManifestCostsMore");
  fires({ manifest_saved_bytes_total: 0, 'audience_delivered_bytes_total{source="peers"}': 5e8 });
});
