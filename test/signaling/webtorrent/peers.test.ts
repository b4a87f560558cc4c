import assert from "node:assert/strict";
import { test } from "node:test";
import { EVERYTHING } from "#signaling/admission/permissions.ts";
import type { ConnectionId } from "#signaling/outgoing.ts";
import { Identities } from "#signaling/webtorrent/peers.ts";
import { Stage } from "../../support/signaling/stage.ts";
import { peerIdNo } from "../../support/signaling/tracker-texts.ts";

const { service } = new Stage();
const MOST_IDS = 32;
const MOST_ADDRESSES = 4;

class Known {
  readonly identities = new Identities();

  open(address = "192.0.2.1"): ConnectionId {
    const connection = service.nextId();
    this.identities.open(connection, { address, group: "", site: "", permissions: EVERYTHING });
    return connection;
  }

  claim(connection: ConnectionId, peer: number): string {
    return this.identities.claim(connection, peerIdNo(peer)).outcome;
  }
}

test("the first announce claims an id for its connection, and later ones find it", () => {
  const known = new Known();
  const connection = known.open();
  assert.equal(known.identities.on(connection, peerIdNo(1)), undefined);
  assert.equal(known.claim(connection, 1), "new");
  assert.equal(known.claim(connection, 1), "known");
  const identity = known.identities.on(connection, peerIdNo(1));
  assert.ok(identity);
  assert.equal(known.identities.numbered(identity.number), identity);
  assert.deepEqual(known.identities.withPeerId(peerIdNo(1)), [identity]);
  assert.equal(known.identities.size, 1);
});

test("connections with one id stand beside each other, the newest last", () => {
  const known = new Known();
  const [first, again, foreign] = [known.open(), known.open(), known.open("198.51.100.1")];
  for (const connection of [first, foreign, again]) assert.equal(known.claim(connection, 1), "new");
  const holders = () => known.identities.withPeerId(peerIdNo(1)).map(({ connection }) => connection);
  assert.deepEqual(holders(), [first, foreign, again]);
  known.identities.close(first);
  assert.deepEqual(holders(), [foreign, again]);
});

test("so many addresses have one id at a time, and one more when one has gone", () => {
  const known = new Known();
  const all = Array.from({ length: MOST_ADDRESSES }, (_, n) => known.open(`192.0.2.${n}`));
  for (const connection of all) assert.equal(known.claim(connection, 1), "new");
  const late = known.open("198.51.100.1");
  assert.equal(known.claim(late, 1), "refused");
  assert.equal(known.claim(late, 2), "new");
  // Another connection is no further address.
  assert.equal(known.claim(known.open("192.0.2.0"), 1), "new");
  known.identities.close(all[1] ?? late);
  assert.equal(known.claim(late, 1), "new");
});

test("so many ids are on one connection, and one of them gives way to one more", () => {
  const known = new Known();
  const connection = known.open();
  for (let n = 0; n <= MOST_IDS; n++) assert.equal(known.claim(connection, n), "new");
  assert.deepEqual([known.identities.of(connection).length, known.identities.size], [MOST_IDS, MOST_IDS]);
  assert.deepEqual(known.identities.withPeerId(peerIdNo(0)), []);
  assert.equal(known.claim(connection, MOST_IDS), "known");
});

test("a closed connection has no ids, can claim none, and leaves nothing behind", () => {
  const known = new Known();
  const connection = known.open();
  known.claim(connection, 1);
  known.claim(connection, 2);
  assert.equal(known.identities.close(connection).length, 2);
  assert.deepEqual(known.identities.close(connection), []);
  assert.equal(known.claim(connection, 3), "refused");
  assert.deepEqual(known.identities.withPeerId(peerIdNo(1)), []);
  assert.deepEqual([known.identities.size, known.identities.callerOf(connection)], [0, undefined]);
});
