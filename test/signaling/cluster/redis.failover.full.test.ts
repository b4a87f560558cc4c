import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import { makeCertificate } from "#test/support/certificate.ts";
import { plant, startNode } from "#test/support/cli/run-cli.ts";
import { freePort } from "#test/support/free-port.ts";
import {
  failureOf,
  hearEachOther,
  memberOf,
  nameFor,
  redisFor,
  replicaOf,
  sentinelOf,
} from "#test/support/redis-stage.ts";
import { lengthenTimeouts } from "#test/support/signaling/long-timeouts.ts";
import { waitFor } from "#test/support/wait-for.ts";

async function replicated(t: TestContext) {
  const first = await redisFor(t);
  const second = await replicaOf(t, first);
  await waitFor(async () => (await first.send("INFO", "replication")).includes("state=online"));
  // Sentinel closes all connections of the replica that it promotes, this one too.
  const promoted = () =>
    waitFor(async () => (await second.send("ROLE").catch(String)).startsWith('["master"'));
  return { first, second, promoted };
}

describe("Redis with real timeouts", { concurrency: 4 }, () => {
  for (const isNameMoved of [true, false])
    test(`processes hear each other after a FAILOVER, ${isNameMoved ? "with" : "without"} a name that follows it`, async (t) => {
      const { first, second, promoted } = await replicated(t);
      let named = first;
      const older = memberOf(t, await nameFor(t, () => named));
      await hearEachOther(older);
      // As at a host, whose replicas do not tell where their primary is.
      if (isNameMoved) await first.send("ACL", "SETUSER", "default", "-role");
      await first.send("FAILOVER");
      await promoted();
      if (isNameMoved) named = second;
      await hearEachOther(older, memberOf(t, second.url));
    });

  test("processes follow a name to another primary, although the former one keeps running", async (t) => {
    const [blue, green] = [await redisFor(t), await redisFor(t)];
    let named = blue;
    const url = await nameFor(t, () => named);
    const older = memberOf(t, url);
    await hearEachOther(older);
    named = green;
    await hearEachOther(older, memberOf(t, url));
  });

  for (const fault of ["kill", "freeze"] as const)
    test(`processes follow Sentinel's failover after a ${fault} of the primary`, async (t) => {
      const { first, promoted } = await replicated(t);
      const sentinel = await sentinelOf(t, first);
      await waitFor(async () =>
        /"master-link-status","?ok|"master-link-status":"ok/.test(
          await sentinel.send("SENTINEL", "REPLICAS", "Main"),
        ),
      );
      const older = memberOf(t, "redis://Main", sentinel.url);
      await hearEachOther(older);
      await first[fault]();
      await promoted();
      await hearEachOther(older, memberOf(t, "redis://Main", sentinel.url));
    });

  test("a server that accepts connections and never responds is given up, and the next address is used", async (t) => {
    const [frozen, next] = [await redisFor(t), await redisFor(t)];
    frozen.freeze();
    const alone = memberOf(t, frozen.url);
    await hearEachOther(memberOf(t, `${frozen.url},127.0.0.1:${next.port}`), memberOf(t, next.url));
    assert.match(String(await failureOf(alone)), /no response within/);
  });

  test("any node of a Redis Cluster will do, a replica too", async (t) => {
    const [busOne, busTwo] = [await freePort(), await freePort()];
    const node = (bus: number) => redisFor(t, { config: ["cluster-enabled yes", `cluster-port ${bus}`] });
    const [primary, replica] = [await node(busOne), await node(busTwo)];
    await primary.send("CLUSTER", "ADDSLOTSRANGE", 0, 16383);
    await primary.send("CLUSTER", "MEET", "127.0.0.1", replica.port, busTwo);
    const id = String(JSON.parse(await primary.send("CLUSTER", "MYID")));
    await waitFor(() => replica.send("CLUSTER", "REPLICATE", id).catch(() => false));
    await replica.send("ACL", "SETUSER", "default", "-role");
    await hearEachOther(memberOf(t, primary.url), memberOf(t, `${replica.url}/1`));
  });

  test("a private CA is trusted through NODE_EXTRA_CA_CERTS, and not without it", async (t) => {
    const { certPath, keyPath } = makeCertificate(plant(t));
    const port = await freePort();
    const files = [`tls-cert-file ${certPath}`, `tls-key-file ${keyPath}`];
    await redisFor(t, {
      password: "hunter2/#",
      config: [`tls-port ${port}`, ...files, "tls-auth-clients no"],
    });
    const url = `rediss://:hunter2/#@localhost:${port}`;
    const args = [
      "packages/signaling/dist/cli.js",
      "--port",
      "0",
      "--log-level",
      "debug",
      "--redis-url",
      url,
    ];
    for (const [env, line] of [
      [{ NODE_EXTRA_CA_CERTS: certPath }, /are within reach/],
      [{}, /self.signed certificate/],
    ] as const) {
      const server = startNode(t, args, env);
      await server.said(line);
      const { stdout, stderr } = await server.stop("SIGKILL");
      assert.doesNotMatch(stdout + stderr, /hunter2/);
    }
  });
});

test("processes stay connected while no Sentinel responds", async (t) => {
  lengthenTimeouts(t, 2000);
  const primary = await redisFor(t);
  const sentinel = await sentinelOf(t, primary);
  const member = memberOf(t, "redis://Main", sentinel.url);
  await hearEachOther(member);
  await sentinel.kill();
  // Pings of two connections for longer than a probe's interval.
  await primary.send("CONFIG", "RESETSTAT");
  let ownCalls = 0;
  await waitFor(async () => {
    const [, calls] = /cmdstat_hello:calls=(\d+)/.exec(await primary.send("INFO", "commandstats")) ?? [];
    return Number(calls) - ++ownCalls >= 8;
  });
  assert.deepEqual(member.ear.causes, []);
});
