import assert from "node:assert/strict";
import { test } from "node:test";
import { ChainSwarm } from "#test/support/client/chain-swarm.ts";
import { seedsOf } from "#test/support/seeds.ts";

for (const seed of seedsOf())
  test(`nobody is disconnected or left waiting, whoever comes with an old manifest, leaves or restarts, seed ${seed}`, () => {
    const swarm = new ChainSwarm(12, seed);
    const { random } = swarm;
    for (let segment = 0; segment < 40; segment++) {
      swarm.leave([...swarm.viewers.keys()][random.below(12)] ?? assert.fail());
      if (random.below(10) === 0) swarm.chain += "x";
      swarm.join(random.below(25));
      swarm.segment({ spreadMs: random.below(300) });
    }
  });
