import assert from "node:assert/strict";
import { once } from "node:events";
import { get } from "node:http";
import { test } from "node:test";
import { httpUrl, runningServer } from "../../support/signaling/running-server.ts";
import { refusedUpgrade, TestClient } from "../../support/signaling/test-client.ts";
import { waitFor } from "../../support/wait-for.ts";

test("a handshake that is refused as malformed gives its place back, and a closed WebSocket too, once each", async (t) => {
  const server = await runningServer(t, { maxConnections: 2 });
  const connect = () => waitFor(() => TestClient.connect(server.url).catch(() => undefined));
  await connect();
  const headers = { connection: "upgrade", upgrade: "websocket", "sec-websocket-key": "none" };
  const [response] = await once(get(httpUrl(server, "/"), { headers }), "response");
  assert.equal(response.resume().statusCode, 400);
  (await connect())?.socket.terminate();
  await connect();
  assert.equal((await refusedUpgrade(server.url)).status, 503);
});
