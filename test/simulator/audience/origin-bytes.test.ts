import assert from "node:assert/strict";
import { test } from "node:test";
import { eventWorld } from "./event-world.ts";
import { measure } from "./measure.ts";
import { Show } from "./show.ts";

test("each origin byte has one cause, and a viewer without UDP counts as unreachable", () => {
  const world = eventWorld(
    { seed: 1, viewers: 3, hasPeers: true },
    { kbit: [300], originMbit: 100, seconds: 40 },
  );
  const [first, ...others] = [...world.visits].sort((a, b) => b.joinsAt - a.joinsAt);
  assert.ok(first);
  const blocked = {
    ...first,
    viewer: { ...first.viewer, host: { ...first.viewer.host, nat: "blocked" } },
  } as const;
  const { originShares, offloadFromStart } = measure(
    new Show({ ...world, visits: [blocked, ...others] }),
    world.span,
  );
  const sum = Object.values(originShares).reduce((total, share) => total + share);
  assert.ok(Math.abs(sum + offloadFromStart - 1) < 1e-9, `${sum}`);
  assert.ok(Math.abs(originShares.firstCopy - 1 / 3) < 0.05, `${originShares.firstCopy}`);
  assert.ok(originShares.unreachable > 0.15, JSON.stringify(originShares));
});
