import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { seededRandom } from "#sdk/base/random.ts";
import { Rivulet } from "#sdk/entries/index.ts";
import { serveInMemory } from "../../support/client/memory-fetch.ts";
import { MemoryNetwork } from "../../support/client/memory-network.ts";
import { testEnvironment } from "../../support/client/site.ts";
import { useVirtualTime } from "../../support/client/virtual-time.ts";
import { assertSame, needsPunctualPeers, observe } from "../../support/differential/compare.ts";
import { startGeneratedOrigin } from "../../support/differential/generated-origin.ts";
import { generateSite } from "../../support/differential/generated-site.ts";
import { seedsOf } from "../../support/seeds.ts";
import { waitFor } from "../../support/wait-for.ts";

const ORIGIN_SPEEDS = [
  { latencyMs: 1, blockMs: 0 },
  { latencyMs: 15, blockMs: 2 },
  { latencyMs: 150, blockMs: 1 },
] as const;
const PEER_LINKS = [
  undefined,
  { latencyMs: 10, bytesPerSecond: 10 * MIB },
  { latencyMs: 40, bytesPerSecond: MIB / 2 },
] as const;

for (const seed of seedsOf({ pinned: [3, 113, 121, 607905571] }))
  for (const peers of [0, 1, 3])
    test(`site ${seed} with ${peers} peers: the page sees the same as without Rivulet, and the origin has no more load`, async (t) => {
      for (const level of ["error", "info"] as const) t.mock.method(console, level, () => undefined);
      useVirtualTime(t);
      await compareSite(t, seed, peers);
    });

/** Without `t.after`: the runner keeps its hooks, and with them each site's bytes. */
async function compareSite(t: TestContext, seed: number, peers: number) {
  // Only a large file takes several range requests.
  const files = generateSite(seed, seed % 4 === 0 ? 6 * MIB : 640 * KIB);
  const random = seededRandom(4 * seed + peers);
  const origin = await startGeneratedOrigin(files, ORIGIN_SPEEDS[random.below(ORIGIN_SPEEDS.length)]);
  serveInMemory(t, origin.server);
  const network = new MemoryNetwork();
  const visitors: Rivulet[] = [];
  try {
    const visit = async () => {
      const options = { signal: "wss://signal.invalid", manifest: "/rivulet.json" };
      const rivulet = new Rivulet(options, testEnvironment(origin.url, network, visitors.length));
      visitors.push(rivulet);
      await rivulet.ready;
      await waitFor(() => rivulet.stats.peers.length === visitors.length - 1);
      return rivulet;
    };
    for (let count = 0; count < peers; count++) {
      const peer = await visit();
      for (const { path, isHeld } of files) if (isHeld) await (await peer.fetch(path)).arrayBuffer();
    }
    if (!files.some(needsPunctualPeers)) network.link = PEER_LINKS[random.below(PEER_LINKS.length)];
    const rivulet = await visit();
    const load = async (get: (url: string, init: RequestInit) => Promise<Response>) => {
      const loads = origin.beginVisit();
      const seen = await Promise.all(files.map(({ request }) => observe(get, request)));
      return files.map((file, at) => ({ seen: seen[at] ?? {}, load: loads.get(file) ?? assert.fail() }));
    };
    const plain = await load((url, init) => fetch(origin.url + url, init));
    const shared = await load((url, init) => rivulet.fetch(url, init));
    for (const [at, file] of files.entries())
      assertSame(file, {
        plain: plain[at] ?? assert.fail(),
        rivulet: shared[at] ?? assert.fail(),
        canPeersHelp: peers > 0 && file.isHeld && file.request.url === file.path,
      });
  } finally {
    await Promise.all(visitors.map((one) => one.destroy()));
    await origin.close();
  }
}
