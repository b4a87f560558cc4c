import assert from "node:assert/strict";
import { test } from "node:test";
import { ChainSwarm } from "#test/support/client/chain-swarm.ts";
import { casesOf, fullTest } from "#test/support/full.ts";

const ONCE = { entries: 1, manifests: 0 };

for (const size of casesOf([1, 3, 30, 1000], 3))
  test(`each entry leaves the origin once for ${size} viewer(s), together, spread, or before it is there`, () => {
    const swarm = new ChainSwarm(size);
    for (const when of [{}, {}, { spreadMs: 2000 }, { lateMs: 300 }, {}])
      assert.deepEqual(swarm.segment(when), ONCE, JSON.stringify(when));
  });

fullTest(
  "while 2 of 100 viewers are replaced with each segment, entries of 1.2 kB stay within 2 kB a segment",
  (t) => {
    const swarm = new ChainSwarm(100);
    let entries = 0;
    for (let segment = 0; segment < 50; segment++) {
      for (let i = 0; i < 2; i++) {
        swarm.leave([...swarm.viewers.keys()][swarm.random.below(100)] ?? assert.fail());
        swarm.join();
      }
      swarm.pass(500);
      const sent = swarm.segment();
      assert.equal(sent.manifests, 0);
      entries += sent.entries;
    }
    t.diagnostic(`${entries / 50} entries a segment`);
    assert.ok((entries / 50) * 1200 <= 2000, `${entries} entries`);
  },
);

test("a restarted publisher costs each viewer one manifest", () => {
  const swarm = new ChainSwarm(30);
  swarm.segment();
  swarm.chain = "b";
  assert.deepEqual(swarm.segment(), { entries: 0, manifests: 30 });
  assert.deepEqual(swarm.segment(), ONCE);
});
