import assert from "node:assert/strict";
import { test } from "node:test";
import { formatAddress, nodeIdOf, parseAddress } from "#sdk/overlay/address.ts";

const certificate = `${"fb".repeat(16)}${"01".repeat(16)}`;
const HASH = Buffer.from(certificate, "hex").toString("base64url");

test("an address is read, written as it was, and gives a node id", () => {
  for (const written of ["203.0.113.7", "[2001:db8::7]", "[::1]", "[2001:db8:1:2:3:4:5:6]"]) {
    const text = `${written}:4433/${HASH}`;
    const address = parseAddress(text);
    assert.deepEqual(address, { host: written.replace(/[[\]]/g, ""), port: 4433, certificate });
    assert.equal(formatAddress(address), text);
    assert.equal(nodeIdOf(address), "fb".repeat(16));
  }
});

test("the error for a wrong address names the wrong part", () => {
  const hosts = [
    "seed.example",
    "",
    "0.0.0.0",
    "1.2.3",
    "1.2.3.256",
    "1.2.3.04",
    "1.2.3.4\r\na=x",
    "[::]",
    "[1::2::3]",
    "[1:2]",
    "[fe80::1%eth0]",
  ];
  const cases: [RegExp, unknown[]][] = [
    [
      /must be a string such as/,
      [
        undefined,
        7,
        Symbol(),
        "",
        "1.2.3.4:1",
        `1.2.3.4/${HASH}`,
        `::1:1/${HASH}`,
        `udp://1.2.3.4:1/${HASH}`,
      ],
    ],
    [/IP address: browsers cannot dial host names/, hosts.map((host) => `${host}:1/${HASH}`)],
    [/port from 1 to 65535/, [0, 65_536].map((port) => `1.2.3.4:${port}/${HASH}`)],
    [/43 characters/, ["", HASH.slice(1), `${HASH}=`, certificate].map((hash) => `1.2.3.4:1/${hash}`)],
  ];
  for (const [message, texts] of cases)
    for (const text of texts)
      assert.throws(() => parseAddress(text), { code: "bad-option", message }, String(text));
});
