// Large manifests: 100,000 files and a 10-hour video, against a tenth of each.
import { randomBytes } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import type { Page } from "puppeteer-core";
import { HASH_BYTES } from "#sdk/content/limits.ts";
import {
  formatManifest,
  parseManifest,
  pieceBytesFor,
  pieceCount,
  type Resource,
} from "#sdk/content/manifest.ts";
import { median } from "../test/support/median.ts";
import { blankPage } from "../test/support/pages/stage.ts";
import { waitForStats } from "../test/support/pages/visit.ts";
import { positiveInteger, readArguments } from "./support/arguments.ts";
import { PairStage, SETTLE_MS } from "./support/pair-stage.ts";
import { fieldName, medianAndRange, metric, printTable } from "./support/results.ts";
import { countCost } from "./support/transfer-cost.ts";

/** A segment has 4 s. Only `FETCHED` resources exist, evenly spread among the others; a viewer gets these from a peer. */
const CASES = {
  files: { counts: [10_000, 100_000], sizeBytes: 50_000, playing: false },
  film: { counts: [900, 9000], sizeBytes: 800_000, playing: true },
} as const;
const FETCHED = 30;
const RESULTS = {
  readyMs: "ready, ms",
  memoryMb: "memory, MB",
  fetchMs: "30 fetches, ms",
  fetchCpuMs: "their CPU, ms",
};

type Case = (typeof CASES)[keyof typeof CASES];
type Round = Record<keyof typeof RESULTS, number>;

const rounds = readArguments(
  () => positiveInteger(process.argv[2] ?? "3"),
  "npm run bench -- scale [ROUNDS]: three rounds by default.",
);

async function main(): Promise<void> {
  const summary = { bench: "scale", rounds };
  const rows: string[][] = [];
  const keys = Object.keys(RESULTS) as (keyof Round)[];
  for (const [name, one] of Object.entries(CASES)) {
    const [small = [], large = []] = await measureCase(one);
    for (const [at, all] of [small, large].entries())
      rows.push([
        `${name}, ${one.counts[at]}`,
        ...keys.map((key) =>
          medianAndRange(
            all.map((round) => round[key]),
            0,
          ),
        ),
      ]);
    for (const key of keys) {
      const field = fieldName(name, key);
      const growth = large.map((round, at) => round[key] / (small[at]?.[key] ?? 0));
      Object.assign(summary, {
        [field]: [small, large].map((all) => Math.round(median(all.map((round) => round[key])))),
      });
      Object.assign(summary, metric(`${field}Growth`, growth));
    }
  }
  printTable(["", ...Object.values(RESULTS)], rows);
  console.log(JSON.stringify(summary));
}

/** The rounds of each size, alternating. */
async function measureCase(one: Case): Promise<Round[][]> {
  const names = Array.from({ length: FETCHED }, (_, at) => `real-${at}.bin`);
  const files = Object.fromEntries(names.map((name) => [name, randomBytes(one.sizeBytes)]));
  const pair = await PairStage.open(1, { files });
  try {
    const { origin, signalUrl } = pair.stage;
    const listed = parseManifest(new TextDecoder().decode(origin.files.get("/rivulet.json")));
    const real = listed.resources.filter(({ path }) => names.includes(path));
    const manifests = one.counts.map((count) =>
      formatManifest({ ...listed, resources: padded(real, count) }),
    );
    origin.files.set("/scale.html", Buffer.from(blankPage(signalUrl, 'data-patience-ms="60000"')));
    const results = manifests.map((): Round[] => []);
    for (let round = 0; round < rounds; round++) {
      for (const [at, manifest] of manifests.entries()) {
        origin.files.set("/rivulet.json", Buffer.from(manifest));
        results[at]?.push(await measure(pair, names, one.playing));
      }
    }
    return results;
  } finally {
    await pair.close();
  }
}

/** The real resources among synthetic ones of the same size, `count` in all. */
function padded(real: readonly Resource[], count: number): Resource[] {
  const step = Math.floor(count / real.length);
  const { sizeBytes = 0 } = real[0] ?? {};
  const shape = { sizeBytes, pieceBytes: pieceBytesFor(sizeBytes), mediaType: undefined };
  return Array.from(
    { length: count },
    (_, at) =>
      real[at / step] ?? {
        ...shape,
        path: `folder-${at % 100}/made-up-${at}.bin`,
        root: randomBytes(HASH_BYTES),
        hashes: randomBytes(HASH_BYTES * pieceCount(shape)),
      },
  );
}

async function measure(pair: PairStage, names: readonly string[], playing: boolean): Promise<Round> {
  const seeder = await pair.page(pair.sender, "/scale.html");
  await fetchInTurn(seeder, names, false);
  const viewer = await pair.page(pair.receiver, "/scale.html");
  const readyMs = Number(await viewer.evaluate("Rivulet.current.ready.then(() => performance.now())"));
  await waitForStats({ page: viewer }, ({ peers }) => peers.length === 1);
  await pause(SETTLE_MS);
  const counted = countCost(pair.sender, pair.receiver);
  const fetchMs = await fetchInTurn(viewer, names, playing);
  // Seconds per GB × 1 GB: the CPU time itself.
  const { sending, receiving } = counted(1e9);
  await waitForStats({ page: viewer }, ({ offloadRatio }) => offloadRatio === 1, 1);
  const round = {
    readyMs,
    fetchMs,
    fetchCpuMs: 1000 * (sending + receiving),
    memoryMb: await heldMb(viewer),
  };
  await viewer.close();
  await seeder.close();
  return round;
}

function fetchInTurn(page: Page, names: readonly string[], playing: boolean): Promise<number> {
  return page.evaluate(
    async (names, playing) => {
      const rivulet = Reflect.get(window, "Rivulet").current;
      const init = playing ? { playback: { dueInMs: 30_000 } } : {};
      const startedAt = performance.now();
      for (const name of names) await (await rivulet.fetch(`/assets/${name}`, init)).arrayBuffer();
      return performance.now() - startedAt;
    },
    names,
    playing,
  );
}

/** Objects and buffers of the page and its worker, after garbage collection. */
async function heldMb(page: Page): Promise<number> {
  let bytes = 0;
  for (const session of [await page.createCDPSession(), ...page.workers().map(({ client }) => client)]) {
    await session.send("HeapProfiler.collectGarbage");
    const { usedSize, backingStorageSize } = await session.send("Runtime.getHeapUsage");
    bytes += usedSize + backingStorageSize;
  }
  return bytes / 1e6;
}

await main();
