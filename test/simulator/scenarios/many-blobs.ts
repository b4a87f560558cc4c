import { MIB } from "#sdk/base/bytes.ts";
import type { Random } from "#sdk/base/random.ts";
import { second } from "#sdk/base/time.ts";
import { ENGINE_DEFAULTS } from "#sdk/engine/options.ts";
import { type SimContent, simContent } from "../sim-content.ts";
import type { SimHost } from "../sim-host.ts";
import { observedRun } from "../tool/observed-run.ts";
import { percentile } from "../tool/percentile.ts";
import type { Scenario, ScenarioResult, ScenarioRun } from "../tool/scenario.ts";
import { sizeOf } from "../world.ts";
import { dataCentre, dataCentreLink, dataCentreWorld, NO_DEADLINE } from "./data-centre.ts";

/** As Uber published them for Kraken. */
const BYTES_PER_SECOND = 300e6;
const PIECE_BYTES = 4 * MIB;
const MIN_BYTES = 100e6;
const MAX_BYTES = 1e9;
const DOWNLOADS_PER_HOST = 20_000 / 15_000;

/** Our own assumptions. The blob of rank r is wanted in proportion to r to the power of minus `ZIPF`. */
const ZIPF = 1.3;
const HOSTS_PER_BLOB = 30;
const BLOBS_PER_SEEDER = 5;
const START_WITHIN_MS = 1 * second;
/** A seeder takes and serves all who dial it. */
const SEEDER = { maxConnections: 1000, uploadSlots: 1000 };
/** The engine's defaults, not the data centre's: these take fewer steps, and so less time to simulate. */
const { planEveryMs, haveEveryMs, shedAfterMs } = ENGINE_DEFAULTS;
const HOST = { haveEveryMs, shedAfterMs };

/** By then all hosts have reached the tracker. */
const START_AT = 1 * second;
/** A download that takes longer counts as not finished. */
const TIMEOUT_MS = 60 * second;

/** Kraken's peak in production: a few blobs that thousands want, hundreds that a few want, and hosts that want several. */
export const manyBlobs = {
  name: "many-blobs",
  about: "20,000 downloads of 500 blobs of 100 MB to 1 GB by 15,000 hosts, 300 MB/s each way",
  peers: 15_000,
  run,
} satisfies Scenario;

function run({ seed, peers, progress }: ScenarioRun): ScenarioResult {
  const net = dataCentreWorld(seed, PIECE_BYTES);
  const link = dataCentreLink(BYTES_PER_SECOND);
  const engine = {
    ...dataCentre({ bytesPerSecond: BYTES_PER_SECOND, pieceBytes: PIECE_BYTES }),
    windowBytes: MAX_BYTES,
    planEveryMs,
  };
  const blobs = drawBlobs(net.random, Math.max(BLOBS_PER_SEEDER, Math.round(peers / HOSTS_PER_BLOB)));
  const demands = drawDemands(net.random, blobs, peers);
  const seededBlobs = roundRobin(blobs, Math.ceil(blobs.length / BLOBS_PER_SEEDER));
  const seeders = seededBlobs.map((own) => {
    const host = net.join({ link, engine: { ...engine, ...SEEDER } });
    for (const blob of own) host.add(blob, Array(blob.geometry.pieceCount).keys());
    return host;
  });
  const hosts = demands.map((demand) => {
    const host = net.join({ link, engine: { ...engine, ...HOST } });
    for (const blob of demand) {
      net.queue.at(START_AT + net.random.next() * START_WITHIN_MS, () => {
        host.add(blob);
        host.want(blob, { deadline: NO_DEADLINE });
      });
    }
    return host;
  });

  const downloads = demands.flat();
  const bytes = bytesOf(downloads);
  const seededBytes = () => sum(seeders.map((host) => host.uploadedBytes));
  net.run(START_AT);
  const seen = observedRun(net, {
    untilMs: START_AT + TIMEOUT_MS,
    everyMs: 50,
    sentBytes: seededBytes,
    share: () => net.usefulBytes / bytes,
    progress: (share) => progress(share, `${((net.queue.now - START_AT) / second).toFixed(1)} s`),
    more: () => net.queue.now < START_AT + START_WITHIN_MS,
  });

  const wanted = new Set(downloads);
  const counts = [...wanted].map((blob) => downloads.filter((one) => one === blob).length);
  const topTen = sum(counts.sort((a, b) => b - a).slice(0, 10));
  const ends = net.consumers.map(({ doneAt }) => (doneAt ?? Number.POSITIVE_INFINITY) - START_AT);
  const single = hosts.filter(({ consumers }) => consumers.length === 1);
  const several = hosts.filter(({ consumers }) => consumers.length > 1);
  // Each host has to receive its blobs, and each seeder to send those that are wanted once.
  const links = [...demands, ...seededBlobs.map((own) => own.filter((blob) => wanted.has(blob)))];
  return {
    boundMs: (percentile(links.map(bytesOf), 1) * second) / BYTES_PER_SECOND,
    metrics: [
      {
        name: "allSeconds",
        value: percentile(ends, 1) / second,
        meaning: "from the start until the last download is done",
        goal: "≤ 30",
      },
      {
        name: "unfinished",
        value: downloads.length - tookMs(hosts).length,
        meaning: "downloads that did not finish",
        goal: "= 0",
      },
      { name: "downloads", value: downloads.length, meaning: "downloads of all hosts" },
      { name: "gigabytes", value: bytes / 1e9, meaning: "their size together" },
      { name: "blobs", value: wanted.size, meaning: "blobs that somebody wants" },
      { name: "topTenShare", value: topTen / downloads.length, meaning: "share of the ten most wanted" },
      { name: "rareBlobs", value: counts.filter((n) => n <= 5).length, meaning: "wanted by five at most" },
      { name: "hostsWithSeveral", value: several.length, meaning: "hosts that want more than one blob" },
      {
        name: "seederCopies",
        value: seededBytes() / bytesOf([...wanted]),
        meaning: "copies that left the seeders",
      },
    ],
    completions: [
      { name: "a host's only blob", values: tookMs(single) },
      { name: "one of several", values: tookMs(several) },
    ],
    load: [{ name: "seeders", values: seen.load }],
    loadEveryMs: seen.everyMs,
    steps: net.stopwatch.steps,
    stepMs: net.stopwatch.stepMs,
  };
}

/** The most wanted first. Sizes are even on a logarithmic scale, whatever the rank. */
function drawBlobs(random: Random, count: number): SimContent[] {
  return Array.from({ length: count }, (_, rank) => {
    const bytes = Math.round(MIN_BYTES * (MAX_BYTES / MIN_BYTES) ** random.next());
    return { ...simContent(rank + 1, [bytes], PIECE_BYTES), origin: false };
  });
}

/** The blobs of each host: all want one, and the further downloads go to hosts at random. */
function drawDemands(random: Random, blobs: readonly SimContent[], hosts: number): SimContent[][] {
  let total = 0;
  const upTo = blobs.map((_, rank) => (total += (rank + 1) ** -ZIPF));
  const draw = () => {
    const at = random.next() * total;
    return blobs[upTo.findIndex((weight) => at < weight)] as SimContent;
  };
  const demands = Array.from({ length: hosts }, () => [draw()]);
  for (let downloads = hosts; downloads < Math.round(hosts * DOWNLOADS_PER_HOST);) {
    const [demand, blob] = [demands[random.below(hosts)] as SimContent[], draw()];
    if (demand.includes(blob)) continue;
    demand.push(blob);
    downloads++;
  }
  return demands;
}

/** Deals the blobs to the seeders in turn. */
function roundRobin(blobs: readonly SimContent[], seeders: number): SimContent[][] {
  return Array.from({ length: seeders }, (_, at) => blobs.filter((_, rank) => rank % seeders === at));
}

function tookMs(hosts: readonly SimHost[]): number[] {
  return hosts.flatMap(({ consumers }) => consumers.map((one) => one.tookMs)).filter(Number.isFinite);
}

function bytesOf(blobs: readonly SimContent[]): number {
  return sum(blobs.map(sizeOf));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
