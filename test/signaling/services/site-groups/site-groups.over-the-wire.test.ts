import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { SIGNAL_VERSION } from "#sdk/protocol/signaling/limits.ts";
import { MemoryHub, type SignalingServer } from "#signaling/index.ts";
import { plant } from "../../../support/cli/run-cli.ts";
import { fullTest } from "../../../support/full.ts";
import { complains } from "../../../support/signaling/bad-option.ts";
import { idsOf } from "../../../support/signaling/group-stage.ts";
import { contentNo, dialNo, identity } from "../../../support/signaling/identities.ts";
import { httpUrl, keptLog, runningServer } from "../../../support/signaling/running-server.ts";
import { refusedUpgrade, TestClient } from "../../../support/signaling/test-client.ts";
import { signedToken, TOKEN_SECRET } from "../../../support/signaling/tokens.ts";
import { waitFor } from "../../../support/wait-for.ts";

const content = contentNo(1);
const [OFFICE, HOME] = ["203.0.113.1", "198.51.100.1"];
const PROXIED = { trustProxy: ["loopback"] };
const from = (address: string) => ({ headers: { "x-forwarded-for": address } });

async function page(url: string, n: number, address: string): Promise<TestClient> {
  const client = await TestClient.connect(url, from(address));
  client.send({ type: "hello", version: SIGNAL_VERSION, ...identity(n), policy: true });
  await client.next("welcome");
  return client;
}

function offer(client: TestClient, to: number): void {
  client.send({
    type: "introduce",
    to: identity(to).peer,
    content,
    dial: dialNo(1),
    signal: { type: "offer" },
  });
}

const tableFile = (t: TestContext, table: object) =>
  join(plant(t, { "groups.json": JSON.stringify(table) }), "groups.json");

test("viewers of one address in two processes form one group", async (t) => {
  const hub = new MemoryHub();
  const start = () =>
    runningServer(t, { ...PROXIED, minAddressGroup: 2 }, {}, (events) => hub.connect(events));
  const [a, b] = [await start(), await start()];
  const [outsider, ann, bob] = [
    await page(a.url, 1, HOME),
    await page(a.url, 2, OFFICE),
    await page(b.url, 3, OFFICE),
  ];
  for (const client of [outsider, ann, bob]) await client.announce(content);
  for (const [client, other] of [
    [ann, 3],
    [bob, 2],
  ] as const) {
    // Its own process may group it before the other one's member is grouped.
    const first = await client.next("peers");
    const { siteGroup, peers } = first.peers.length > 0 ? first : await client.next("peers");
    assert.deepEqual([siteGroup, idsOf(peers)], ["@", [identity(other).peer]]);
  }
  await waitFor(async () => (await outsider.announce(content)).members === 1);
  offer(outsider, 3);
  assert.equal((await outsider.next("error")).code, "unknown-peer");
  offer(ann, 3);
  assert.equal((await bob.next("introduce")).from, identity(2).peer);
});

test("strangers behind a CDN that is not trusted are not grouped, but an office behind its own proxy is", async (t) => {
  const { url } = await runningServer(t, { ...PROXIED, minAddressGroup: 2 });
  const groupOfTwo = async (n: number, network: string, proxy: string) => {
    await (await page(url, n, `${network}.1, ${proxy}`)).announce(content);
    return (await (await page(url, n + 1, `${network}.2, ${proxy}`)).announce(content)).siteGroup;
  };
  assert.equal(await groupOfTwo(1, "198.51.100", "192.0.2.1"), undefined);
  assert.equal(await groupOfTwo(3, "10.0.0", OFFICE), "@");
});

test("a token's claim names the group, and a malformed one is refused", async (t) => {
  const { url } = await runningServer(t, { tokenSecret: TOKEN_SECRET });
  const urlFor = async (name: string) => `${url}/?token=${await signedToken({ rivulet_site_group: name })}`;
  const client = await page(await urlFor("berlin"), 1, HOME);
  assert.equal((await client.announce(content)).siteGroup, "berlin");
  const { code, message } = await (await TestClient.connect(await urlFor(`@${OFFICE}`))).next("error");
  assert.deepEqual([code, /rivulet_site_group/.test(message)], ["token-invalid", true]);
});

test("a bad file stops the start; later the last good table stays, and the metrics say so", async (t) => {
  const siteGroupsFile = tableFile(t, { hq: { networks: ["x"] } });
  await assert.rejects(runningServer(t, { siteGroupsFile }), complains(/networks of hq in line 1/));
  writeFileSync(siteGroupsFile, JSON.stringify({ hq: { networks: [OFFICE] }, empty: {} }));
  const { logger, lines } = keptLog();
  const server = await runningServer(
    t,
    { ...PROXIED, siteGroupsFile, stunUrls: ["stun:stun.example"] },
    { logger },
  );
  writeFileSync(siteGroupsFile, "{");
  assert.equal(await server.reloadSiteGroups(), false);
  assert.match(`${lines}`, /site group table file cannot be used/);
  assert.equal((await (await page(server.url, 1, OFFICE)).announce(content)).siteGroup, "hq");
  const metrics = await (await fetch(httpUrl(server, "/metrics"))).text();
  assert.deepEqual(metrics.match(/^rivulet_site_group.*/gm), [
    "rivulet_site_groups_file_valid 0",
    'rivulet_site_group_peers{group="hq"} 1',
    'rivulet_site_group_peers{group="empty"} 0',
  ]);
});

/** What a page sends for 8 connections that it dials and 8 that it accepts: an SDP and four ICE candidates for each. */
const SIGNALS = 80;

/** Joins viewers over two minutes of the server's clock. Any error fails the test, as it is not the expected message. */
async function arrive(server: SignalingServer, clock: { now: number }, viewers: number): Promise<void> {
  let last: TestClient | undefined;
  for (let n = 1; n <= viewers; n++) {
    clock.now += 120_000 / viewers;
    const client = await page(server.url, n, OFFICE);
    for (let swarm = 1; swarm <= 4; swarm++) await client.announce(contentNo(swarm), 16);
    for (let signal = 0; last && signal < SIGNALS; signal++) offer(client, n - 1);
    for (let signal = 0; last && signal < SIGNALS; signal++) await last.next("introduce");
    last = client;
  }
}

fullTest("150 viewers connect from one address in the same moment, with default options", async (t) => {
  const { url } = await runningServer(t, PROXIED, { now: () => 0 });
  const viewers = await Promise.all(Array.from({ length: 150 }, (_, n) => page(url, n + 1, OFFICE)));
  const responses = await Promise.all(viewers.map((viewer) => viewer.announce(content, 16)));
  const last = responses.find(({ members }) => members === 150);
  assert.deepEqual([last?.peers.length, last?.siteGroup], [16, "@"]);
});

const OFFICES = [
  [250, undefined],
  [1000, { hq: { networks: [OFFICE], maxViewersPerAddress: 1000 } }],
] as const;

for (const [viewers, table] of OFFICES)
  fullTest(
    `${viewers} viewers join behind one ${table ? "named " : ""}address, and the next is refused`,
    async (t) => {
      const clock = { now: 0 };
      // Without pushed listings, each client's messages come in a known order.
      const options = {
        ...PROXIED,
        minAddressGroup: 0,
        ...(table && { siteGroupsFile: tableFile(t, table) }),
      };
      const server = await runningServer(t, options, { now: () => clock.now });
      await arrive(server, clock, viewers);
      assert.deepEqual(await refusedUpgrade(server.url, from(OFFICE)), {
        status: 429,
        body: { code: "too-many-connections-from-address" },
      });
      await page(server.url, viewers + 1, HOME);
    },
  );
