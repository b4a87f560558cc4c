import assert from "node:assert/strict";
import { test } from "node:test";
import { fromHex, toHex } from "#sdk/base/bytes.ts";
import {
  isShareMessage,
  readShareMessage,
  type ShareMessage,
  writeShareMessage,
} from "#sdk/share/format/messages.ts";

const fill = (length: number, value: number) => new Uint8Array(length).fill(value);

/** The bytes of each message, as in contributing/protocol/share.md. */
const VECTORS: readonly (readonly [string, ShareMessage])[] = [
  [`8003${"11".repeat(32)}`, { type: "greeting", version: 3, nonce: fill(32, 0x11) }],
  [`81${"22".repeat(32)}${"33".repeat(32)}`, { type: "proof", knows: fill(32, 0x22), bound: fill(32, 0x33) }],
  ["8203", { type: "refusal", reason: "intercepted" }],
  ["830000000500000007", { type: "ask", listingFrom: 5, hashesFrom: 7 }],
  ["83ffffffff00000400", { type: "ask", listingFrom: undefined, hashesFrom: 1024 }],
  ["840000000500000003aabb", { type: "listing", length: 5, offset: 3, bytes: fromHex("aabb") }],
  ["840000000000000000", { type: "listing", length: 0, offset: 0, bytes: new Uint8Array(0) }],
  [
    `8500000009${"44".repeat(64)}${"55".repeat(64)}`,
    { type: "hashes", signed: { first: 9, signature: fill(64, 0x44), hashes: fill(64, 0x55) } },
  ],
  ["8601000000037b7d", { type: "stripe", from: "dialler", stripe: 3, signal: {} }],
  ["8602000000007b2261223a317d", { type: "stripe", from: "answerer", stripe: 0, signal: { a: 1 } }],
  ["87000000090000c000", { type: "ask-remainder", piece: 9, offset: 49_152 }],
  [
    "88000000090000000500000003aabb",
    { type: "remainder", piece: 9, length: 5, offset: 3, bytes: fromHex("aabb") },
  ],
  ["89", { type: "settled" }],
];

test("messages are written and read in their documented layout", () => {
  for (const [hex, message] of VECTORS) {
    assert.equal(toHex(writeShareMessage(message)), hex);
    assert.deepEqual(readShareMessage(fromHex(hex)), message);
    assert.ok(isShareMessage(fromHex(hex)));
  }
});

test("of a later version's hello, only the version is read", () => {
  const read = readShareMessage(fromHex("8002abcdef"));
  assert.deepEqual([read.type, read.type === "greeting" && read.version], ["greeting", 2]);
});

test("a message with a wrong length, over a limit, or of an unknown type is refused", () => {
  const bad = [
    "80",
    `8003${"11".repeat(31)}`,
    `81${"22".repeat(63)}`,
    "82",
    "8300000005",
    "8400000005",
    "840000000500000004aabb",
    `8402000001${"00".repeat(4)}aa`,
    `8500000009${"44".repeat(64)}`,
    `8500000009${"44".repeat(64)}${"55".repeat(33)}`,
    `8500000009${"44".repeat(64)}${"55".repeat(32 * 1025)}`,
    "86",
    "8603000000007b7d",
    "8601000000007b",
    "8601000000006e756c6c",
    `8601000000007b${"20".repeat(16_383)}7d`,
    "87",
    "88000000090000000500000004aabb",
    "88000000090100000000000000aa",
    "8900",
    "8a",
    "ff00",
  ];
  for (const hex of bad)
    assert.throws(() => readShareMessage(fromHex(hex)), { name: "RivuletError" }, hex.slice(0, 20));
});

test("frames of the engine are no share messages", () => {
  for (let code = 0; code < 0x80; code++) assert.equal(isShareMessage(Uint8Array.of(code)), false);
  assert.equal(isShareMessage(new Uint8Array(0)), false);
});
