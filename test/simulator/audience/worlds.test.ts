import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { second } from "#sdk/base/time.ts";
import { fullTest } from "#test/support/full.ts";
import { canConnect } from "../nat.ts";
import { SD_KBIT } from "../video/playlist.ts";
import { World } from "../world.ts";
import { runWorld } from "./jobs.ts";
import { internetViewer } from "./viewers.ts";
import { worldOf } from "./worlds.ts";

const SMALL = {
  world: "internet",
  programme: "live",
  seed: 1,
  viewers: 10,
  hasPeers: true,
  settings: { kbit: SD_KBIT },
  measuredMs: 16 * second,
} as const;

function assertNear(value: number, expected: number, tolerance: number): void {
  assert.ok(Math.abs(value - expected) <= tolerance, `${value} instead of ${expected}`);
}

test("the audience is that of the README: its pairs, uplinks, phones and renditions", () => {
  const random = seededRandom(1);
  const viewers = Array.from({ length: 2000 }, () => internetViewer(random));
  const share = (is: (viewer: (typeof viewers)[number]) => boolean) =>
    viewers.filter(is).length / viewers.length;
  const upMbit = ({ host }: (typeof viewers)[number]) => (host.link?.upBytesPerSecond ?? 0) / 125_000;
  assertNear(
    share((viewer) => upMbit(viewer) < 20),
    0.5,
    0.03,
  );
  assertNear(
    share((viewer) => upMbit(viewer) < 3),
    0.1,
    0.02,
  );
  assertNear(
    share(({ shares }) => !shares),
    0.3,
    0.03,
  );
  assertNear(
    share(({ maxRendition }) => maxRendition === 2),
    0.6,
    0.03,
  );
  const world = new World({ seed: 1, options: { checked: false } });
  const hosts = viewers.slice(0, 600).map(({ host }) => world.join(host));
  for (const pairs of [0.75, 0.55]) {
    const failures = worldOf({ ...SMALL, viewers: 2, pairs }).world?.pairFailures ?? Number.NaN;
    const connecting = hosts.flatMap((one) => hosts.filter((other) => canConnect(one, other, failures)));
    assertNear(connecting.length / hosts.length ** 2, pairs, 0.04);
  }
});

for (const programme of ["live", "vod", "low-latency"] as const)
  fullTest(
    `ten viewers on the internet share ${programme} video, never stall, and play no unverified byte`,
    () => {
      const { offload, stalls, totals } = runWorld({ ...SMALL, programme });
      assert.ok(offload > 0, `${offload}`);
      assert.deepEqual([stalls, totals.wrongBytes], [0, 0]);
    },
  );

fullTest("without peers the origin sends everything", () => {
  assertNear(runWorld({ ...SMALL, viewers: 20, hasPeers: false }).offloadFromStart, 0, 0.02);
});
