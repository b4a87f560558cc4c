import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { isFull } from "#test/support/full.ts";
import { chaos } from "./chaos.ts";

test("under random faults, pieces obtained outside the engine are neither requested again nor stored twice", () => {
  let [found, amid] = [0, 0];
  const seeds = isFull ? 10 : 3;
  for (let seed = 200; seed < 200 + seeds; seed++) {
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
    assert.equal(world.wanting.length, 0, `seed ${seed}: a want never completed`);
    for (const { wrongBytes } of world.hosts) assert.equal(wrongBytes, 0);
  }
  assert.ok(
    found > 50 * seeds && amid > 2 * seeds,
    `${found} pieces were found, ${amid} of them while requested from a peer`,
  );
});
