import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { generateTrace, TRACE_KINDS } from "./traces.ts";
import { runTraces } from "./traces-world.ts";

test("viewers on slow, bursty and stepping links play as the plain player does, and use peers once they have room", () => {
  const random = seededRandom(1);
  const settings = { kbit: [300, 750, 2000], seconds: 120 };
  for (const kind of TRACE_KINDS) {
    const traces = [generateTrace(kind, random)];
    const run = (hasPeers: boolean) => runTraces({ seed: 1, viewers: 2, hasPeers }, { ...settings, traces });
    const [shared, plain] = [run(true), run(false)];
    assert.ok(shared.stalledSeconds <= 1.1 * plain.stalledSeconds + 1, `${kind}: ${shared.stalledSeconds} s`);
    assert.ok(shared.kbit >= 0.97 * plain.kbit, `${kind}: ${shared.kbit} and ${plain.kbit} kbit/s`);
    assert.equal(shared.peerBytes > 0, kind !== "slow", kind);
    const topAt = ({ renditions }: typeof shared) => renditions[0]?.indexOf(2) ?? -1;
    if (kind === "step") assert.ok(topAt(shared) > 0 && topAt(shared) <= topAt(plain) + 2);
  }
});
