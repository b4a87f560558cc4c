import assert from "node:assert/strict";
import type { LookupAddress } from "node:dns";
import { test } from "node:test";
import { isRefusedLiteral, pinnedLookup } from "#signaling/services/manifests/origin/resolve.ts";

const FOUR = { address: "93.184.215.14", family: 4 };
const SIX = { address: "2606:2800:21f:cb07:6820:80da:af6b:8b2c", family: 6 };

/** What a socket gets of a name: addresses, or the code or the message of an error. */
function look(addresses: readonly LookupAddress[], options: object, allowPrivate = false): Promise<unknown> {
  const lookup = pinnedLookup({ resolve: async () => addresses, allowPrivate });
  return new Promise((resolve) => {
    lookup("site.example", options, (error, address, family) => {
      if (error) resolve(error.code ?? error.message);
      else resolve(typeof address === "string" ? [address, family] : address);
    });
  });
}

test("a socket gets one address or all, of the family that it asks for", async () => {
  const both = [FOUR, SIX];
  assert.deepEqual(await look(both, {}), [FOUR.address, 4]);
  assert.deepEqual(await look(both, { all: true }), both);
  assert.deepEqual(await look(both, { family: 6 }), [SIX.address, 6]);
  assert.deepEqual(await look(both, { family: "IPv6", all: true }), [SIX]);
  assert.match(String(await look([FOUR], { family: 6 })), /has no address/);
  assert.match(String(await look([], { all: true })), /has no address/);
});

test("a name with one address that is not public gives none, unless the operator allows that", async () => {
  const mixed = [FOUR, { address: "127.0.0.1", family: 4 }];
  for (const options of [{}, { all: true }, { family: 4 }])
    assert.equal(await look(mixed, options), "RIVULET_ADDRESS_REFUSED");
  assert.deepEqual(await look(mixed, { all: true }, true), mixed);
});

test("on a network that has IPv6 only, an origin's address is judged by the IPv4 address in it", async () => {
  const nat64 = (address: string) => [{ address: `64:ff9b::${address}`, family: 6 }];
  const open = nat64(FOUR.address);
  assert.deepEqual(await look(open, { all: true }), open);
  for (const address of ["10.0.0.1", "169.254.169.254", "7f00:1"])
    assert.equal(await look(nat64(address), { all: true }), "RIVULET_ADDRESS_REFUSED", address);
});

test("a host that is written as an address is judged as one, a name is not", () => {
  const isRefused = (host: string) => isRefusedLiteral(new URL(`http://${host}/`), false);
  for (const host of ["10.0.0.1", "0x0a.1", "[::1]", "[64:ff9b::a00:1]", "[::ffff:10.0.0.1]"])
    assert.ok(isRefused(host), host);
  for (const host of [FOUR.address, `[${SIX.address}]`, "site.example"]) assert.ok(!isRefused(host), host);
});
