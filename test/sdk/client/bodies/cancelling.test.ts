import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { neededFromPeers as neededFor } from "#sdk/client/bodies/cancelling.ts";

const rest = (mebibytes: number) => ({ start: MIB, end: (1 + mebibytes) * MIB });
const neededFromPeers = (range: ReturnType<typeof rest>, rate: number, query = "") =>
  neededFor(range, rate, `https://cdn.example/a.bin${query}`);

test("a response stays if the origin finishes it soon, is very fast, or has an unknown rate", () => {
  assert.equal(neededFromPeers(rest(2), MIB), undefined);
  assert.equal(neededFromPeers(rest(1000), 25 * MIB), undefined);
  assert.equal(neededFromPeers(rest(1000), Number.POSITIVE_INFINITY), undefined);
});

test("peers need all of a short rest, and only the beginning of a long one", () => {
  assert.deepEqual(neededFromPeers(rest(3), MIB), rest(3));
  assert.deepEqual(neededFromPeers(rest(1000), MIB), rest(8));
  assert.deepEqual(neededFromPeers(rest(1000), MIB, "?token=1"), rest(1000));
});

test("a site that waits for peers cancels any rest but an empty one", () => {
  assert.deepEqual(neededFromPeers(rest(0.01), 0), rest(0.01));
  assert.equal(neededFromPeers(rest(0), 0), undefined);
});
