import assert from "node:assert/strict";
import { test } from "node:test";
import { fromHex, toHex } from "#sdk/base/bytes.ts";
import { type Frame, readFrames, writeFrame } from "#sdk/room/mesh/frames.ts";

const [author, other, SIGNATURE, KEYS] = [
  "f1".repeat(16),
  "02".repeat(16),
  "55".repeat(64),
  "66".repeat(130),
];
const [signature, keys, body] = [fromHex(SIGNATURE), fromHex(KEYS), fromHex("beef")];
const [ONE, TWO, THREE] = ["000000000001", "000000000002", "000000000003"];

const VECTORS: [Frame, string][] = [
  [
    { type: "hello", signature, ageMs: 2 ** 40 + 258, keys, state: body },
    `90 00ca ${SIGNATURE} 010000000102 ${KEYS} beef`,
  ],
  [{ type: "full", reason: fromHex("01") }, "91 0001 01"],
  [{ type: "ping" }, "92 0000"],
  [{ type: "bye", author, version: 1, next: 2 }, `93 001c ${author} ${ONE} ${TWO}`],
  [
    {
      type: "record",
      signature,
      author,
      version: 1,
      keys,
      peer: other,
      start: 2,
      ageMs: 3,
      neighbours: other,
    },
    `94 0104 ${SIGNATURE} ${author} ${ONE} ${KEYS} ${other} ${TWO} ${THREE} ${other}`,
  ],
  [
    { type: "card", signature, author, version: 1, slot: 2, body },
    `95 0059 ${SIGNATURE} ${author} ${ONE} 02 beef`,
  ],
  [{ type: "entry", signature, author, number: 1, body }, `96 0058 ${SIGNATURE} ${author} ${ONE} beef`],
  [{ type: "follow", author, from: 1, version: 2, repair: 1 }, `97 001d ${author} ${ONE} ${TWO} 01`],
  [{ type: "unfollow", author }, `98 0010 ${author}`],
  [{ type: "having", author, first: 1, next: 2, version: 3 }, `99 0022 ${author} ${ONE} ${TWO} ${THREE}`],
  [{ type: "sealed", from: author, to: other, hops: 1, body }, `9a 0023 ${author} ${other} 01 beef`],
  [{ type: "packet", first: 1, number: 2, ack: 3, body }, `9b 0014 ${ONE} ${TWO} ${THREE} beef`],
  [
    { type: "part", kind: 2, isJson: 1, request: 1, total: 2, offset: 3, name: "ä", body },
    `9c 0019 02 01 ${ONE} ${TWO} ${THREE} 02c3a4 beef`,
  ],
  [{ type: "introduction", body }, "9d 0002 beef"],
  [{ type: "wait" }, "9e 0000"],
];

for (const [frame, spaced] of VECTORS)
  test(`${frame.type} has the bytes of contributing/protocol/room.md, and is refused when cut off`, () => {
    const hex = spaced.replaceAll(" ", "");
    assert.equal(toHex(writeFrame(frame)), hex);
    assert.deepEqual(readFrames(fromHex(hex + hex)), [frame, frame]);
    for (let length = 2; length < hex.length; length += 2)
      assert.throws(() => readFrames(fromHex(hex.slice(0, length))), { code: "protocol-violation" });
  });

test("types and fields of later versions are skipped", () => {
  assert.deepEqual(readFrames(fromHex("f00002beef920001ff910000")), [
    { type: "ping" },
    { type: "full", reason: fromHex("") },
  ]);
});
