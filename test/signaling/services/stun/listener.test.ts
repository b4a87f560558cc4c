import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { seededRandom } from "@rivulet/sdk/protocol";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { WordCounts } from "#signaling/monitoring/counts.ts";
import { nodeRuntime } from "#signaling/ports.ts";
import { StunListener } from "#signaling/services/stun/listener.ts";
import { STUN_RESULTS, StunResponder } from "#signaling/services/stun/responder.ts";
import { keptLog } from "../../../support/signaling/running-server.ts";
import { requestBinding, udpSocket } from "../../../support/signaling/stun-client.ts";
import { waitFor } from "../../../support/wait-for.ts";

async function listening(t: TestContext, given: Partial<ConstructorParameters<typeof StunListener>[0]> = {}) {
  const listener = new StunListener({
    port: 0,
    options: DEFAULTS,
    runtime: nodeRuntime("silent"),
    flag: "--stun-port",
    responder: new StunResponder(DEFAULTS, seededRandom(1)),
    results: new WordCounts(STUN_RESULTS),
    isClustered: false,
    localAddresses: () => ["127.0.0.1"],
    rescanMs: 5,
    ...given,
  });
  t.after(() => listener.close());
  await listener.listen();
  return listener;
}

test("on a host with several addresses a response comes from the one that the request went to", async (t) => {
  const addresses = ["127.0.0.1", "127.0.0.2"];
  const { port } = await listening(t, { localAddresses: () => addresses });
  const socket = await udpSocket(t);
  for (const address of addresses) assert.equal((await requestBinding(socket, address, port)).from, address);
});

test("addresses that come are served, those that go are released, and one that is not usable yet is no error", async (t) => {
  let addresses = ["127.0.0.1", "2001:db8::1"];
  const listener = await listening(t, { localAddresses: () => addresses });
  addresses = ["127.0.0.2"];
  await waitFor(() => listener.addresses.join() === "127.0.0.2");
  assert.equal((await requestBinding(await udpSocket(t), "127.0.0.2", listener.port)).from, "127.0.0.2");
});

test("where the interfaces cannot be listed it serves the wildcard address, and warns", async (t) => {
  const { logger, lines } = keptLog();
  const runtime = { ...nodeRuntime("silent"), logger };
  const { port } = await listening(t, { runtime, localAddresses: () => assert.fail("no netlink") });
  assert.equal((await requestBinding(await udpSocket(t), "127.0.0.1", port)).from, "127.0.0.1");
  assert.match(lines.join(), /AF_NETLINK/);
});

test("a named address that no interface lists responds as itself, and a wildcard gets a warning", async (t) => {
  const { logger, lines } = keptLog();
  const runtime = { ...nodeRuntime("silent"), logger };
  const { port } = await listening(t, { runtime, options: { stunListen: ["127.0.0.2"] } });
  assert.equal((await requestBinding(await udpSocket(t), "127.0.0.2", port)).from, "127.0.0.2");
  assert.doesNotMatch(lines.join(), /wildcard/);
  await listening(t, { runtime, options: { stunListen: ["0.0.0.0"] } });
  assert.match(lines.join(), /wildcard.*--stun-listen/);
});

test("processes of a cluster share a port: the second takes over when the first stops", async (t) => {
  const first = await listening(t, { isClustered: true });
  const second = await listening(t, { isClustered: true, port: first.port });
  assert.deepEqual(second.addresses, []);
  await first.close();
  await waitFor(() => second.addresses.length === 1);
  assert.equal((await requestBinding(await udpSocket(t), "127.0.0.1", first.port)).from, "127.0.0.1");
});

test("a port in use is an error that says what to do; in a cluster, if another program has it", async (t) => {
  const inUse = {
    code: "connection-failed",
    message: /UDP port \d+ of 127.0.0.1: the port is in use.*--stun-port/,
  };
  await assert.rejects(listening(t, { port: (await listening(t)).port }), inUse);
  const echo = await udpSocket(t);
  echo.on("message", (bytes, from) => echo.send(bytes, from.port, from.address));
  await assert.rejects(listening(t, { port: echo.address().port, isClustered: true }), inUse);
});

test("an address that was named and is not this machine's is an error", async (t) => {
  const options = { ...DEFAULTS, stunListen: ["127.0.0.1", "203.0.113.1"] };
  await assert.rejects(listening(t, { options }), /203.0.113.1: this machine has no such address/);
});
