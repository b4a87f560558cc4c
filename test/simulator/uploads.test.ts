import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { second } from "#sdk/base/time.ts";
import { ENGINE_DEFAULTS, type EngineOptions } from "#sdk/engine/options.ts";
import { fullTest } from "#test/support/full.ts";
import { link, MBIT, seeder, visitor } from "./scenarios.ts";
import { simContent } from "./sim-content.ts";
import type { SimHost } from "./sim-host.ts";
import { World } from "./world.ts";

const FILE = simContent(1, [20_000_000]);
/** With an origin, leechers would fall back to it whenever they snub the seeder. */
const WITHOUT_ORIGIN = { ...FILE, origin: false };
const LATE_DEADLINE = { firstByteMs: 3600 * second, minBytesPerSecond: 1 };
const CHUNK = 65_536;
const SAMPLE_MS = 50;
/** Disables upload pacing, which leaves only the channels' backpressure. */
const UNPACED = { uplinkFreeBytesPerSecond: 0 };

/** One seeder, and `leechers` hosts that want everything and upload nothing. */
function serving(
  up: number,
  options: { leechers: number; engine?: Partial<EngineOptions>; seconds: number },
) {
  const world = new World({ seed: 11 });
  const { engine = {} } = options;
  const host = seeder(world, WITHOUT_ORIGIN, { engine, link: link(up, 1000) });
  world.run(second);
  const leechers = Array.from({ length: options.leechers }, () =>
    visitor(world, WITHOUT_ORIGIN, {
      deadline: LATE_DEADLINE,
      link: link(100, 1000),
      engine: { uploadSlots: 0 },
    }),
  );
  const queueMs: number[] = [];
  const sent: number[] = [];
  const from = world.queue.now;
  for (let at = from; at < from + options.seconds * second; at += SAMPLE_MS) {
    world.run(at);
    queueMs.push((host.connections.queuedBytes * second) / (up * MBIT));
    sent.push(sentBy(host));
    if (world.wanting.length === 0) break;
  }
  return { world, leechers, queueMs, sent, tookMs: world.queue.now - from };
}

function sentBy(host: SimHost): number {
  let bytes = 0;
  for (const event of host.events) if (event.type === "uploaded") bytes += event.bytes;
  return bytes;
}

const at = (values: readonly number[], share: number) =>
  [...values].sort((a, b) => a - b)[Math.min(values.length - 1, Math.floor(share * values.length))] as number;

test("an uplink of 1 Mbit/s to eight peers queues at most a second once it is measured, and is still well used", (context) => {
  const paced = serving(1, { leechers: 8, seconds: 60 });
  const free = serving(1, { leechers: 8, seconds: 60, engine: UNPACED });
  for (const [name, { queueMs, sent }] of Object.entries({ paced, free }))
    context.diagnostic(
      `${name}: queue p50 ${at(queueMs, 0.5)} p95 ${at(queueMs, 0.95)} worst ${at(queueMs, 1)} ms, ${sent.at(-1)} bytes`,
    );
  // The first pings wait behind what the receivers have requested.
  const settledMs = at(paced.queueMs.slice((15 * second) / SAMPLE_MS), 0.95);
  assert.ok(settledMs < 1000, `${settledMs}`);
  assert.ok(at(paced.queueMs, 1) < 3000 && at(free.queueMs, 0.95) > 1.5 * settledMs);
  assert.ok((paced.sent.at(-1) ?? 0) > 0.75 * 60 * MBIT);
});

function compared(context: TestContext, up: number): number {
  const [paced, free] = [{}, UNPACED].map(
    (engine) => serving(up, { leechers: 1, seconds: 60, engine }).tookMs,
  ) as [number, number];
  context.diagnostic(`${up} Mbit/s: ${paced} ms, without the bucket ${free} ms`);
  return free / paced;
}

test("on a link of 320 Mbit/s, pacing costs one pair of peers less than 5 %", (context) => {
  assert.ok(compared(context, 320) >= 0.95);
});

test("a single leecher gets nine tenths of an ordinary uplink, although it uploads nothing", (context) => {
  // From the first chunk on: the handshake is not the uplink's.
  const tookMs = serving(20, { leechers: 1, seconds: 60 }).sent.filter(Boolean).length * SAMPLE_MS;
  const share = FILE.geometry.resource(0).sizeBytes / (20 * MBIT) / (tookMs / second);
  context.diagnostic(`${share} of the link`);
  assert.ok(share >= 0.9, `${share}`);
});

test("uploads never exceed their cap by more than a burst, over any stretch of time", () => {
  const rate = 500_000;
  const { sent } = serving(100, {
    leechers: 4,
    seconds: 20,
    engine: { uploadBytesPerSecond: rate, uploadBurstBytes: 2 * CHUNK },
  });
  for (let from = 0; from < sent.length; from++)
    for (let to = from + 1; to < sent.length; to++) {
      const bytes = (sent[to] as number) - (sent[from] as number);
      // Samples are 50 ms apart, and a read takes one.
      assert.ok(bytes <= (rate * (50 * (to - from) + 2)) / second + 2 * CHUNK, `${bytes} in ${to - from}`);
    }
  assert.ok((sent.at(-1) ?? 0) > 0.95 * rate * 20);
});

test("a peer with uploads disabled sends no byte, and its neighbour still finishes", () => {
  const world = new World({ seed: 12 });
  const metered = seeder(world, FILE);
  metered.input({ type: "upload-allowed", allowed: false });
  const { consumer } = visitor(world, FILE, { link: link(10, 50) });
  world.settle(60 * second);
  assert.ok(consumer.doneAt !== undefined);
  assert.equal(sentBy(metered), 0);
});

/**
 * A swarm of equal links in which three in ten hosts have `uploadSlots`. Returns the others' p90 completion time in ms,
 * and the ratio of the two groups' medians.
 */
function crowdWith(uploadSlots: number, seed: number): { readonly p90: number; readonly penalty: number } {
  const video = simContent(2, [12_000_000]);
  const world = new World({ seed });
  const engine = { newcomerBytes: 256 * 1024, newcomerMs: second, chokeEveryMs: second };
  seeder(world, video, { engine, link: link(16, 50) });
  world.run(second);
  const crowd = Array.from({ length: 20 }, (_, n) => {
    const rider = (n % 10) % 4 === 0;
    const slots = rider ? { uploadSlots } : {};
    const options = { deadline: LATE_DEADLINE, link: link(8, 50), engine: { ...engine, ...slots } };
    return { rider, consumer: visitor(world, video, options).consumer };
  });
  while (crowd.some(({ consumer }) => !consumer.over)) world.run(world.queue.now + second / 10);
  const [riders, contributors] = [true, false].map((rides) =>
    crowd
      .filter(({ rider }) => rider === rides)
      .map(({ consumer }) => consumer.tookMs)
      .sort((a, b) => a - b),
  ) as [number[], number[]];
  return { p90: at(contributors, 0.9), penalty: at(riders, 0.5) / at(contributors, 0.5) };
}

fullTest("30 % free riders slow the others by at most a fifth, and are slower themselves", (context) => {
  const withRiders = crowdWith(0, 2);
  const honest = crowdWith(ENGINE_DEFAULTS.uploadSlots, 2);
  const summary = `p90 of the contributors ${withRiders.p90} ms, ${honest.p90} ms if all gave; free riders take ${withRiders.penalty} times as long`;
  context.diagnostic(summary);
  assert.ok(withRiders.p90 <= 1.2 * honest.p90, summary);
  // 1.39 to 2.08 in three worlds of either size, and 0.98 to 1.03 if all give.
  assert.ok(withRiders.penalty >= 1.3, summary);
});

test("the only seeder gets a file through, and sends it about once, although each chunk outlasts a snub", () => {
  const world = new World({ seed: 1 });
  const file = { ...simContent(1, [500_000]), origin: false };
  const source = seeder(world, file, { link: link(0.024, 50) });
  const { consumer } = visitor(world, file);
  world.settle(300 * second);
  assert.equal(consumer.received, 500_000);
  assert.ok(source.uploadedBytes < 600_000, `It sent ${source.uploadedBytes} bytes.`);
});
