import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type ClusterMessage,
  decodeClusterMessage,
  encodeClusterMessage,
  MAX_CHANGES,
  MAX_CLUSTER_MESSAGE_LENGTH,
  messageStart,
  type Scope,
} from "#signaling/cluster/messages.ts";
import { fc } from "#test/support/fast-check.ts";
import { isFull } from "#test/support/full.ts";

const sender = "0123456789abcdef";
const swarm = `w:${"a".repeat(40)}`;
const puts = [{ peer: "ann", entry: { complete: true }, isNews: true }];

const MESSAGES: readonly (readonly [Scope, ClusterMessage])[] = [
  ["all", { type: "beat", epoch: 3 }],
  ["all", { type: "goodbye" }],
  ["swarm", { type: "who" }],
  ["swarm", { type: "news", base: 0, version: 4, puts, gone: ["bob"] }],
  [
    "swarm",
    { type: "snapshot", version: 4, part: 1, parts: 2, puts: [{ peer: "a", entry: 1, isNews: false }] },
  ],
  ["process", { type: "check", swarms: [[swarm, 0]] }],
  ["process", { type: "versions", at: 9, swarms: [[`r:${"b".repeat(64)}`, 7]] }],
  ["process", { type: "ask", swarms: [swarm] }],
  ["process", { type: "again", members: [[swarm, "ann"]] }],
  ["process", { type: "carry", payload: { to: "ann", signal: { sdp: "é" } } }],
];

for (const [scope, message] of MESSAGES) {
  test(`${message.type} is read as it was written, on its own kind of channel only`, () => {
    const text = encodeClusterMessage(sender, message);
    assert.ok(text.startsWith(messageStart(sender)));
    assert.deepEqual(decodeClusterMessage(text, scope), { sender, message });
    for (const other of ["all", "swarm", "process"] as const) {
      if (other !== scope) assert.equal(decodeClusterMessage(text, other), undefined);
    }
  });
}

const WRONG: Readonly<Record<string, readonly [Scope, string]>> = {
  "no JSON": ["all", `${messageStart(sender)}`],
  "no object": ["all", "[1]"],
  null: ["all", "null"],
  "another version": ["all", `{"v":1,"home":"${sender}","type":"goodbye"}`],
  "no process": ["all", `${messageStart("ANN")}"type":"goodbye"}`],
  "an epoch that is not an integer": ["all", `${messageStart(sender)}"type":"beat","epoch":1.5}`],
  "an unknown type": ["all", `${messageStart(sender)}"type":"shout","epoch":1}`],
  "news that lead backwards": [
    "swarm",
    `${messageStart(sender)}"type":"news","base":4,"version":4,"puts":[],"gone":[]}`,
  ],
  "a part beyond the last": [
    "swarm",
    `${messageStart(sender)}"type":"snapshot","version":1,"part":2,"parts":2,"puts":[]}`,
  ],
  "a snapshot without end": [
    "swarm",
    `${messageStart(sender)}"type":"snapshot","version":1,"part":0,"parts":1001,"puts":[]}`,
  ],
  "a member without a name": [
    "swarm",
    `${messageStart(sender)}"type":"news","base":0,"version":1,"puts":[["",{},1]],"gone":[]}`,
  ],
  "a member that is no list": [
    "swarm",
    `${messageStart(sender)}"type":"news","base":0,"version":1,"puts":[{}],"gone":[]}`,
  ],
  "a swarm of another kind": ["process", `${messageStart(sender)}"type":"ask","swarms":["r:abc"]}`],
  "a version below nothing": ["process", `${messageStart(sender)}"type":"check","swarms":[["${swarm}",-1]]}`],
};

for (const [what, [scope, text]] of Object.entries(WRONG)) {
  test(`${what} is not a message`, () => assert.equal(decodeClusterMessage(text, scope), undefined));
}

test("a list that is too long, and a message that is too long, are not read", () => {
  const many = Array.from({ length: MAX_CHANGES + 1 }, (_, i) => ({ peer: `${i}`, entry: 0, isNews: true }));
  const news = encodeClusterMessage(sender, { type: "news", base: 0, version: 1, puts: many, gone: [] });
  assert.equal(decodeClusterMessage(news, "swarm"), undefined);
  const payload = "x".repeat(MAX_CLUSTER_MESSAGE_LENGTH);
  assert.equal(
    decodeClusterMessage(encodeClusterMessage(sender, { type: "carry", payload }), "process"),
    undefined,
  );
});

test("whatever JSON comes in any field, it is read or it is not, and nothing is thrown", async () => {
  const fields = [
    "epoch",
    "base",
    "version",
    "puts",
    "gone",
    "part",
    "parts",
    "swarms",
    "members",
    "at",
    "home",
    "type",
  ];
  await fc.assert(
    fc.property(
      fc.constantFrom(...MESSAGES),
      fc.constantFrom(...fields, "__proto__"),
      fc.json({ maxDepth: 3 }),
      ([scope, message], field, json) => {
        const text = encodeClusterMessage(sender, message);
        decodeClusterMessage(`${text.slice(0, -1)},"${field}":${json}}`, scope);
      },
    ),
    { numRuns: isFull ? 2000 : 500 },
  );
});
