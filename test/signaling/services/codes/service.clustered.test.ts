import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { type Random, seededRandom } from "@rivulet/sdk/protocol";
import type { ConnectBackplane } from "#signaling/cluster/backplane.ts";
import { MemoryHub } from "#signaling/cluster/memory.ts";
import type { SignalingOptions, SignalingServer } from "#signaling/index.ts";
import { RedisServer } from "#test/support/redis-server.ts";
import { LINK, misheard, offer, redeem } from "#test/support/share/code-stage.ts";
import { identity } from "#test/support/signaling/identities.ts";
import { lengthenTimeouts } from "#test/support/signaling/long-timeouts.ts";
import { httpUrl, runningServer } from "#test/support/signaling/running-server.ts";
import { TestClient } from "#test/support/signaling/test-client.ts";
import { waitFor } from "#test/support/wait-for.ts";

function sevenFirst(seed: number): Random {
  const random = seededRandom(seed);
  let draws = 0;
  return { next: () => random.next(), below: (bound) => (draws++ === 0 ? 6 : random.below(bound)) };
}

/** Servers that know each other. Each picks the number 7 first. No lookup times out unless the test moves `clock`. */
async function cluster(
  t: TestContext,
  backplanes: readonly (ConnectBackplane | undefined)[],
  {
    clock = { nowMs: 0 },
    ...options
  }: Partial<SignalingOptions> & { readonly clock?: { nowMs: number } } = {},
): Promise<(process: number) => { readonly url: string }> {
  const servers: SignalingServer[] = await Promise.all(
    backplanes.map((connect, at) =>
      runningServer(t, options, { random: sevenFirst(1 + at), now: () => clock.nowMs }, connect),
    ),
  );
  for (const server of servers) {
    const metrics = async (): Promise<string> => (await fetch(httpUrl(server, "/metrics"))).text();
    await waitFor(async () => (await metrics()).includes(`\nrivulet_cluster_processes ${servers.length}\n`));
  }
  return (process) => ({ url: servers[process]?.url ?? assert.fail() });
}

test("a code of one process is typed at another, over Redis, and a wrong guess ends it for all", async (t) => {
  lengthenTimeouts(t, 2000);
  const redis = await RedisServer.start();
  const starting = cluster(t, [undefined, undefined, undefined], { redisUrl: redis.url });
  const at = await starting.finally(() => t.after(() => redis.dispose()));
  const [first, second] = [await offer(at(0)), await offer(at(1))];
  assert.equal(await redeem(at(2), first.code), LINK);
  await assert.rejects(redeem(at(0), misheard(second.code)), { code: "code-wrong" });
  await assert.rejects(second.done, { code: "code-wrong" });
  for (const process of [0, 1, 2])
    for (const { code } of [first, second])
      await assert.rejects(redeem(at(process), code), { code: "code-unknown" });
});

test("processes that pick the same number concurrently give out different ones", async (t) => {
  const { connect } = new MemoryHub();
  const at = await cluster(t, [connect, connect, connect]);
  const offers = await Promise.all([0, 1, 2].map((process) => offer(at(process))));
  assert.equal(new Set(offers.map(({ code }) => Number.parseInt(code, 10))).size, 3);
  for (const { code } of offers) assert.equal(await redeem(at(0), code), LINK);
});

test("of two concurrent guesses at different processes, one reaches the sender", async (t) => {
  const { connect } = new MemoryHub();
  const at = await cluster(t, [connect, connect, connect]);
  const { code } = await offer(at(0));
  const results = await Promise.all(
    [1, 2].map((process) => redeem(at(process), code).catch((error) => error.code)),
  );
  assert.deepEqual(results.sort(), ["code-unknown", LINK]);
});

test("a number follows its sender to another process, and nobody else", async (t) => {
  const { connect } = new MemoryHub();
  const at = await cluster(t, [connect, connect]);
  const ask = async (process: number, who: number): Promise<[TestClient, string]> => {
    const client = await TestClient.greet(at(process).url, identity(who));
    client.send({ type: "code-open", number: 7 });
    const { type, code } = JSON.parse(await client.nextText("a response"));
    return [client, code ?? type];
  };
  const [[receiver, first], [, stranger], [moved, again]] = [
    await ask(0, 1),
    await ask(1, 2),
    await ask(1, 1),
  ];
  assert.deepEqual([first, stranger, again], ["code-opened", "code-taken", "code-opened"]);
  receiver.send({ type: "code-guess", number: 7, data: "AA" });
  assert.deepEqual(JSON.parse(await moved.nextText("the guess")), { type: "code-data", data: "AA" });
});

test("codes work beside a process that does not respond", async (t) => {
  const { connect } = new MemoryHub();
  const deaf: ConnectBackplane = (events) =>
    connect({
      ...events,
      onMessage: (channel, text) => text.includes('"broadcast"') || events.onMessage(channel, text),
    });
  const clock = { nowMs: 0 };
  const at = await cluster(t, [connect, connect, deaf], { clock });
  const ticking = setInterval(() => (clock.nowMs += 100), 20);
  const { code } = await offer(at(0)).finally(() => clearInterval(ticking));
  assert.equal(await redeem(at(1), code), LINK);
});
