import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { networkInterfaces } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { natProbeUrls } from "#sdk/platform/tracker/ice-servers.ts";
import { SIGNAL_VERSION } from "#sdk/protocol/signaling/limits.ts";
import { readCommand } from "#signaling/config/command.ts";
import type { SignalingOptions, SignalingServer } from "#signaling/index.ts";
import { program } from "../../../../scripts/setup/programs.ts";
import { samplesOf } from "../../../support/signaling/figures.ts";
import { contentNo, identity } from "../../../support/signaling/identities.ts";
import { httpUrl, keptLog, runningServer } from "../../../support/signaling/running-server.ts";
import { requestBinding, udpSocket } from "../../../support/signaling/stun-client.ts";
import { TestClient } from "../../../support/signaling/test-client.ts";

const metricsOf = async (server: SignalingServer) =>
  samplesOf(await (await fetch(httpUrl(server, "/metrics"))).text());

async function handout(server: SignalingServer) {
  const client = await TestClient.connect(server.url);
  client.send({ type: "hello", version: SIGNAL_VERSION, ...identity(1) });
  return (await client.next("welcome")).ice;
}

test("coturn's client learns its address on every address of the machine, though the WebSocket is on loopback", async (t) => {
  const { stunPort } = await runningServer(t, { stunPort: 0 });
  const client = join(dirname(program("turnserver")), "turnutils_stunclient");
  for (const { address, scopeid } of Object.values(networkInterfaces()).flatMap((list) => list ?? [])) {
    if (scopeid) continue;
    const args = ["-p", String(stunPort), "-L", address, address];
    const { stdout } = await promisify(execFile)(client, args, { timeout: 30_000 });
    assert.ok(stdout.includes(`reflexive addr: ${address}:`), stdout);
  }
});

test("junk gets no response, and the metrics count both", async (t) => {
  const server = await runningServer(t, { stunPort: 0, stunListen: ["127.0.0.1"] });
  const { stunPort = 0 } = server;
  const socket = await udpSocket(t);
  socket.send("junk", stunPort, "127.0.0.1");
  const { mapped } = await requestBinding(socket, "127.0.0.1", stunPort);
  assert.deepEqual(mapped, { ip: "127.0.0.1", port: socket.address().port });
  const metrics = await metricsOf(server);
  assert.equal(metrics.get("rivulet_stun_addresses"), 1);
  assert.equal(metrics.get('rivulet_stun_requests_total{result="success"}'), 1);
  assert.equal(metrics.get('rivulet_stun_requests_total{result="malformed"}'), 1);
});

test("a client is given the STUN port, or stunUrls", async (t) => {
  const server = await runningServer(t, { stunPort: 0 });
  const { stunPort } = server;
  assert.deepEqual(await handout(server), { servers: [], stunPort });
  const urls = ["stun:direct.example:443"];
  const behindCdn = await runningServer(t, { stunPort: 0, stunUrls: urls });
  assert.deepEqual(await handout(behindCdn), { servers: [{ urls }] });
});

test("the second port serves STUN too, also beside stunUrls, and is in no URL that connections use", async (t) => {
  const urls = ["stun:direct.example"];
  for (const first of [{ stunPort: 0 }, { stunUrls: urls }]) {
    const server = await runningServer(t, { ...first, stunAltPort: 0, stunListen: ["127.0.0.1"] });
    const { stunPort = 3478, stunAltPort = 0 } = server;
    const socket = await udpSocket(t);
    assert.equal(
      (await requestBinding(socket, "127.0.0.1", stunAltPort)).mapped?.port,
      socket.address().port,
    );
    const ice = (await handout(server)) ?? assert.fail();
    const used = first.stunUrls ? "stun:direct.example" : `stun:direct.example:${stunPort}`;
    assert.deepEqual(ice.servers, first.stunUrls ? [{ urls }] : []);
    assert.deepEqual(natProbeUrls(ice, "wss://direct.example"), [used, `stun:direct.example:${stunAltPort}`]);
  }
});

test("a second port that is alone, equals the first, or is in use is refused by name", async (t) => {
  await assert.rejects(runningServer(t, { stunAltPort: 0 }), /--stun-alt-port needs --stun-port/);
  for (const first of [{ stunPort: 3478 }, { stunUrls: ["stun:a.example"] }])
    await assert.rejects(runningServer(t, { ...first, stunAltPort: 3478 }), /--stun-alt-port must differ/);
  const { stunPort: stunAltPort } = await runningServer(t, { stunPort: 0 });
  await assert.rejects(runningServer(t, { stunPort: 0, stunAltPort }), /another --stun-alt-port/);
});

test("two peers behind symmetric NATs are listed to each other only if the server hands out a relay", async (t) => {
  const listed: number[] = [];
  for (const turn of [{}, { turnUrls: ["turn:a.example"], turnSecret: "north", turnWithoutTokens: true }]) {
    const server = await runningServer(t, { trustProxy: ["loopback"], ...turn });
    for (const n of [1, 2]) {
      const client = await TestClient.connect(server.url, {
        headers: { "x-forwarded-for": `203.0.11${n}.7` },
      });
      client.send({ type: "hello", version: SIGNAL_VERSION, ...identity(n) });
      await client.next("welcome");
      client.send({ type: "announce", content: contentNo(1), want: 8, complete: false, nat: "symmetric" });
      listed.push((await client.next("peers")).peers.length);
    }
  }
  assert.deepEqual(listed, [0, 0, 0, 1]);
});

test("the STUN port is free again after a stop, and after a start that failed", async (t) => {
  const first = await runningServer(t, { stunPort: 0 });
  const { stunPort } = first;
  await first.close();
  await assert.rejects(runningServer(t, { stunPort, port: (await runningServer(t)).port }), /Cannot listen/);
  assert.equal((await runningServer(t, { stunPort })).stunPort, stunPort);
});

test("a public server without any STUN warns at its start", async (t) => {
  const warnings = async (options: Partial<SignalingOptions>) => {
    const { logger, lines } = keptLog();
    await runningServer(t, { trustProxy: ["loopback"], ...options }, { logger });
    return lines.filter((line) => /No STUN server.*--stun-port/.test(line)).length;
  };
  assert.equal(await warnings({}), 1);
  assert.equal(await warnings({ stunPort: 0 }), 0);
  assert.equal(await warnings({ stunUrls: ["stun:a.example"] }), 0);
  assert.equal(await warnings({ turnUrls: ["turn:a.example"], turnSecret: "north" }), 0);
  assert.equal(await warnings({ turnUrls: ["turns:a.example"], turnSecret: "north" }), 1);
});

test("the port comes from a flag, a variable or the file, and a bad one is refused", () => {
  const portOf = (args: string[], env = {}) => {
    const command = readCommand({ args, env, readFile: () => Buffer.from('{ "stunPort": 3 }') });
    return command.type === "run" ? command.options.stunPort : assert.fail();
  };
  assert.equal(portOf(["--stun-port", "1"]), 1);
  assert.equal(portOf([], { RIVULET_SIGNAL_STUN_PORT: "2" }), 2);
  assert.equal(portOf(["--config", "a.json"]), 3);
  assert.equal(portOf([], { RIVULET_SIGNAL_STUN_PORT: "" }), undefined);
  assert.throws(() => portOf(["--stun-port", "70000"]), /--stun-port must be an integer from 0 to 65535/);
  assert.throws(() => portOf(["--stun-listen", "::1"]), /--stun-listen needs --stun-port/);
});

test("a page's report of unreachable peers counts once, after its hello, and an unknown cause as other", async (t) => {
  const server = await runningServer(t);
  const clients = [
    ["no-stun", await TestClient.connect(server.url)],
    ["no-stun", await TestClient.greet(server.url, identity(1))],
    ["later-cause", await TestClient.greet(server.url, identity(2))],
  ] as const;
  for (const [cause, client] of [...clients, ...clients]) {
    client.send({ type: "ping", unreachable: cause as "no-stun" });
    await client.next("pong");
  }
  const counted = [...(await metricsOf(server))].filter(
    ([name, count]) => /unreachable_total/.test(name) && count,
  );
  assert.deepEqual(counted, [
    ['rivulet_peers_unreachable_total{cause="no-stun"}', 1],
    ['rivulet_peers_unreachable_total{cause="other"}', 1],
  ]);
});
