import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { second } from "#sdk/base/time.ts";
import { ENGINE_DEFAULTS, type EngineOptions } from "#sdk/engine/options.ts";
import { isFull } from "#test/support/full.ts";
import { line, MBIT, seeder, visitor } from "./scenarios.ts";
import { simContent } from "./sim-content.ts";
import type { SimHost } from "./sim-host.ts";
import { World } from "./world.ts";

const FILE = simContent(1, [20_000_000]);
/** Takers would ask an origin while they take the seeder for silent. */
const WITHOUT_ORIGIN = { ...FILE, origin: false };
const PATIENT = { firstByteMs: 3600 * second, minBytesPerSecond: 1 };
const CHUNK = 65_536;
const SAMPLE_MS = 50;
/** As before there was one: the uplink is left to its channels. */
const UNPACED = { uplinkStartBytesPerSecond: Number.POSITIVE_INFINITY };

/** One seeder, and `takers` hosts that want everything and upload nothing. */
function serving(up: number, options: { takers: number; engine?: Partial<EngineOptions>; seconds: number }) {
  const world = new World({ seed: 11 });
  const { engine = {} } = options;
  const host = seeder(world, WITHOUT_ORIGIN, { engine, line: line(up, 1000) });
  world.run(second);
  const takers = Array.from({ length: options.takers }, () =>
    visitor(world, WITHOUT_ORIGIN, { deadline: PATIENT, line: line(100, 1000), engine: { uploadSlots: 0 } }),
  );
  const queueMs: number[] = [];
  const sent: number[] = [];
  const from = world.queue.now;
  for (let at = from; at < from + options.seconds * second; at += SAMPLE_MS) {
    world.run(at);
    queueMs.push((host.links.queuedBytes * second) / (up * MBIT));
    sent.push(sentBy(host));
    if (world.wanting.length === 0) break;
  }
  return { world, takers, queueMs: queueMs.sort((a, b) => a - b), sent, tookMs: world.queue.now - from };
}

function sentBy(host: SimHost): number {
  let bytes = 0;
  for (const event of host.events) if (event.type === "uploaded") bytes += event.bytes;
  return bytes;
}

const at = (sorted: readonly number[], share: number) =>
  sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] as number;

test("a line of 1 Mbit/s to eight peers has a second of queue at most, and still does its work", (context) => {
  const paced = serving(1, { takers: 8, seconds: 60 });
  const free = serving(1, { takers: 8, seconds: 60, engine: UNPACED });
  for (const [name, { queueMs, sent }] of Object.entries({ paced, free }))
    context.diagnostic(
      `${name}: queue p50 ${at(queueMs, 0.5)} p95 ${at(queueMs, 0.95)} worst ${at(queueMs, 1)} ms, ${sent.at(-1)} bytes`,
    );
  assert.ok(at(paced.queueMs, 0.95) < 1000, `${at(paced.queueMs, 0.95)}`);
  assert.ok(at(paced.queueMs, 1) < 3000 && at(free.queueMs, 0.95) > 1.5 * at(paced.queueMs, 0.95));
  assert.ok((paced.sent.at(-1) ?? 0) > 0.75 * 60 * MBIT);
});

function compared(context: TestContext, up: number): number {
  const [paced, free] = [{}, UNPACED].map(
    (engine) => serving(up, { takers: 1, seconds: 60, engine }).tookMs,
  ) as [number, number];
  context.diagnostic(`${up} Mbit/s: ${paced} ms, without the bucket ${free} ms`);
  return free / paced;
}

test("one pair on a line of 320 Mbit/s is as fast as without the bucket, within 5 %", (context) => {
  assert.ok(compared(context, 320) >= 0.95);
});

test("who is the only one to take has nine tenths of an ordinary uplink, though it can give nothing back", (context) => {
  // From the first chunk on: the handshake is not the uplink's.
  const tookMs = serving(20, { takers: 1, seconds: 60 }).sent.filter(Boolean).length * SAMPLE_MS;
  const share = FILE.geometry.resource(0).sizeBytes / (20 * MBIT) / (tookMs / second);
  context.diagnostic(`${share} of the line`);
  assert.ok(share >= 0.9, `${share}`);
});

test("uploads never exceed their cap by more than a burst, over any stretch of time", () => {
  const rate = 500_000;
  const { sent } = serving(100, {
    takers: 4,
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

test("who may not upload gives not a byte, and its neighbours wait for nobody", () => {
  const world = new World({ seed: 12 });
  const metered = seeder(world, FILE);
  metered.input({ type: "upload-allowed", allowed: false });
  const { consumer } = visitor(world, FILE, { line: line(10, 50) });
  world.settle(60 * second);
  assert.ok(consumer.doneAt !== undefined);
  assert.equal(sentBy(metered), 0);
});

/**
 * A crowd of equal lines in which every third host never gives, or does like the others: p90 of the others, ms, and how
 * much longer than they those take at the median.
 */
function crowdWith(uploadSlots: number, seed: number): { readonly p90: number; readonly price: number } {
  const film = simContent(2, [isFull ? 12_000_000 : 6_000_000]);
  const world = new World({ seed });
  const engine = { newcomerBytes: 256 * 1024, newcomerMs: second, chokeEveryMs: second };
  seeder(world, film, { engine, line: line(16, 50) });
  world.run(second);
  const crowd = Array.from({ length: 20 }, (_, n) => {
    const rider = (n % 10) % 4 === 0;
    const slots = rider ? { uploadSlots } : {};
    const options = { deadline: PATIENT, line: line(8, 50), engine: { ...engine, ...slots } };
    return { rider, consumer: visitor(world, film, options).consumer };
  });
  while (crowd.some(({ consumer }) => !consumer.over)) world.run(world.queue.now + second / 10);
  const [riders, contributors] = [true, false].map((rides) =>
    crowd
      .filter(({ rider }) => rider === rides)
      .map(({ consumer }) => consumer.tookMs)
      .sort((a, b) => a - b),
  ) as [number[], number[]];
  return { p90: at(contributors, 0.9), price: at(riders, 0.5) / at(contributors, 0.5) };
}

test("three in ten that never upload do not slow the others by more than a fifth, and pay for it", (context) => {
  const ridden = crowdWith(0, 2);
  const honest = crowdWith(ENGINE_DEFAULTS.uploadSlots, 2);
  const summary = `p90 of the contributors ${ridden.p90} ms, ${honest.p90} ms if all gave; free riders take ${ridden.price} times as long`;
  context.diagnostic(summary);
  assert.ok(ridden.p90 <= 1.2 * honest.p90, summary);
  // 1.39 to 2.08 in three worlds of either size, and 0.98 to 1.03 if all give.
  assert.ok(ridden.price >= 1.3, summary);
});
