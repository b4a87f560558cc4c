import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { SIGNAL_VERSION } from "#sdk/protocol/signaling/limits.ts";
import { MemoryHub, type SignalingServer, type SitePolicies } from "#signaling/index.ts";
import { contentNo, dialNo, identity } from "../../../support/signaling/identities.ts";
import { runningServer } from "../../../support/signaling/running-server.ts";
import { TestClient } from "../../../support/signaling/test-client.ts";
import { waitFor } from "../../../support/wait-for.ts";

const SITE = "https://www.example";
const content = contentNo(1);

async function pair(t: TestContext, policies: SitePolicies): Promise<[SignalingServer, SignalingServer]> {
  const hub = new MemoryHub();
  const start = async () => {
    const server = await runningServer(t, {}, {}, (events) => hub.connect(events));
    server.setPolicies(policies);
    return server;
  };
  return [await start(), await start()];
}

async function page(server: SignalingServer, n: number, origin = SITE): Promise<TestClient> {
  const client = await TestClient.connect(server.url, { origin });
  client.send({ type: "hello", version: SIGNAL_VERSION, ...identity(n), policy: true });
  await client.next("welcome");
  await client.announce(content);
  return client;
}

function offer(from: TestClient, to: number): void {
  from.send({
    type: "introduce",
    to: identity(to).peer,
    content,
    dial: dialNo(1),
    signal: { type: "offer" },
  });
}

test("viewers of two processes reach `minViewers` together, and are sent each other", async (t) => {
  const [a, b] = await pair(t, { [SITE]: { minViewers: 2 } });
  const first = await page(a, 1);
  const second = await page(b, 2);
  assert.deepEqual(
    (await first.next("peers")).peers.map(({ peer }) => peer),
    [identity(2).peer],
  );
  assert.equal((await second.next("peers")).members, 2);
  offer(second, 1);
  assert.equal((await first.next("introduce")).from, identity(2).peer);
});

test("a page that one process turns off is neither listed nor introduced by another", async (t) => {
  const [a, b] = await pair(t, {});
  const own = await page(a, 1);
  const foreign = await page(b, 2, "https://other.example");
  const listed = (count: number) =>
    waitFor(async () => (await foreign.announce(content)).peers.length === count);
  for (const client of [own, foreign]) assert.equal((await client.next("peers")).peers.length, 1);
  // The other process gets this offer before it learns of the change, or soon after.
  offer(foreign, 1);
  a.setPolicies({ [SITE]: { mode: "off" } });
  assert.equal((await own.next("policy")).policy.mode, "off");
  assert.equal((await foreign.next("error")).code, "unknown-peer");
  await listed(0);
  a.setPolicies({});
  assert.equal((await own.next("policy")).policy.mode, "on");
  await listed(1);
});
