import assert from "node:assert/strict";
import { test } from "node:test";
import { signalingOptions } from "#signaling/config/assemble.ts";
import { printedConfig } from "#signaling/config/command.ts";
import { readRedisUrl } from "#signaling/config/redis-url.ts";
import { fc } from "#test/support/fast-check.ts";

test("any password is tried as it is written, and percent-encoded it is tried first", async () => {
  await fc.assert(
    fc.property(fc.string({ minLength: 1 }), (password) => {
      const given = readRedisUrl(`redis://ann:${password}@redis.example/0`);
      assert.deepEqual(given?.addresses, [{ host: "redis.example", port: 6379 }]);
      assert.deepEqual(given.logins.at(-1), { username: "ann", password });
      const encoded = readRedisUrl(`redis://:${encodeURIComponent(password)}@redis.example`);
      assert.deepEqual(encoded?.logins[0], { password });
    }),
  );
});

test("a URL may have several hosts, a database and a query", () => {
  assert.deepEqual(readRedisUrl(" REDISS://a.example:6380,[::1],My_Primary/2?ssl=true\n", 26379), {
    isTls: true,
    addresses: [
      { host: "a.example", port: 6380 },
      { host: "::1", port: 26379 },
      { host: "My_Primary", port: 26379 },
    ],
    logins: [{}],
  });
});

test("a URL without a usable host is refused", () => {
  for (const rest of ["", ":pw@", "user:pw", "a:65536", "a:0", "a,", "a b", "[a]", "a/path"])
    assert.equal(readRedisUrl(`redis://${rest}`), undefined, rest);
});

test("the printed configuration has no password of Redis or its Sentinels", () => {
  const options = { redisUrl: "redis://:hunter2@primary", redisSentinelUrl: "redis://:hunter2@a,b" };
  assert.doesNotMatch(printedConfig(signalingOptions(options)), /hunter2/);
});
