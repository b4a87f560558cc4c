import assert from "node:assert/strict";
import { test } from "node:test";
import { addressKey } from "#signaling/admission/client-address.ts";
import { GroupTable } from "#signaling/services/site-groups/group-table.ts";
import { complains } from "../../../support/signaling/bad-option.ts";
import { readGroups } from "../../../support/signaling/group-stage.ts";

test("an address is in the group with the longest prefix of its own family", () => {
  const table = new GroupTable(
    readGroups({
      desk: { networks: ["10.1.2.3", "2001:DB8:0:1::/64"] },
      rest: { networks: ["0.0.0.0/0"] },
      floor: { networks: ["10.1.2.0/23", "2001:db8::/47"] },
    }),
  );
  const rows = {
    "10.1.2.3": "desk",
    "::ffff:10.1.2.3": "desk",
    "10.1.3.255": "floor",
    "10.1.4.0": "rest",
    "2001:db8:0:1:a:b:c:d": "desk",
    "2001:db8:1::1": "floor",
    "2001:db8:2::1": undefined,
    "": undefined,
  };
  for (const [address, name] of Object.entries(rows))
    assert.equal(table.at(addressKey(address))?.name, name, address);
});

test("a bad table gets one error that names the place and the fix", () => {
  const networks = (...list: unknown[]) => ({ a: { networks: list } });
  const rows: [object | string, RegExp][] = [
    [[], /groups.json must hold a JSON object such as/],
    [{ "10.0.0.0/8": "a" }, /not a group's name/],
    [{ "@": {} }, /not a group's name/],
    ['{ "a": {},\n"a": {} }', /a appears a second time in line 2/],
    [{ a: ["10.0.0.0/8"] }, /takes an object/],
    [{ a: { network: [] } }, /did you mean networks/],
    [{ a: { networks: "10.0.0.0/8" } }, /networks of a in line 1 of groups.json must be a list/],
    [networks("10.0.0.0/33"), /not an address or a CIDR range/],
    [networks("10.0.0.*"), /not an address or a CIDR range/],
    [networks(7), /not an address or a CIDR range/],
    [networks("10.1.2.0/2"), /bits set beyond its prefix/],
    [networks("2001:db8::1"), /narrower than \/64/],
    [{ ...networks("10.0.0.0/8"), b: { networks: ["10.0.0.0/8"] } }, /is a network of a too/],
    [{ a: { mode: "dry-run" } }, /must be "on", "download-only" or "off"/],
    [{ a: { maxViewersPerAddress: 0 } }, /an integer, 1 or more/],
    [{ a: { downloadFrom: "b" }, b: {} }, /needs "mode": "download-only"/],
    [{ a: { mode: "download-only", downloadFrom: "a" } }, /must name another group/],
    [{ a: { mode: "download-only", downloadFrom: "b" } }, /must name another group/],
  ];
  for (const [table, pattern] of rows)
    assert.throws(() => readGroups(table), complains(pattern), `${pattern}`);
});
