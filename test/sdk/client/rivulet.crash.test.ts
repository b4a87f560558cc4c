import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { Engine } from "#sdk/engine/engine.ts";
import type { Input } from "#sdk/engine/io.ts";
import { bytesIn, peersHave, VIDEO } from "#test/support/client/site.ts";
import { openVirtualSite } from "#test/support/client/virtual-site.ts";
import { waitFor } from "#test/support/wait-for.ts";

/** A visitor with a peer that has the video. Its engine throws at the `count`th input of this type. */
async function crashingAt(t: TestContext, type: Input["type"], count: number) {
  const { visit } = await openVirtualSite(t);
  const seeder = visit();
  await bytesIn(await seeder.rivulet.fetch("/video.bin"));
  const visitor = visit({ environment: { catchesCrashes: true } });
  await peersHave(visitor.rivulet, "/video.bin", 0, VIDEO.length);
  const { step } = Engine.prototype;
  let seen = 0;
  t.mock.method(Engine.prototype, "step", function (this: Engine, input: Input, now: number) {
    if (input.type === type && ++seen === count) throw new TypeError("a missing API");
    return step.call(this, input, now);
  });
  return { seeder, visitor };
}

const MOMENTS = [
  ["before a response", "wanted", 1],
  ["in the middle of a body", "consumed", 2],
] as const;

for (const [moment, type, count] of MOMENTS)
  test(`after an engine's exception ${moment}, the origin serves the page, and the peers are left`, async (t) => {
    const { seeder, visitor } = await crashingAt(t, type, count);
    for (const request of ["that one", "a later one"])
      assert.deepEqual(await bytesIn(await visitor.rivulet.fetch("/video.bin")), VIDEO, request);
    assert.deepEqual(
      visitor.of("problem").map(({ code, message }) => [code, /stopped.*a missing API/.test(message)]),
      [["unsupported-browser", true]],
    );
    assert.deepEqual([visitor.rivulet.company, visitor.rivulet.stats.peers], [false, []]);
    await waitFor(() => seeder.rivulet.stats.peers.length === 0);
  });
