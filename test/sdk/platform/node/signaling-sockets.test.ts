import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { WebSocket } from "ws";
import { openProxies } from "#sdk/platform/node/proxy.ts";
import { failureReason, SignalingSockets } from "#sdk/platform/node/signaling-sockets.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";
import { makeCertificate } from "../../../support/certificate.ts";
import { plant } from "../../../support/cli/run-cli.ts";
import { startConnectProxy } from "../../../support/connect-proxy.ts";
import { freePort } from "../../../support/free-port.ts";

/** Why there is no connection to this URL; undefined when there is one. */
async function failureAt(
  url: string,
  env: Readonly<Record<string, string>> = {},
): Promise<string | undefined> {
  const sockets = new SignalingSockets({ WebSocket, connect: await openProxies(env), env });
  const socket = new sockets.open(url);
  await new Promise<void>((resolve) => {
    socket.addEventListener("open", () => socket.close());
    socket.addEventListener("close", () => resolve());
  });
  return sockets.failure;
}

test("the reason for an unreachable signaling server is reported", async (context) => {
  const { certPath, keyPath } = makeCertificate(plant(context));
  const tls = { tlsCert: certPath, tlsKey: keyPath };
  const secure = await startSignalingServer({ port: 0, ...tls }, { logger: SILENT_LOGGER });
  context.after(() => secure.close());
  const plain = createServer((request, response) => response.writeHead(Number(request.url?.slice(1))).end());
  plain.on("upgrade", (request, socket) =>
    socket.end(`HTTP/1.1 ${request.url?.slice(1)} No\r\nConnection: close\r\n\r\n`),
  );
  await once(plain.listen(0, "127.0.0.1"), "listening");
  context.after(() => plain.close());
  const at = `127.0.0.1:${(plain.address() as AddressInfo).port}`;
  const proxy = await startConnectProxy({ user: "me:secret" });
  context.after(() => proxy.close());

  assert.match(`${await failureAt(`ws://127.0.0.1:${await freePort()}/`)}`, /connection was refused/);
  assert.match(`${await failureAt(secure.url)}`, /certificate is not trusted \(self-signed/);
  assert.match(`${await failureAt(`wss://${at}/200`)}`, /does not use TLS/);
  assert.match(`${await failureAt(`ws://${at}/401`)}`, /returned HTTP 401/);
  assert.match(`${await failureAt(`ws://${at}/403`)}`, /returned HTTP 403/);
  assert.match(`${await failureAt(`ws://${at}/404`)}`, /returned HTTP 404/);
  const wrong = await failureAt(`ws://${at}/`, { http_proxy: `http://me:wrong@${proxy.host}` });
  assert.equal(
    wrong,
    `the proxy returned HTTP 407: add the user name and password to its URL, via the proxy http://${proxy.host}`,
  );
  const missing = Object.assign(new Error("getaddrinfo ENOTFOUND signal.example"), { code: "ENOTFOUND" });
  assert.equal(failureReason(missing), "unknown host");
});

test("a socket ends when this machine leaves its network, and not when it leaves another", async (context) => {
  const server = await startSignalingServer({ port: 0, host: "127.0.0.1" }, { logger: SILENT_LOGGER });
  context.after(() => server.close());
  const sockets = new SignalingSockets({ WebSocket, connect: await openProxies({}), env: {} });
  const socket = new sockets.open(server.url) as WebSocket;
  await once(socket, "open");
  sockets.drop((address) => address === "198.51.100.1");
  assert.equal(socket.readyState, WebSocket.OPEN);
  sockets.drop((address) => address === "127.0.0.1");
  assert.notEqual(socket.readyState, WebSocket.OPEN);
});
