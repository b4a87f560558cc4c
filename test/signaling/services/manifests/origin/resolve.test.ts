import assert from "node:assert/strict";
import { test } from "node:test";
import { ipv4Behind, pinnedLookup } from "#signaling/services/manifests/origin/resolve.ts";

/** A network's resolver: gives this for the name that has no IPv6 address of its own. */
const network =
  (...probes: readonly string[]) =>
  async (hostname: string) => {
    assert.equal(hostname, "ipv4only.arpa");
    return [{ address: "192.0.0.170", family: 4 }, ...probes.map((address) => ({ address, family: 6 }))];
  };

/** 192.0.2.33 behind prefixes of each length: the examples of RFC 6052 \u00a72.4, and the name of RFC 7050 behind the same. */
const EXAMPLES = [
  ["2001:db8:c000:221::", "2001:db8:c000:aa::"],
  ["2001:db8:1c0:2:21::", "2001:db8:1c0:0:aa::"],
  ["2001:db8:122:c000:2:2100::", "2001:db8:122:c000:0:aa00::"],
  ["2001:db8:122:3c0:0:221::", "2001:db8:122:3c0:0:aa::"],
  ["2001:db8:122:344:c0:2:2100::", "2001:db8:122:344:c0:0:aa00::"],
  ["2001:db8:122:344::192.0.2.33", "2001:db8:122:344::192.0.0.170"],
] as const;

test("the IPv4 address behind an IPv6 one is found by what the network's resolver makes up", async () => {
  for (const [address, probe] of EXAMPLES) {
    assert.equal(await ipv4Behind(address, network(probe)), "192.0.2.33", address);
    assert.equal(await ipv4Behind("2001:db9::1", network(probe)), undefined);
    assert.equal(await ipv4Behind(address, network()), undefined);
  }
  assert.equal(await ipv4Behind("2001:db8::1", () => Promise.reject(new Error("no such name"))), undefined);
});

test("a resolver that never responds is not waited for", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const found = ipv4Behind("2001:db8::1", () => new Promise(() => {}));
  t.mock.timers.tick(2000);
  assert.equal(await found, undefined);
});

/** What a socket gets for a name that has this address, where NAT64 has this prefix. */
function look(address: string, prefix: string): Promise<unknown> {
  const answer = network(`${prefix}192.0.0.171`);
  const resolve = async (hostname: string) =>
    hostname === "site.example" ? [{ address, family: 6 }] : answer(hostname);
  return new Promise((settle) => {
    pinnedLookup({ resolve, allowPrivate: false })("site.example", {}, (error, found) =>
      settle(error?.code ?? found),
    );
  });
}

test("behind a network's own prefix, public addresses are allowed and private ones are refused", async () => {
  for (const prefix of ["64:ff9b:1::", "2a00:1:2:3:4:5:"]) {
    assert.equal(await look(`${prefix}8.8.8.8`, prefix), `${prefix}8.8.8.8`);
    for (const inner of ["10.0.0.1", "127.0.0.1", "169.254.169.254"])
      assert.equal(await look(prefix + inner, prefix), "RIVULET_ADDRESS_REFUSED", prefix + inner);
  }
  assert.equal(await look("64:ff9b:1::8.8.8.8", "2a00::"), "RIVULET_ADDRESS_REFUSED", "not this network's");
  assert.equal(
    await look("fd00::8.8.8.8", "fd00::"),
    "RIVULET_ADDRESS_REFUSED",
    "inner machines may be there",
  );
});
