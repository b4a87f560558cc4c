import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { decodeServerMessage, SIGNAL_VERSION } from "#sdk/protocol/signaling/index.ts";
import { readCommand } from "#signaling/config/command.ts";
import type { SignalingOptions } from "#signaling/index.ts";
import { identity } from "#test/support/signaling/identities.ts";
import { keptLog, runningServer } from "#test/support/signaling/running-server.ts";
import { TestClient } from "#test/support/signaling/test-client.ts";

async function welcomed(t: TestContext, options: Partial<SignalingOptions>) {
  const { logger, lines } = keptLog();
  const client = await TestClient.connect((await runningServer(t, options, { logger })).url);
  client.send({ type: "hello", version: SIGNAL_VERSION, ...identity(1) });
  return { manifests: (await client.next("welcome")).manifests, log: lines.join("\n") };
}

test("the welcome has the service's origins and rules, and nothing without a service", async (t) => {
  const [origins, ignoreQuery, ignorePath] = [["https://cdn.example"], ["auth"], ["/s-[^/]+"]];
  const rules = { manifestIgnoreQuery: ignoreQuery, manifestIgnorePath: ignorePath };
  assert.deepEqual((await welcomed(t, { origins, ...rules })).manifests, {
    origins,
    ignoreQuery,
    ignorePath,
  });
  assert.equal((await welcomed(t, rules)).manifests, undefined);
});

test("lists that pages would refuse are left out of the welcome, with a warning", async (t) => {
  const origins = (count: number, name: string) =>
    Array.from({ length: count }, (_, n) => `https://${name}${n}.example`);
  for (const many of [origins(257, "a"), origins(256, "a".repeat(60))]) {
    const { manifests, log } = await welcomed(t, { origins: many });
    assert.equal(manifests, undefined);
    assert.match(log, /too long to be sent to pages/);
  }
});

test("a page refuses a malformed or oversized description", () => {
  const good = { origins: [], ignoreQuery: [], ignorePath: [] };
  for (const bad of [null, {}, { ...good, origins: [1] }, { ...good, ignorePath: ["x".repeat(513)] }]) {
    const text = JSON.stringify({ type: "welcome", version: SIGNAL_VERSION, heartbeatMs: 1, manifests: bad });
    assert.throws(() => decodeServerMessage(text), { code: "message-malformed" });
  }
});

test("--manifest-ignore-path keeps the commas of its expressions, and refuses an invalid one", () => {
  const read = (value: string) =>
    readCommand({ args: ["--manifest-ignore-path", value], env: {}, readFile: () => Buffer.alloc(0) });
  const command = read("/s-\\w{8,32} _w\\d+");
  assert.deepEqual(command.type === "run" && command.options.manifestIgnorePath, ["/s-\\w{8,32}", "_w\\d+"]);
  assert.throws(() => read("/s-("), { code: "bad-option" });
});
