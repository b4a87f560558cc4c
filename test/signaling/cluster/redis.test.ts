import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { RedisBackplane } from "#signaling/cluster/redis.ts";
import { backplaneContract } from "#test/contracts/backplane.ts";
import { BackplaneLog } from "#test/contracts/backplane-ear.ts";
import { fullTest } from "#test/support/full.ts";
import { RedisServer } from "#test/support/redis-server.ts";
import { lengthenTimeouts } from "#test/support/signaling/long-timeouts.ts";

let server: RedisServer;

before(async () => {
  server = await RedisServer.start({ password: "open-sesame" });
});
after(() => server.dispose());

/** The first retry comes as early as it can. */
const random = () => 0;

function connect(): { plane: RedisBackplane; ear: BackplaneLog } {
  const ear = new BackplaneLog();
  return { ear, plane: new RedisBackplane({ url: server.url, random }, ear) };
}

backplaneContract("redis", async (t) => {
  lengthenTimeouts(t, 2000);
  return { connect: (events) => new RedisBackplane({ url: server.url, random }, events) };
});

test("a Redis that stops and starts again: down once, up, and the subscriptions as they are by then", async (t) => {
  lengthenTimeouts(t, 2000);
  const [ann, bob] = [connect(), connect()];
  for (const channel of ["a", "b"]) bob.plane.subscribe(channel);
  await Promise.all([ann.ear.until("up"), bob.ear.until("up")]);
  await server.stop();
  await Promise.all([ann.ear.until("down"), bob.ear.until("down")]);
  ann.plane.publish("a", "into the void");
  bob.plane.unsubscribe("a");
  bob.plane.subscribe("c");
  await server.start();
  await Promise.all([ann.ear.until("up", 2), bob.ear.until("up", 2)]);
  for (const channel of ["a", "b", "c"]) ann.plane.publish(channel, `to ${channel}`);
  await bob.ear.until("message", 2);
  assert.deepEqual(bob.ear.events, ["up", "down", "up", "message", "message"]);
  assert.deepEqual(
    bob.ear.messages.map(({ text }) => text),
    ["to b", "to c"],
  );
  await Promise.all([ann.plane.close(), bob.plane.close()]);
});

test("a Redis that is not there at the start is reported once, and found when it comes up", async (t) => {
  lengthenTimeouts(t, 2000);
  await server.stop();
  const { plane, ear } = connect();
  plane.subscribe("a");
  await ear.until("down");
  await server.start();
  await ear.until("up");
  assert.deepEqual(ear.events, ["down", "up"]);
  assert.match(String(ear.causes[0]?.message), /^Redis is unreachable: .*ECONNREFUSED/);
  await plane.close();
});

fullTest("a Redis that holds its connections and never responds is given up", async () => {
  const { plane, ear } = connect();
  await ear.until("up");
  server.freeze();
  await ear.until("down");
  assert.match(String(ear.causes[0]?.message), /no response within \d+ ms/);
  await server.kill();
  await server.start();
  await ear.until("up", 2);
  await plane.close();
});

test("a wrong password is reported without the password, and tried again", async () => {
  const ear = new BackplaneLog();
  const url = server.url.replace("open-sesame", "wrong-secret");
  const plane = new RedisBackplane({ url, random }, ear);
  await ear.until("down");
  assert.match(String(ear.causes[0]?.message), /WRONGPASS/);
  assert.doesNotMatch(String(ear.causes[0]?.message), /secret/);
  await plane.close();
});

test("a close does not wait for a Redis that is not there", async () => {
  await server.stop();
  const { plane } = connect();
  await plane.close();
  await server.start();
});

test("a URL of another kind is a bad option, and is not repeated: there may be a password in it", () => {
  for (const url of ["http://u:secret@localhost", "secret", ""]) {
    assert.throws(
      () => new RedisBackplane({ url }, new BackplaneLog()),
      (error: Error) => "code" in error && error.code === "bad-option" && !error.message.includes("secret"),
    );
  }
});
