import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { seedsOf } from "#test/support/seeds.ts";
import { chaos } from "./chaos.ts";

/** Counts the pieces that were new to their host, and those of them for which it cancelled a request to a peer. */
function findsPieces(seed: number): { found: number; amid: number } {
  let [found, amid] = [0, 0];
  const random = seededRandom(seed);
  // The world checks each step: requesting or storing a piece that is stored already throws.
  const world = chaos(seed, (host, contents) => {
    const content = contents[random.below(contents.length)];
    if (host.hasLeft || !content) return;
    const piece = random.below(content.geometry.pieceCount);
    const wasStored = host.stored(content.content).has(piece);
    const cancels = host.checker?.cancelsSent ?? 0;
    host.finds(content, piece);
    assert.ok(host.stored(content.content).has(piece));
    if (!wasStored) found++;
    if ((host.checker?.cancelsSent ?? 0) > cancels) amid++;
  });
  assert.equal(world.wanting.length, 0, "a want never completed");
  for (const { wrongBytes } of world.hosts) assert.equal(wrongBytes, 0);
  return { found, amid };
}

test("a piece that is obtained outside the engine cancels its requests to peers", () => {
  const { found, amid } = findsPieces(202);
  assert.ok(
    found > 50 && amid > 2,
    `${found} pieces were found, ${amid} of them while requested from a peer`,
  );
});

for (const seed of seedsOf({ quick: 0 }))
  test(`under random faults, pieces obtained outside the engine are neither requested again nor stored twice, seed ${seed}`, () => {
    assert.ok(findsPieces(seed).found > 0);
  });
