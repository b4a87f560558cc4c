import assert from "node:assert/strict";
import { createServer } from "node:net";
import { test } from "node:test";
import { createServer as createTlsServer } from "node:tls";
import { inspect } from "node:util";
import { freePort } from "#test/support/free-port.ts";
import {
  failureOf,
  hearEachOther,
  memberOf,
  portOf,
  redisFor,
  replicaOf,
  sentinelOf,
} from "#test/support/redis-stage.ts";
import { lengthenTimeouts } from "#test/support/signaling/long-timeouts.ts";

/** As in docs/server.md#redis. */
const RULES = ["&rivulet:*", "+@connection", "+publish", "+subscribe", "+unsubscribe"];

test("an ACL user with the documented rules logs in with a generated password, as given or percent-encoded", async (t) => {
  const redis = await redisFor(t, { password: "of/default" });
  const passwords = ["k3/Vb+Q8w=", "x7%Tq!2m", "a%41b", "12#a?b@c:d", "ü ,[]\\"];
  const logins = ["of/default", ":of/default"];
  for (const [index, password] of passwords.entries()) {
    await redis.send("ACL", "SETUSER", `u${index}`, "on", `>${password}`, ...RULES);
    logins.push(`u${index}:${password}`, `u${index}:${encodeURIComponent(password)}`);
  }
  await hearEachOther(...logins.map((login) => memberOf(t, `redis://${login}@127.0.0.1:${redis.port}`)));
});

test("a server that repeats the login in its error does not get the password into the log", async (t) => {
  const replies = [
    ["ERR unknown command `HELLO`, with args beginning with: `3`, `AUTH`, `default`, `hunter2`", /Redis 6/],
    ["ERR cannot parse hunter2", /cannot parse \(secret\)/],
  ] as const;
  for (const [reply, reason] of replies) {
    const old = createServer((socket) =>
      socket.on("error", () => {}).once("data", () => socket.write(`-${reply}\r\n`.repeat(3))),
    );
    const failure = inspect(
      await failureOf(memberOf(t, `redis://:hunter2@127.0.0.1:${await portOf(t, old)}`)),
    );
    assert.match(failure, reason);
    assert.doesNotMatch(failure, /hunter2/);
  }
});

test("the TLS handshake names the host, unless that is an address", async (t) => {
  for (const [host, expected] of [
    ["localhost", ["localhost"]],
    ["127.0.0.1", []],
  ] as const) {
    const names = new Set<string>();
    const front = createTlsServer({
      SNICallback: (name, done) => {
        names.add(name);
        done(new Error("no such database"));
      },
    });
    await failureOf(memberOf(t, `rediss://${host}:${await portOf(t, front)}`));
    assert.deepEqual([...names], expected);
  }
});

test("a replica, a list of addresses and Sentinels all lead to the primary", async (t) => {
  lengthenTimeouts(t, 2000);
  const primary = await redisFor(t);
  const [replica, sentinel] = await Promise.all([replicaOf(t, primary), sentinelOf(t, primary, "s/#")]);
  const gone = `127.0.0.1:${await freePort()}`;
  await hearEachOther(
    memberOf(t, primary.url),
    memberOf(t, replica.url),
    memberOf(t, `redis://${gone},127.0.0.1:${primary.port}`),
    memberOf(t, "redis://Main", `redis://:s/#@${gone},127.0.0.1:${sentinel.port}`),
  );
  await replica.send("ACL", "SETUSER", "default", "-role");
  for (const [url, sentinelUrl, reason] of [
    [replica.url, undefined, /is a replica whose primary was not found: NOPERM/],
    [sentinel.url, undefined, /is a Sentinel; pass it to --redis-sentinel-url/],
    ["redis://other", sentinel.url, /monitors no primary named other/],
    ["redis://Main", `redis://127.0.0.1:${sentinel.port}`, /Sentinel 127\S+ NOAUTH/],
  ] as const)
    assert.match(String(await failureOf(memberOf(t, url, sentinelUrl))), reason);
});
