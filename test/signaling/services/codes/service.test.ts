import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConnectionId, Outgoing } from "#signaling/outgoing.ts";
import { Codes } from "#signaling/services/codes/service.ts";
import { identity } from "#test/support/signaling/identities.ts";
import { type Newcomer, readText, Stage } from "#test/support/signaling/stage.ts";

const LIFETIME_MS = 600_000;

class CodeStage extends Stage {
  readonly codes = this.core.services.add(new Codes(this.core));
}

function greet(stage: Stage, who: number, newcomer: Newcomer = {}): ConnectionId {
  const connection = stage.connect(newcomer);
  stage.hello(connection, identity(who));
  return connection;
}

/** The last message, as its error code or its type, after its recipient. */
function outcome(outgoing: readonly Outgoing[]): string {
  const { type, code } = JSON.parse(readText(outgoing.at(-1)));
  return `${outgoing.at(-1)?.to} ${code ?? type}`;
}

function open(stage: Stage, sender: ConnectionId): number {
  return JSON.parse(readText(stage.send(sender, { type: "code-open" })[0])).number;
}

function guess(stage: Stage, receiver: ConnectionId, number: number): string {
  return outcome(stage.send(receiver, { type: "code-guess", number, data: "AA" }));
}

test("a number takes one guess, and each end may send two messages", () => {
  const stage = new CodeStage();
  const [sender, receiver, other] = [greet(stage, 1), greet(stage, 2), greet(stage, 3)];
  const number = open(stage, sender);
  const data = (from: ConnectionId): string => outcome(stage.send(from, { type: "code-data", data: "AA" }));
  assert.equal(guess(stage, receiver, number), `${sender} code-data`);
  assert.equal(guess(stage, other, number), `${other} unknown-code`);
  assert.deepEqual([other, sender, receiver, sender, receiver, sender].map(data), [
    `${other} unknown-code`,
    `${receiver} code-data`,
    `${sender} code-data`,
    `${receiver} code-data`,
    `${receiver} unknown-code`,
    `${sender} unknown-code`,
  ]);
});

for (const [options, lifetimeMs] of [
  [{}, LIFETIME_MS],
  [{ codeLifetimeMs: 60_000 }, 60_000],
] as const)
  test(`a code expires after ${lifetimeMs} ms, and its number goes to nobody else for another lifetime`, () => {
    const stage = new CodeStage(options);
    const [sender, other] = [greet(stage, 1), greet(stage, 2)];
    const number = open(stage, sender);
    const claimAt = (now: number): string => {
      stage.now = now;
      stage.sweep();
      return outcome(stage.send(other, { type: "code-open", number }));
    };
    stage.now = lifetimeMs;
    assert.equal(guess(stage, other, number), `${other} unknown-code`);
    assert.equal(claimAt(2 * lifetimeMs - 1), `${other} code-taken`);
    assert.equal(claimAt(2 * lifetimeMs), `${other} code-opened`);
  });

test("a sender that reconnects gets its number back, even before its old connection has closed", () => {
  const stage = new CodeStage();
  const [old, receiver] = [greet(stage, 1), greet(stage, 2)];
  const number = open(stage, old);
  const sender = greet(stage, 1);
  assert.equal(guess(stage, receiver, number), `${receiver} unknown-code`);
  assert.equal(outcome(stage.send(sender, { type: "code-open", number })), `${sender} code-opened`);
  stage.disconnect(old);
  assert.equal(guess(stage, receiver, number), `${sender} code-data`);
});

test("numbers differ, and have three digits until a hundred are reserved", () => {
  const stage = new CodeStage({ codesPerMinute: 1000 });
  const sender = greet(stage, 1);
  const numbers = Array.from({ length: 400 }, () => open(stage, sender));
  assert.equal(new Set(numbers).size, 400);
  const digits = (some: number[]): number => String(Math.max(...some)).length;
  assert.deepEqual([digits(numbers.slice(0, 100)), digits(numbers)], [3, 4]);
});

test("guesses are limited per address and per token holder, across connections", () => {
  const stage = new CodeStage({ codeGuessesPerMinute: 2 });
  let who = 0;
  const attempt = (address: string, holder?: string): string | undefined =>
    guess(stage, greet(stage, ++who, { address, permissions: { holder } }), 5).split(" ")[1];
  const limited = ["unknown-code", "unknown-code", "too-many-guesses"];
  assert.deepEqual(
    [1, 2, 3].map(() => attempt("192.0.2.1")),
    limited,
  );
  assert.deepEqual(
    [2, 3, 4].map((host) => attempt(`192.0.2.${host}`, "ann")),
    limited,
  );
  stage.now += 30_000;
  assert.deepEqual(
    [1, 2].map(() => attempt("192.0.2.1")),
    limited.slice(1),
  );
});

test("messages about codes need a hello, a valid number and base64url", () => {
  const stage = new CodeStage();
  const stranger = stage.connect();
  assert.equal(outcome(stage.send(stranger, { type: "code-open" })), `${stranger} not-greeted`);
  const client = greet(stage, 1);
  const wrong = [
    { type: "code-open", number: 0 },
    { type: "code-guess", number: "7", data: "" },
    { type: "code-guess", number: 7 },
    { type: "code-data", data: "a b" },
    { type: "code-data", data: "a".repeat(4097) },
  ];
  for (const message of wrong)
    assert.equal(outcome(stage.text(client, JSON.stringify(message))), `${client} malformed`);
});
