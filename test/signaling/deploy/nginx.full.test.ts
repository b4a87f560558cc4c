import assert from "node:assert/strict";
import { request } from "node:https";
import { after, before, test } from "node:test";
import type { ClientOptions } from "ws";
import { SIGNAL_VERSION } from "#sdk/protocol/signaling/limits.ts";
import { type SignalingServer, startSignalingServer } from "#signaling/index.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";
import { freePort } from "../../support/free-port.ts";
import { identity } from "../../support/signaling/identities.ts";
import { nginxLogs, startNginx } from "../../support/signaling/nginx-proxy.ts";
import type { ProxyProcess } from "../../support/signaling/proxy-process.ts";
import { runningServer } from "../../support/signaling/running-server.ts";
import { refusedUpgrade, TestClient } from "../../support/signaling/test-client.ts";

const TOKEN = "hunter2hunter2";
let server: SignalingServer;
let proxy: ProxyProcess;

before(async () => {
  // The proxy alone is trusted. The clients below are others, though they have addresses of this machine too.
  const options = { port: 0, trustProxy: ["127.0.0.1"], maxConnectionsPerAddress: 1 };
  server = await startSignalingServer(options, { logger: SILENT_LOGGER });
  proxy = await startNginx([server.port]);
});

after(async () => {
  await proxy.stop();
  await server.close();
});

/** Somebody at this address, who states another one. */
function from(localAddress: string, stated?: string): ClientOptions {
  const headers = stated === undefined ? {} : { "x-forwarded-for": stated };
  return { localAddress, headers, rejectUnauthorized: false };
}

/** The status of a plain request. */
function ask(path: string): Promise<number> {
  return new Promise((resolve, reject) => {
    request(`${proxy.url}${path}`, { rejectUnauthorized: false }, (response) => {
      response.resume().once("end", () => resolve(response.statusCode ?? 0));
    })
      .once("error", reject)
      .end();
  });
}

// Only Linux has all of 127.0.0.0/8.
const skip = process.platform !== "linux";

test("WebSockets pass, and are counted by where they came from, whatever they state", { skip }, async () => {
  const url = `${proxy.url.replace("https", "wss")}/?token=${TOKEN}`;
  const first = await TestClient.connect(url, from("127.0.0.2"));
  const { peer, secret } = identity(1);
  first.send({ type: "hello", version: SIGNAL_VERSION, peer, secret });
  await first.next("welcome");
  const refused = await refusedUpgrade(url, from("127.0.0.2", "203.0.113.9"));
  assert.deepEqual(refused, { status: 429, body: { code: "too-many-connections-from-address" } });
  const second = await TestClient.connect(url, from("127.0.0.3"));
  for (const client of [first, second]) {
    client.socket.close();
    await client.closed;
  }
});

test("health checks are public, metrics are not", async () => {
  assert.deepEqual(
    await Promise.all(["/healthz", "/readyz", "/metrics", "/metrics?x", "/nothing"].map(ask)),
    [200, 200, 403, 403, 404],
  );
});

test("after an outage of all processes, every WebSocket passes immediately", async (t) => {
  const ports = [await freePort(), await freePort()];
  const balancer = await startNginx(ports);
  t.after(() => balancer.stop());
  const url = balancer.url.replace("https", "wss");
  const connect = () => TestClient.connect(url, { rejectUnauthorized: false });
  await assert.rejects(connect(), /502/);
  const servers = await Promise.all(ports.map((port) => runningServer(t, { port })));
  const clients: TestClient[] = [];
  for (let count = 0; count < 6; count++) clients.push(await connect());
  assert.deepEqual(
    servers.map((one) => one.stats().connections),
    [3, 3],
  );
  for (const { socket } of clients) socket.close();
});

test("no log shows a token, not even of a server that does not respond", async () => {
  assert.equal(await ask(`/healthz?token=${TOKEN}`), 200);
  await server.close();
  assert.equal(await ask(`/?token=${TOKEN}`), 502);
  const logs = await nginxLogs(proxy);
  assert.match(logs, /"GET \/healthz" 200/);
  assert.match(logs, /"GET \/" 502/);
  assert.ok(!logs.includes(TOKEN), logs);
});
