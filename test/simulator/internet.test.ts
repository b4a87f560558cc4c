import assert from "node:assert/strict";
import { test } from "node:test";
import { KIB } from "#sdk/base/bytes.ts";
import { second } from "#sdk/base/time.ts";
import { BandwidthEstimator } from "#sdk/client/bandwidth/bandwidth-estimator.ts";
import { casesOf } from "#test/support/full.ts";
import { type Conditions, home, internet, type ProfileName } from "./internet.ts";
import { Flow, Link } from "./link.ts";
import { link, MBIT, seeder, visitor } from "./scenarios.ts";
import { simContent } from "./sim-content.ts";
import type { SimHost } from "./sim-host.ts";
import { dataChannel } from "./transport.ts";
import type { World } from "./world.ts";

/* The expected values were measured between two Chromiums, and from nginx to one, over emulated links. */

const MEASURED_MS = 12 * second;

const mbit = (bytes: number, ms: number): number => (bytes * second) / ms / MBIT;

function assertClose(actual: number, expected: number, tolerance: number): void {
  assert.ok(Math.abs(actual / expected - 1) <= tolerance, `${actual.toFixed(2)}, not about ${expected}`);
}

function meanOverSeeds(seeds: number, measure: (seed: number) => number): number {
  let sum = 0;
  for (let seed = 1; seed <= seeds; seed++) sum += measure(seed);
  return sum / seeds;
}

interface BareSender {
  readonly frameBytes?: number;
  /**
   * The most that are requested and have not arrived, reached by one more forevery second arrival. By default it only keeps
   * the channel's buffer from running empty.
   */
  readonly frames?: number;
}

/** Sends without an engine, forever. */
function send(world: World, ends: { from: Link; to: Link } & BareSender): { bytes: number } {
  const { from, to, frameBytes = 64 * KIB, frames } = ends;
  const flow = new Flow(to, dataChannel(world, from, to));
  const received = { bytes: 0 };
  const next = (): void =>
    from.send(flow, {
      bytes: frameBytes,
      ...(frames === undefined && { sent: next }),
      arrived: () => {
        received.bytes += frameBytes;
        if (frames === undefined) return;
        const arrivals = received.bytes / frameBytes;
        const requestMs = from.options.latencyMs + to.options.latencyMs;
        world.queue.after(requestMs, next);
        if (arrivals % 2 === 0 && 2 + arrivals / 2 <= frames) world.queue.after(requestMs, next);
      },
    });
  next();
  next();
  return received;
}

/** One connection between two links of 20 Mbit/s. */
function pair(given: Partial<Conditions> & BareSender & { seed?: number }): {
  mbit: number;
  dropped: number;
} {
  const conditions = { upMbit: 20, downMbit: 20, ...given };
  const world = internet("city", conditions);
  const newLink = (): Link => new Link(world.queue, home("city", conditions));
  const from = newLink();
  const received = send(world, { ...given, from, to: newLink() });
  world.run(MEASURED_MS);
  return { mbit: mbit(received.bytes, MEASURED_MS), dropped: from.uplink.dropped };
}

for (const [peerRoundTripMs, percent, measured] of casesOf(
  [
    [30, 0.5, 4.8],
    [200, 2, 0.4],
    [100, 0.5, 1.7],
    [200, 0.5, 0.9],
    [30, 2, 1.9],
    [100, 2, 0.6],
  ] as const,
  2,
)) {
  test(`at ${peerRoundTripMs} ms and ${percent} % loss a channel reaches about ${measured} Mbit/s, with any frame size`, () => {
    for (const frameBytes of [16 * KIB, 64 * KIB]) {
      const goodput = (seed: number): number =>
        pair({ peerRoundTripMs, loss: percent / 100, frameBytes, seed }).mbit;
      assertClose(meanOverSeeds(8, goodput), measured, 0.3);
    }
  });
}

for (const [peerRoundTripMs, stalled, gentle] of [
  [30, 6.3, 18.7],
  [100, 1.1, 17.8],
  [200, 1.5, 14.2],
] as const) {
  test(`at ${peerRoundTripMs} ms without loss, a sender that overruns its uplink stalls, and a paced one fills it`, () => {
    const greedy = [1, 2, 3].map((seed) => pair({ peerRoundTripMs, seed }));
    assert.ok(greedy.every(({ dropped }) => dropped > 100));
    assertClose(greedy.map((run) => run.mbit).sort((a, b) => a - b)[1] ?? 0, stalled, 0.3);
    const frameBytes = 16 * KIB;
    const frames = Math.ceil((20 * MBIT * (peerRoundTripMs + 30)) / second / frameBytes);
    const limited = pair({ peerRoundTripMs, frameBytes, frames });
    assert.equal(limited.dropped, 0);
    assertClose(limited.mbit, gentle, 0.15);
  });
}

test("what waits in the router has left the channel's buffer, and overflows a shorter queue", () => {
  const sender = { frameBytes: 16 * KIB, frames: 14 };
  assert.equal(pair({ ...sender, queueMs: 100 }).dropped, 0);
  assert.ok(pair({ ...sender, queueMs: 30 }).dropped > 0);

  const world = internet("city");
  const [from, to] = [
    new Link(world.queue, home("city", { upMbit: 1 })),
    new Link(world.queue, home("city")),
  ];
  const flow = new Flow(to, dataChannel(world, from, to));
  let sent = 0;
  for (let i = 0; i < 20; i++) from.send(flow, { bytes: 1160, sent: () => sent++, arrived: () => undefined });
  world.run(1);
  assert.equal(sent, 10, "the first window");
  assert.ok(from.uplink.delayMs(1) > 90);
});

/** Downloads 20 MB from the origin without an engine, and returns the Mbit/s. */
function download(world: World, to: Link): number {
  const content = simContent(1, [20_000_000]);
  let isDone = false;
  const input: SimHost["input"] = ({ type }) => {
    isDone ||= type === "origin-done";
  };
  const fetch = { fetch: 1, resource: 0, ...content.geometry.piecesOf(0) };
  const bandwidth = new BandwidthEstimator(() => world.queue.now);
  type Fetch = Parameters<World["origin"]["start"]>[2];
  const host = { link: to, input, originBytes: 0, originLoss: world.random, bandwidth };
  world.origin.start(host as SimHost, content, fetch as Fetch);
  world.queue.run(100 * second, () => isDone);
  return mbit(20_000_000, world.queue.now);
}

for (const [name, measured] of [
  ["city", 48],
  ["continent", 12.6],
  ["far", 4.9],
] satisfies [ProfileName, number][]) {
  test(`in ${name} the origin's throughput is about ${measured} Mbit/s`, () => {
    const goodput = (seed: number): number => {
      const world = internet(name, { seed });
      return download(world, new Link(world.queue, home(name)));
    };
    assertClose(meanOverSeeds(3, goodput), measured, 0.15);
  });
}

test("the origin and peers share the downlink", () => {
  const world = internet("city");
  const [from, to] = [new Link(world.queue, home("city")), new Link(world.queue, home("city"))];
  const received = send(world, { from, to, frames: 2 });
  const origin = download(world, to);
  const peer = mbit(received.bytes, world.queue.now);
  assert.ok(peer > 1 && origin + peer < 48.3, `${origin} and ${peer}`);
});

test("engines exchange a file over lossy links, and a seed repeats the run", () => {
  const run = (): number => {
    const world = internet("continent");
    const content = { ...simContent(1, [1_000_000]), origin: false };
    seeder(world, content);
    world.run(second);
    const { host, consumer } = visitor(world, content);
    world.settle(60 * second);
    assert.equal(host.usefulPeerBytes, 1_000_000);
    return consumer.tookMs;
  };
  assert.equal(run(), run());
});

test("a link with packets cannot be connected to one without", () => {
  const world = internet("city");
  const [from, to] = [new Link(world.queue, home("city")), new Link(world.queue, link(10, 10))];
  assert.throws(() => dataChannel(world, from, to), /give it to both/);
});
