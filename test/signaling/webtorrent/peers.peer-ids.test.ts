import assert from "node:assert/strict";
import { test } from "node:test";
import { type Holder, PeerIds } from "#signaling/webtorrent/peers.ts";
import { fc } from "#test/support/fast-check.ts";
import { peerIdNo } from "../../support/signaling/tracker-texts.ts";

const MOST_ADDRESSES = 4;

test("whoever claims and lets go, an id has few addresses, and the newest holder last", async () => {
  const step = fc.record({ address: fc.nat(7), peer: fc.nat(2), claims: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 40, maxLength: 80 }), (steps) => {
      const ids = new PeerIds<Holder>();
      const model = new Map<number, Holder[]>();
      for (const { address, peer, claims } of steps) {
        const before = model.get(peer) ?? [];
        const same = before.filter((holder) => holder.address === String(address));
        const others = before.filter((holder) => holder.address !== String(address));
        if (claims) {
          const holder = { address: String(address) };
          const mayCome = new Set(others.map((other) => other.address)).size < MOST_ADDRESSES;
          assert.equal(ids.claim(peerIdNo(peer), holder), mayCome);
          if (mayCome) model.set(peer, [...before, holder]);
        } else {
          for (const holder of same) ids.remove(peerIdNo(peer), holder);
          model.set(peer, others);
        }
        for (const [number, holders] of model) assert.deepEqual(ids.of(peerIdNo(number)), holders);
        assert.equal(ids.size, [...model.values()].filter(({ length }) => length > 0).length);
      }
    }),
  );
});

test("letting go of an id leaves it to others from the same address", () => {
  const ids = new PeerIds<Holder>();
  const [dead, alive] = [{ address: "a" }, { address: "a" }];
  ids.claim(peerIdNo(1), dead);
  ids.claim(peerIdNo(1), alive);
  ids.remove(peerIdNo(1), dead);
  assert.deepEqual(ids.of(peerIdNo(1)), [alive]);
  assert.equal(ids.of(peerIdNo(1))[0], alive);
});
