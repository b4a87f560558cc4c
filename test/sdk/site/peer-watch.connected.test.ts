import "#test/support/own-process.ts";
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { peersConnected } from "#sdk/site/peer-watch.ts";

/** How long a page waits, ms, if its peer connects at this time. */
async function waitedMs(t: TestContext, hasPeers: boolean, connectedAt: number): Promise<number> {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const stats = { peers: connectedAt === 0 ? [{}] : [] };
  let isSettled = false;
  void peersConnected({ hasPeers, stats } as never).then(() => (isSettled = true));
  for (let ms = 0; ;) {
    await new Promise(setImmediate);
    if (isSettled) return ms;
    ms += 50;
    if (ms === connectedAt) stats.peers.push({});
    t.mock.timers.tick(50);
  }
}

for (const [page, hasPeers, connectedAt, ms] of [
  ["is alone", false, Number.POSITIVE_INFINITY, 0],
  ["has a peer", true, 0, 0],
  ["is dialling a peer", true, 400, 600],
  ["reaches nobody", true, Number.POSITIVE_INFINITY, 1500],
] as const)
  test(`a page that ${page} waits ${ms} ms for peers`, async (t) => {
    assert.equal(await waitedMs(t, hasPeers, connectedAt), ms);
  });
