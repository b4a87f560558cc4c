import assert from "node:assert/strict";
import { test } from "node:test";
import { fromHex, toHex } from "#sdk/base/bytes.ts";
import { parsePeerId } from "#sdk/base/ids.ts";
import { seededRandom } from "#sdk/base/random.ts";
import { type NetworkFrame, readNetworkFrame, writeNetworkFrame } from "#sdk/protocol/network-frame.ts";

const [A, B, C] = ["aa", "bb", "cc"].map((byte) => parsePeerId(byte.repeat(16)));
const header = { handle: 0, request: 7 };
const envelope = { ...header, to: A, path: [B], route: [C] };
const HEADER = "00 0000 00000007";
const ENVELOPE = `${HEADER} ${A} 01${B} 01${C}`;
const holder = { nodeId: A, via: B, peer: C, complete: true };
const hit = { name: "é", url: "http://a", manifest: undefined, sizeBytes: 2 ** 32 + 5 };

const VECTORS = [
  [{ ...header, type: "neighbours", member: true, nodeIds: [A, B] }, `20 ${HEADER} 01 02${A}${B}`],
  [{ ...header, type: "taken" }, `21 ${HEADER}`],
  [{ ...header, type: "alive" }, `22 ${HEADER}`],
  [{ ...envelope, type: "locate" }, `23 ${ENVELOPE}`],
  [{ ...envelope, type: "located", hasRoom: true, nodeIds: [C] }, `24 ${ENVELOPE} 01 01${C}`],
  [{ ...envelope, type: "note", holder }, `25 ${ENVELOPE} ${A}${B}${C}01`],
  [{ ...envelope, type: "seek" }, `26 ${ENVELOPE}`],
  [
    { ...envelope, type: "sought", steps: 9, last: false, holders: [holder] },
    `27 ${ENVELOPE} 09 00 01${A}${B}${C}01`,
  ],
  [
    { ...envelope, type: "carry", dial: "0102030405060708", purpose: "swarm", signal: fromHex("7b7d") },
    `28 ${ENVELOPE} 0102030405060708 03 7b7d`,
  ],
  [{ ...envelope, type: "query", budget: 128, most: 20, words: "alps" }, `29 ${ENVELOPE} 80 14 0004616c7073`],
  [
    { ...envelope, type: "hits", spent: 1, hits: [hit] },
    `2a ${ENVELOPE} 01 01 0002c3a9 0008687474703a2f2f61 0000 000100000005`,
  ],
] as const;

const bytesOf = (hex: string) => fromHex(hex.replaceAll(" ", ""));
const write = (frame: object) => writeNetworkFrame(frame as NetworkFrame).slice();

for (const [frame, hex] of VECTORS)
  test(`${frame.type} has the bytes of its layout`, () => {
    assert.equal(toHex(write(frame)), toHex(bytesOf(hex)));
    assert.deepEqual(readNetworkFrame(bytesOf(hex)), frame);
  });

test("a frame over a limit, or with invalid UTF-8, is malformed", () => {
  for (const bytes of [
    write({ ...header, type: "neighbours", member: true, nodeIds: Array(17).fill(A) }),
    write({ ...envelope, type: "seek", path: Array(33).fill(A) }),
    write({ ...VECTORS[7][0], holders: Array(17).fill(holder) }),
    write({ ...VECTORS[8][0], signal: new Uint8Array(16_385) }),
    write({ ...VECTORS[9][0], words: "x".repeat(1025) }),
    write({ ...VECTORS[9][0], most: 51 }),
    write({ ...VECTORS[10][0], hits: Array(20).fill({ ...hit, name: "x".repeat(1000) }) }),
    bytesOf(`29 ${ENVELOPE} 80 14 0001ff`),
    bytesOf(`22 ${HEADER} 00`),
    bytesOf(`7f ${HEADER}`),
  ])
    assert.throws(() => readNetworkFrame(bytes), { code: "frame-malformed" });
});

test("a hit has no URL that could run in a page", () => {
  const hits = [{ ...hit, url: "javascript:alert(1)//http://a", manifest: "data:text/html,x" }];
  assert.deepEqual(readNetworkFrame(write({ ...VECTORS[10][0], hits })), {
    ...VECTORS[10][0],
    hits: [{ ...hit, url: undefined }],
  });
});

test("a changed frame is malformed, or can be passed on without offence", () => {
  const random = seededRandom(1);
  let passed = 0;
  for (let round = 0; round < 300; round++)
    for (const [, hex] of VECTORS) {
      const bytes = bytesOf(hex);
      bytes[random.below(bytes.length)] = random.below(256);
      let frame: NetworkFrame;
      try {
        frame = readNetworkFrame(bytes);
      } catch (error) {
        assert.equal((error as { code: string }).code, "frame-malformed");
        continue;
      }
      assert.deepEqual(readNetworkFrame(write(frame)), frame);
      passed++;
    }
  assert.ok(passed > 1000);
});
