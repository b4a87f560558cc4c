import assert from "node:assert/strict";
import { test } from "node:test";
import { FileDeadlines } from "#sdk/client/deadlines.ts";
import { DEFAULTS } from "#sdk/client/options.ts";
import { casesOf, fullTest } from "#test/support/full.ts";
import { mean } from "./audience/measure.ts";
import { type Conditions, home, internet, type ProfileName } from "./internet.ts";
import { channelRound, liveRound, pageRound, vodRound } from "./internet-rounds.ts";
import { seeder } from "./scenarios.ts";
import { simContent } from "./sim-content.ts";

/* All times are virtual. Under random loss seeds differ widely, so those results are means. */

const SEEDS = [1, 2, 3];

for (const queueMs of casesOf([30, 100, 300]))
  test(`one peer fills a clean link of 20 Mbit/s at any distance, and never overflows its queue of ${queueMs} ms`, () => {
    for (const [peerRoundTripMs, min] of casesOf([
      [200, 13],
      [30, 17],
      [100, 16],
    ] as const)) {
      const { mbit, dropped } = channelRound({ peerRoundTripMs, queueMs });
      assert.ok(mbit >= min && dropped === 0, `${peerRoundTripMs} ms: ${mbit} Mbit/s, ${dropped} dropped`);
    }
  });

test("under loss the request window keeps up with a bare data channel, which reaches 4.8 and 1.7 Mbit/s", () => {
  for (const [peerRoundTripMs, bare] of [
    [30, 4.8],
    [100, 1.7],
  ] as const) {
    const mbit = mean(SEEDS.map((seed) => channelRound({ peerRoundTripMs, loss: 0.005, seed }).mbit));
    assert.ok(mbit >= 0.8 * bare, `${peerRoundTripMs} ms: ${mbit} Mbit/s`);
  }
});

for (const world of casesOf(["city", "continent", "far"] as const))
  test(`in the ${world} world images and a download take at most 1.1 times as long as without peers, plus 0.3 s`, () => {
    const [alone, ...shared] = [0, 1, 2].map((holders) =>
      casesOf(SEEDS).map((seed) => pageRound(world, { holders, seed })),
    );
    for (const rounds of shared) {
      for (const part of ["images", "download"] as const) {
        const [ms, aloneMs] = [rounds, alone ?? []].map((all) => mean(all.map((round) => round[part].ms)));
        assert.ok(Number(ms) <= 1.1 * Number(aloneMs) + 300, `${part}: ${ms} ms, alone ${aloneMs}`);
      }
      assert.ok(mean(rounds.map(({ wasted }) => wasted)) <= 0.15);
    }
  });

fullTest(
  "within that time, one, two and eight seeders in a city deliver most of what their uplinks can",
  () => {
    const aloneMs = pageRound("city", { holders: 0 }).download.ms;
    for (const [holders, min] of [
      [1, 0.15],
      [2, 0.3],
      [8, 0.8],
    ] as const) {
      const { ms, offload } = pageRound("city", { holders }).download;
      assert.ok(offload >= min && ms <= 1.1 * aloneMs + 300, `${holders}: ${offload} in ${ms} ms`);
    }
  },
);

fullTest("`maxSlowdown` trades time for bytes, and keeps its limit", () => {
  const aloneMs = pageRound("city", { holders: 0, maxSlowdown: 3 }).download.ms;
  assert.equal(aloneMs, pageRound("city", { holders: 0 }).download.ms, "without peers nothing waits");
  const { ms, offload } = pageRound("city", { holders: 1, maxSlowdown: 3 }).download;
  assert.ok(offload >= 0.45 && ms <= 3 * aloneMs + 300, `${offload} in ${ms} ms`);
});

interface Chain extends Partial<Conditions> {
  readonly sizes: readonly number[];
  readonly patienceMs?: number;
  /** The page's origin throughput estimate when the files are requested, bytes per second. */
  readonly estimate?: number;
}

/** A visitor in a city loads 3 MB, and then these files one after the other. `holderMbit`: the uplink of a peer that has all. */
function chain({ sizes, patienceMs, estimate, ...changes }: Chain, holderMbit?: number) {
  const world = internet("city", changes);
  const content = simContent(1, [3_000_000, ...sizes]);
  if (holderMbit) seeder(world, content, { link: home("city", { upMbit: holderMbit }) });
  world.run(2000);
  const host = world.join();
  host.add(content);
  world.run(5000);
  const load = (resource: number, deadlines: FileDeadlines) => {
    const file = host.want(content, { resource, deadline: deadlines.next(host.now) });
    while (!file.over) world.run(world.queue.now + 5);
    return file;
  };
  load(0, new FileDeadlines(DEFAULTS, 0));
  if (estimate)
    host.input({
      type: "origin-measured",
      speed: { bytesPerSecond: estimate, responseMs: 15, trustedMs: 3000 },
    });
  const [startedAt, before] = [host.now, world.origin.requests];
  const deadlines = new FileDeadlines({ ...DEFAULTS, patienceMs }, 0);
  const [first] = sizes.map((_, at) => load(at + 1, deadlines));
  const firstByteMs = (first?.firstByteAt ?? Number.NaN) - startedAt;
  return { ms: host.now - startedAt, firstByteMs, requests: world.origin.requests - before };
}

for (const [what, files, holderMbit] of casesOf(
  [
    ["small files one after the other", { sizes: Array(20).fill(100_000) }, 10],
    ["a far origin and a slow peer", { sizes: [10_000_000], originRoundTripMs: 150 }, 1],
    ["a peer that only trickles", { sizes: [10_000_000] }, 0.1],
    ["an origin 120 ms away and a slow peer", { sizes: [10_000_000], originRoundTripMs: 120 }, 1],
    ["an origin 180 ms away and a slow peer", { sizes: [10_000_000], originRoundTripMs: 180 }, 1.1],
  ] as const,
  3,
))
  test(`the time limit holds for ${what}`, () => {
    const [alone, shared] = [chain(files), chain(files, holderMbit)];
    assert.ok(shared.ms <= 1.1 * alone.ms + 300, `${shared.ms} ms, alone ${alone.ms}`);
  });

fullTest("a very slow peer causes short range requests only for the first second", () => {
  const [small, large] = [10_000_000, 40_000_000].map((size) => chain({ sizes: [size] }, 0.1).requests);
  assert.ok(Number(large) - Number(small) <= 10, `${small} and ${large} requests`);
});

fullTest("too low an estimate, which a peer keeps up with, is corrected when it expires", () => {
  const files = { sizes: [20_000_000], estimate: 500_000 };
  const [alone, shared] = [chain(files), chain(files, 10)];
  assert.ok(shared.ms <= 1.1 * alone.ms + 3300, `${shared.ms} ms, alone ${alone.ms}`);
});

test("`patienceMs` bounds the first byte at the measured rate too", () => {
  const { firstByteMs } = chain({ sizes: [20_000_000], patienceMs: 500 }, 0.1);
  assert.ok(firstByteMs <= 500, `${firstByteMs} ms`);
});

const VIDEO: readonly [typeof vodRound, ProfileName, { loss?: number }, max: number][] = [
  [vodRound, "city", {}, 1.25],
  [liveRound, "city", {}, 1],
  // Peers on these links are slower than the buffer floor allows, so the origin sends the difference.
  [vodRound, "continent", {}, 2.1],
  [vodRound, "far", {}, 3.3],
  [liveRound, "continent", { loss: 0 }, 1.3],
  [liveRound, "continent", {}, 1.8],
  [liveRound, "far", {}, 3.3],
];
for (const [round, world, changes, max] of casesOf(VIDEO, 2)) {
  const what = `${round === vodRound ? "a video" : "a live stream"} in the ${world} world${changes.loss === 0 ? " without loss" : ""}`;
  test(`four viewers of ${what} cost at most ${max} copies, and never stall`, () => {
    const rounds = casesOf(SEEDS).map((seed) => round(world, { ...changes, seed }));
    const copies = mean(rounds.map((one) => one.copies));
    assert.ok(copies >= 1 && copies <= max, `${copies}`);
    assert.deepEqual(
      rounds.map(({ stalls }) => stalls),
      rounds.map(() => 0),
    );
    const wasted = mean(rounds.map((one) => one.wasted));
    assert.ok(wasted <= 0.15, `${wasted} of the peers' bytes were not used`);
  });
}
