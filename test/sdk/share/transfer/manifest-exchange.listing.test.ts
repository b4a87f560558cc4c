import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { second } from "#sdk/base/time.ts";
import type { ManifestMessage } from "#sdk/share/format/messages.ts";
import { MAX_LISTING_PART_BYTES as PART } from "#sdk/share/format/messages.ts";
import { ListingExchange } from "#sdk/share/transfer/manifest-exchange.ts";
import { testPeer } from "../../../support/share/test-peer.ts";

type Part = Extract<ManifestMessage, { readonly type: "listing" }>;

function newcomer(t: TestContext) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const whole: Uint8Array[] = [];
  const exchange = new ListingExchange({ listing: undefined }, (_, listing) => whole.push(listing));
  t.after(() => exchange.stop());
  return { exchange, whole, later: (ms: number) => t.mock.timers.tick(ms) };
}

const part = (offset: number, length: number, bytes = Math.min(PART, length - offset)): Part => ({
  type: "listing",
  length,
  offset,
  bytes: new Uint8Array(bytes).fill(offset / PART + 1),
});

test("each part of the listing is sent to a peer once, however often it asks", () => {
  const listing = new Uint8Array(10 * PART + 5);
  const exchange = new ListingExchange({ listing }, () => undefined);
  const greedy = testPeer();
  exchange.join(greedy);
  for (let turn = 0; turn < 1000; turn++) exchange.respond(greedy, 0);
  assert.deepEqual(
    greedy.parts.map(({ offset }) => offset),
    [0, PART, 2 * PART, 3 * PART],
  );
  for (let from = 0; from <= 12 * PART; from += PART) exchange.respond(greedy, from);
  assert.equal(
    greedy.parts.reduce((sum, { bytes }) => sum + bytes.byteLength, 0),
    listing.byteLength,
  );
  exchange.stop();
});

test("another peer is asked when one sends nothing or is very slow", (t) => {
  const { exchange, later } = newcomer(t);
  const [silent, slow, honest] = [testPeer(), testPeer(), testPeer()];
  for (const each of [silent, slow, honest]) exchange.join(each);
  assert.deepEqual([silent.asks, slow.asks, honest.asks], [[0], [], []]);
  later(5 * second);
  assert.deepEqual([slow.asks, honest.asks], [[0], []]);
  // At this speed, the listing would take an hour.
  exchange.receivePart(slow, part(0, 700 * PART));
  later(5 * second);
  assert.deepEqual(honest.asks, [0]);
});

test("another peer is asked when one stops halfway; parts from peers that were not asked are ignored", (t) => {
  const { exchange, whole, later } = newcomer(t);
  const [promising, other] = [testPeer(), testPeer()];
  exchange.join(promising);
  exchange.join(other);
  exchange.receivePart(other, part(0, 4));
  assert.equal(whole.length, 0);
  exchange.receivePart(promising, part(0, 2 * PART));
  later(5 * second);
  assert.deepEqual(other.asks, []);
  later(5 * second);
  assert.deepEqual(other.asks, [0]);
});

test("while a peer sends steadily, no other is asked, and no part is requested twice", (t) => {
  const { exchange, whole, later } = newcomer(t);
  const [steady, other] = [testPeer(), testPeer()];
  exchange.join(steady);
  exchange.join(other);
  const parts = 16;
  for (let at = 0; at < parts; at++) {
    exchange.receivePart(steady, part(at * PART, parts * PART));
    later(4 * second);
  }
  assert.deepEqual(steady.asks, [0, 4 * PART, 8 * PART, 12 * PART]);
  assert.deepEqual(other.asks, []);
  assert.deepEqual(
    whole.map((listing) => listing.filter((byte, at) => byte !== Math.floor(at / PART) + 1).length),
    [0],
  );
});

test("the only peer can continue after a long pause", (t) => {
  const { exchange, whole, later } = newcomer(t);
  const only = testPeer();
  exchange.join(only);
  exchange.receivePart(only, part(0, 2 * PART));
  later(600 * second);
  assert.deepEqual([only.asks, only.disconnects], [[0], []]);
  exchange.receivePart(only, part(PART, 2 * PART));
  assert.equal(whole.length, 1);
});

test("each peer's listing is checked once; parts that are empty, too short or out of turn end the connection", (t) => {
  const { exchange, whole } = newcomer(t);
  const cases = {
    "after the last": [part(0, 4), part(4, 4, 0)],
    empty: [part(0, 3 * PART, 0)],
    "too short": [part(0, 3 * PART, 5)],
    again: [part(0, 3 * PART), part(0, 3 * PART)],
    "of another list": [part(0, 3 * PART), part(PART, 4 * PART)],
  };
  for (const [name, parts] of Object.entries(cases)) {
    const bad = testPeer();
    exchange.join(bad);
    for (const each of parts) exchange.receivePart(bad, each);
    assert.equal(bad.disconnects[0]?.code, "protocol-violation", name);
    exchange.leave(bad);
  }
  assert.equal(whole.length, 1);
});

test("a peer without the listing does not delay the others, and can send it later", (t) => {
  const { exchange, whole } = newcomer(t);
  const [ignorant, next] = [testPeer(), testPeer()];
  exchange.join(ignorant);
  exchange.join(next);
  exchange.receivePart(ignorant, part(0, 0));
  assert.deepEqual(next.asks, [0]);
  exchange.leave(next);
  exchange.receivePart(ignorant, part(0, 4));
  assert.equal(whole.length, 1);
});
