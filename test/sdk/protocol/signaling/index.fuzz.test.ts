import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeClientMessage, decodeServerMessage, RivuletError } from "#sdk/protocol/signaling/index.ts";
import { fc } from "#test/support/fast-check.ts";
import { isFull } from "#test/support/full.ts";
import { SEED } from "#test/support/seeds.ts";
import { hostileText } from "#test/support/signaling/hostile.ts";

const RUNS = isFull ? 30_000 : 3000;
const OUTCOMES = ["message-malformed", "message-too-large", "message-unknown-type", "read"];

/** The outcome of a text. Any error but the three that the decoders document fails the test. */
function outcome(decode: (text: string) => unknown, text: string): string {
  try {
    decode(text);
    return "read";
  } catch (error) {
    assert.ok(error instanceof RivuletError, `not a RivuletError: ${error}`);
    assert.ok(OUTCOMES.includes(error.code), error.code);
    return error.code;
  }
}

for (const [name, decode] of [
  ["a peer's", decodeClientMessage],
  ["a server's", decodeServerMessage],
] as const) {
  test(`${RUNS} hostile strings decoded as ${name} message throw only the protocol's own errors (seed ${SEED})`, async () => {
    const seen = new Set<string>();
    // A small limit, so that texts over it are not the slow part.
    const property = fc.property(
      hostileText(),
      (text) => void seen.add(outcome((it) => decode(it, 4096), text)),
    );
    await fc.assert(property, { numRuns: RUNS });
    assert.deepEqual([...seen].sort(), OUTCOMES, "the texts did not reach every outcome");
    assert.equal(Object.hasOwn(Object.prototype, "polluted"), false);
  });
}
