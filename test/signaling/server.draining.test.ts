import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import { test } from "node:test";
import { contentNo, identity } from "../support/signaling/identities.ts";
import { httpUrl, runningServer } from "../support/signaling/running-server.ts";
import { refusedUpgrade, TestClient } from "../support/signaling/test-client.ts";
import { TrackerClient } from "../support/signaling/tracker-client.ts";
import { waitFor } from "../support/wait-for.ts";

const goodbye = { code: 1001, reason: "draining" };

test("a draining server disconnects its clients gradually, lets nobody in, and closes when all are gone", async (t) => {
  let now = 0;
  const server = await runningServer(t, { drainMs: 1000 }, { now: () => now });
  const clients: TestClient[] = [];
  for (let n = 0; n < 4; n++) clients.push(await TestClient.greet(server.url, identity(n)));
  const draining = server.drain();
  assert.deepEqual(await refusedUpgrade(server.url), { status: 503, body: { code: "draining" } });
  const ready = await fetch(httpUrl(server, "/readyz"));
  assert.deepEqual([ready.status, Object(await ready.json()).status], [503, "draining"]);
  assert.equal((await clients[3]?.announce(contentNo(1)))?.members, 1, "who stays is still served");
  for (const [gone, client] of clients.entries()) {
    assert.equal(server.stats().connections, clients.length - gone);
    now = 250 * gone + 1;
    assert.equal((await client.next("error")).code, "draining");
    assert.deepEqual(await client.closed, goodbye);
    await waitFor(() => server.stats().connections === clients.length - gone - 1);
  }
  await draining;
  await assert.rejects(TestClient.connect(server.url), /ECONNREFUSED/);
});

test("a server that is closed while it drains disconnects the rest immediately, on both paths", async (t) => {
  const server = await runningServer(t, { drainMs: 60_000 }, { now: () => 0 });
  const own = await TestClient.greet(server.url, identity(1));
  const tracker = await TrackerClient.connect(server.url);
  await tracker.announce(1);
  const draining = server.drain();
  await server.close();
  assert.equal((await own.next("error")).code, "draining");
  assert.deepEqual(await own.closed, goodbye);
  assert.equal(await tracker.failure(), "draining");
  assert.deepEqual(await tracker.closed, goodbye);
  await draining;
});

test("a client whose token is still being verified does not keep the server from closing", async (t) => {
  const keys = createServer().listen(0, "127.0.0.1");
  t.after(() => keys.close().closeAllConnections());
  await once(keys, "listening");
  const address = keys.address();
  assert.ok(address !== null && typeof address === "object");
  const server = await runningServer(t, { tokenJwks: `http://127.0.0.1:${address.port}/` });
  const asked = once(keys, "request");
  const header = Buffer.from('{"alg":"ES256","kid":"1"}').toString("base64url");
  const refused = TestClient.connect(`${server.url}/?token=${header}.e30.AAAA`);
  const [request]: IncomingMessage[] = await asked;
  let isGivenUp = false;
  request?.on("close", () => {
    isGivenUp = true;
  });
  await Promise.all([server.close(), assert.rejects(refused)]);
  // Word of it would have to come first.
  await new Promise((resolve) => setTimeout(resolve, 100));
  assert.equal(isGivenUp, false, "it waited for the keys, until it gave them up");
});
