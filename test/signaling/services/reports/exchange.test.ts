import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { ConnectBackplane } from "#signaling/cluster/backplane.ts";
import { MemoryHub, type SignalingOptions, type SignalingServer } from "#signaling/index.ts";
import {
  decodeAudienceMessage,
  encodeAudienceMessage,
} from "#signaling/services/reports/exchange-messages.ts";
import { fullTest } from "#test/support/full.ts";
import { RedisServer } from "#test/support/redis-server.ts";
import { lengthenTimeouts } from "#test/support/signaling/long-timeouts.ts";
import { AudienceStage, SITE } from "../../../support/signaling/audience-stage.ts";
import { samplesOf } from "../../../support/signaling/figures.ts";
import { identity } from "../../../support/signaling/identities.ts";
import { pageOn, report } from "../../../support/signaling/reports.ts";
import { httpUrl, runningServer } from "../../../support/signaling/running-server.ts";
import { waitFor } from "../../../support/wait-for.ts";

const metricsOf = async (server: SignalingServer, headers = {}) =>
  (await fetch(httpUrl(server, "/metrics"), { headers })).text();

async function untilKnows(server: SignalingServer, processes: number): Promise<void> {
  await waitFor(
    async () => samplesOf(await metricsOf(server)).get("rivulet_cluster_processes") === processes,
  );
}

/** Starts servers that wait for each other's responses, and cache them until the test says otherwise. */
function starter(t: TestContext, options: Partial<SignalingOptions> = {}) {
  lengthenTimeouts(t, 1000);
  let now = 0;
  return {
    start: (connect?: ConnectBackplane) => runningServer(t, options, { now: () => now }, connect),
    expireCaches: () => {
      now += 2000;
    },
  };
}

async function watch(server: SignalingServer, n: number): Promise<void> {
  const page = await pageOn(server.url, SITE, identity(n));
  const group = n % 2 ? "control" : "treatment";
  await report(page, { group, title: "cdn/alps", peerBytes: 10 ** n, quality: { startMs: 400 * n } });
}

async function figuresOf(server: SignalingServer) {
  const { processes, totals, titles, series, verdict } = await server.status({ period: "day", site: SITE });
  return {
    processes,
    bytes: [totals.peerBytes, series.reduce((sum, step) => sum + step.peerBytes, 0)],
    starts: totals.startMs?.count,
    titles: titles.map(({ name }) => name),
    compared: verdict.visits,
  };
}

test("processes on one Redis give one total, and a rolling restart of all of them loses nothing", async (t) => {
  const redis = await RedisServer.start();
  const { start, expireCaches } = starter(t, { redisUrl: redis.url });
  const [first, other] = [await start(), await start()];
  t.after(() => redis.dispose());
  for (const server of [first, other]) await untilKnows(server, 2);
  await watch(first, 1);
  await watch(other, 2);
  const total = {
    bytes: [110, 110],
    starts: 2,
    titles: ["cdn/alps"],
    compared: { treatment: 1, control: 1 },
  };
  for (const server of [first, other]) assert.deepEqual(await figuresOf(server), { processes: 2, ...total });
  assert.equal((await first.status()).totals.viewers, 2);
  const series = `rivulet_audience_delivered_bytes_total{site="${SITE}",group="control",source="peers"}`;
  for (const bytes of [0, 10]) assert.equal(samplesOf(await metricsOf(first)).get(series), bytes);

  await report(await pageOn(first.url, SITE, identity(3)), { title: "cdn/alps" });
  const fresh = await start();
  for (const server of [first, other, fresh]) await untilKnows(server, 3);
  await Promise.all([first.close(), other.close()]);
  await untilKnows(fresh, 1);
  expireCaches();
  assert.deepEqual(await figuresOf(fresh), { processes: 1, ...total });
  assert.equal(samplesOf(await metricsOf(fresh)).get(series), undefined, "Prometheus has those already");
});

test("responses are cached, and figures that were handed over meanwhile count once", async (t) => {
  const hub = new MemoryHub();
  const requests: string[] = [];
  const publish = hub.publish.bind(hub);
  hub.publish = (channel, text) => {
    if (channel === "rivulet:audience") requests.push(text);
    publish(channel, text);
  };
  const { start, expireCaches } = starter(t);
  const [stays, leaves] = [await start(hub.connect), await start(hub.connect)];
  for (const server of [stays, leaves]) await untilKnows(server, 2);
  const bytes = async () => (await stays.status()).totals.peerBytes;
  await watch(leaves, 1);
  assert.deepEqual([await Promise.all([bytes(), bytes()]), requests.length], [[10, 10], 1]);
  await watch(leaves, 2);
  assert.equal(await bytes(), 10);
  expireCaches();
  assert.equal(await bytes(), 110);
  await leaves.close();
  await untilKnows(stays, 1);
  assert.equal(await bytes(), 110);
});

fullTest(
  "a process that does not respond delays the status and a shutdown, and prevents neither",
  async (t) => {
    const hub = new MemoryHub();
    const silent: ConnectBackplane = (events) =>
      hub.connect({
        ...events,
        onMessage: (channel, text) => channel.includes("audience") || events.onMessage(channel, text),
      });
    const current = await runningServer(t, {}, {}, hub.connect);
    await runningServer(t, {}, {}, silent);
    await untilKnows(current, 2);
    await watch(current, 1);
    const { processes, totals } = await current.status();
    assert.deepEqual([processes, totals.peerBytes], [1, 10]);
    await current.close();
  },
);

test("the metrics name titles only when a token protects them", async (t) => {
  for (const metricsToken of [undefined, "secret"]) {
    const server = await runningServer(t, { metricsToken });
    for (const n of [1, 2]) await watch(server, n);
    const text = await metricsOf(server, { authorization: "Bearer secret" });
    assert.deepEqual([text.includes(SITE), text.includes("cdn/alps")], [true, metricsToken !== undefined]);
  }
});

test("a message of another version, or with a wrong number or name, is ignored", () => {
  const stage = new AudienceStage();
  stage.page({ group: "control", title: "cdn/a" }).report({ peerBytes: 4711 });
  const message = { type: "part", id: 1, part: stage.audience.part({ period: "hour" }) } as const;
  const from = "0123456789abcdef";
  const text = encodeAudienceMessage(from, message);
  assert.deepEqual(decodeAudienceMessage(text), { from, message });
  const wrong = [
    ...["1e999", "1e300", "null", '"1"', "4711,0"].map((value) => text.replace("4711", value)),
    text.replace(/"v":\d+/, '"v":1'),
    text.replace(SITE, "no site"),
    text.replace("cdn/a", "a".repeat(201)),
    text.slice(1),
    "null",
  ];
  for (const each of wrong) assert.equal(decodeAudienceMessage(each), undefined);
});

test("the causes of all processes are added up by site, for as long as pages report them", async (t) => {
  const redis = await RedisServer.start();
  const { start, expireCaches } = starter(t, { redisUrl: redis.url });
  const [first, other] = [await start(), await start()];
  t.after(() => redis.dispose());
  for (const server of [first, other]) await untilKnows(server, 2);
  const page = await pageOn(other.url, SITE, identity(1));
  await report(page, { cause: "urls-differ" });
  await report(await pageOn(first.url, SITE, identity(2)), { cause: "urls-differ" });
  await report(await pageOn(other.url, "https://elsewhere.example", identity(3)), { cause: "plain-video" });
  const causes = async () => (await first.status({ period: "hour", site: SITE })).causes;
  assert.deepEqual(await causes(), { "urls-differ": 2 });
  await report(page, { peerBytes: 1 });
  expireCaches();
  assert.deepEqual(await causes(), { "urls-differ": 1 });
});

test("packaged apps have a row, which reaches other processes", () => {
  const stage = new AudienceStage();
  stage.page({ site: "file://" }).report({ peerBytes: 5 });
  const part = stage.audience.part({ period: "hour" });
  const text = encodeAudienceMessage("0123456789abcdef", { type: "part", id: 1, part });
  assert.equal(part.rows[0]?.site, "file://");
  assert.deepEqual(decodeAudienceMessage(text)?.message, { type: "part", id: 1, part });
});
