import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { SeededStream } from "#sdk/cli/live-seed/seeded-stream.ts";
import { ManifestIndex } from "#sdk/client/manifest/manifest-index.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import type { Input } from "#sdk/engine/io.ts";
import type { SwarmSession } from "#sdk/runtime/swarm-session.ts";
import { BASE, bytesOf, CONTENT, resourceOf, STREAM, sha256 } from "#test/support/client/sample.ts";
import { peerNo } from "#test/support/engine/stage.ts";

test("a segment that failed is requested again, after a delay that doubles", async (t) => {
  const live = { stream: STREAM };
  const resources = [{ ...(await resourceOf("s1.ts", bytesOf(20_000))), firstPiece: 0 }];
  const geometry = new Geometry({ base: undefined, live, resources });
  const manifest = new ManifestIndex({ content: CONTENT, geometry, base: BASE, hasher: sha256, live });
  t.mock.timers.enable({ apis: ["setInterval", "setTimeout"] });
  let now = 0;
  const wantedAt: number[] = [];
  const session = {
    self: peerNo(1),
    input: ({ type }: Input) => void (type === "wanted" && wantedAt.push(now)),
    peers: () => [{ peer: peerNo(2) }],
    engine: { copies: () => 1 },
  };
  const stream = new SeededStream({
    session: session as unknown as SwarmSession,
    platform: { now: () => now, random: seededRandom(1) },
    file: { url: `${BASE}live.json`, hasher: sha256, fetch: () => new Promise(() => undefined) },
    manifest,
    problem: assert.ifError,
    onTrack: () => undefined,
  });
  t.after(() => stream.close());
  for (now = 100; now <= 10_000; now += 100) {
    t.mock.timers.tick(100);
    if (wantedAt.at(-1) === now && wantedAt.length < 3) stream.onWantFailed(0);
  }
  assert.deepEqual(wantedAt, [100, 600, 1600]);
});
