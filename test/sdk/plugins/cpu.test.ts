import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import type { Strain } from "#sdk/client/cpu/strain-meter.ts";
import { PageConditions } from "#sdk/client/policy/page-conditions.ts";
import { Switches } from "#sdk/client/policy/switches.ts";
import type { Input } from "#sdk/engine/io.ts";
import { cpu } from "#sdk/plugins/cpu.ts";
import { enforceLimits } from "#sdk/plugins/policy/enforce-limits.ts";
import { ChangingConditions } from "../../support/client/changing-conditions.ts";
import { openStreamSite, SEGMENT_BYTES } from "../../support/client/stream-site.ts";
import { inVirtualTime } from "../../support/client/virtual-site.ts";
import { waitFor } from "../../support/wait-for.ts";

const openFilmSite = inVirtualTime(openStreamSite);

const FILM = "/film/index.m3u8";

function fakeStrain() {
  const listeners = new Set<((strain: Strain) => void) | undefined>();
  return {
    listeners,
    report(strain: Strain) {
      for (const listener of listeners) listener?.(strain);
    },
    watchStrain(listener?: (strain: Strain) => void) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
}

test("a viewer who is short of CPU says so, leaves its peer last of all, and returns to it", async (t) => {
  const { film, listBeside, viewer } = await openFilmSite(t);
  const segments = film("/film", 3, (number) => `${"qwe"[number]}.ts`);
  await listBeside("/film", segments);
  const { report, watchStrain, listeners } = fakeStrain();
  let skippedMs = 0;
  const [weak, bob] = [viewer({}, { watchStrain, now: () => performance.now() + skippedMs }), viewer()];
  await weak.load(FILM, segments.slice(0, 2));
  await bob.follow(FILM, segments.slice(0, 2));
  await bob.load(FILM, segments.slice(2));
  await waitFor(() => weak.rivulet.stats.peers.length === 1);

  report("busy");
  assert.deepEqual(weak.rivulet.sharing, { downloads: true, uploads: true, because: ["cpu"] });
  report("overloaded");
  assert.deepEqual(weak.rivulet.sharing, { downloads: true, uploads: false, because: ["cpu"] });
  skippedMs += 5 * second;
  report("overloaded");
  assert.deepEqual(weak.rivulet.sharing, { downloads: false, uploads: false, because: ["cpu"] });
  await waitFor(() => bob.rivulet.stats.peers.length === 0);

  // Late timers alone do not keep a page from its peers.
  skippedMs += 20 * second;
  report("busy");
  await waitFor(() => weak.rivulet.stats.peers.length === 1);
  await weak.play(FILM, segments.slice(2));
  assert.equal(weak.rivulet.stats.peerBytes, SEGMENT_BYTES);
  await weak.rivulet.destroy();
  assert.equal(listeners.size, 0);
});

test("the engine is slowed and stopped, and uploads again when there is room and the visitor allows it", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  const { report, watchStrain } = fakeStrain();
  const device = new ChangingConditions("none");
  const ignore = () => undefined;
  const switches = new Switches();
  const parts = {
    environment: { now: () => Date.now(), watchStrain },
    conditions: new PageConditions(device, switches),
    switches,
    policy: { connects: true, onChange: () => ignore },
    discovery: { allow: ignore },
    debug: { write: ignore },
  };
  const rates: number[] = [];
  const input = (given: Input) => {
    if (given.type === "upload-allowed") rates.push(given.allowed ? (given.bytesPerSecond ?? Infinity) : 0);
  };
  enforceLimits(parts as never, { input, connections: { allow: ignore } } as never);
  cpu.start?.({ parts } as never);

  report("busy");
  report("overloaded");
  for (const _ of [1, 2]) t.mock.timers.tick(20 * second);
  assert.deepEqual(rates.splice(0), [Infinity, 250_000, 0, 250_000, Infinity]);

  device.become("no-uploads");
  report("busy");
  t.mock.timers.tick(40 * second);
  assert.deepEqual([parts.conditions.cpuLimit, rates], ["none", [0, 0, 0]]);
});
