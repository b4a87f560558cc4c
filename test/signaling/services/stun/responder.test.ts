import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "@rivulet/sdk/protocol";
import { type StunRates, StunResponder } from "#signaling/services/stun/responder.ts";
import { fullTest } from "#test/support/full.ts";
import { bindingRequest } from "../../../support/signaling/stun-client.ts";

const REQUEST = bindingRequest();

function stage(rates: StunRates) {
  const responder = new StunResponder(rates, seededRandom(1));
  /** How many of `count` requests get a response. */
  const served = (address: string, count: number, now = 0) =>
    Array.from({ length: count }, () => responder.respond(REQUEST, { address, port: 5000 }, now)).filter(
      ({ response }) => response,
    ).length;
  return { responder, served };
}

test("an address gets its burst and then its rate, and takes nothing from others", () => {
  const { served } = stage({ stunRate: 50, stunAddressRate: 10 });
  assert.equal(served("192.0.2.1", 1000), 20);
  assert.equal(served("192.0.2.2", 1000), 20);
  assert.equal(served("192.0.2.3", 1000), 10, "the rate of all");
  assert.equal(served("192.0.2.1", 1000, 1000), 10);
});

test("an IPv6 /64 counts as one address", () => {
  const { served } = stage({ stunRate: 1000, stunAddressRate: 10 });
  assert.deepEqual(
    ["2001:db8::1", "2001:db8::2", "2001:db8:0:1::1"].map((address) => served(address, 20)),
    [20, 0, 20],
  );
});

fullTest("very many sources neither grow the table beyond its size nor reset a source's limit", () => {
  const { responder, served } = stage({ stunRate: 10_000_000, stunAddressRate: 10 });
  served("192.0.2.1", 20);
  for (let n = 0; n < 100_000; n++) served(`10.${n >> 16}.${(n >> 8) & 255}.${n & 255}`, 1);
  assert.ok(responder.buckets > 45_000 && responder.buckets <= 65_536, String(responder.buckets));
  assert.equal(served("192.0.2.1", 1), 0);
});

test("junk, and a request from port 0, get nothing and use up nothing", () => {
  const { responder, served } = stage({ stunRate: 1, stunAddressRate: 1 });
  const address = "192.0.2.1";
  assert.deepEqual(responder.respond(Buffer.from("junk"), { address, port: 1 }, 0), { result: "malformed" });
  assert.deepEqual(responder.respond(REQUEST, { address, port: 0 }, 0), { result: "malformed" });
  assert.equal(served(address, 1), 1);
});
