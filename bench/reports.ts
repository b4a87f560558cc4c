// 10,000 WebSocket clients report to the signaling server: exact totals, heap, Prometheus series, CPU time per report.
import { setTimeout as delay } from "node:timers/promises";
import { isDeepStrictEqual, parseArgs } from "node:util";
import type { AudienceStatus } from "#signaling/index.ts";
import { samplesOf } from "../test/support/signaling/figures.ts";
import { waitFor } from "../test/support/wait-for.ts";
import { positiveInteger, readArguments } from "./support/arguments.ts";
import { printTable, rounded } from "./support/results.ts";
import { cpuTimeMs } from "./support/signaling/process-stat.ts";
import { ReportingCrowd, sumOf, sumsOfMetrics, sumsOfStatus } from "./support/signaling/reporting-crowd.ts";
import { startServer } from "./support/signaling/servers.ts";

const USAGE = "npm run bench -- reports [CLIENTS]: 10,000 clients, unless another number is given.";
const ROUNDS = 10;
/** Pages report every 15 s. */
const PAUSE_MS = 2000;
const TOKEN = "bench";

const clients = readArguments(
  () => positiveInteger(parseArgs({ allowPositionals: true }).positionals[0] ?? "10000"),
  USAGE,
);
const server = await startServer("rivulet", {
  flags: ["--max-connections", String(clients), "--trust-proxy", "loopback", "--metrics-token", TOKEN],
});
const get = async (path: string) => {
  const response = await fetch(`http://127.0.0.1:${server.port}${path}`, {
    headers: { authorization: `Bearer ${TOKEN}` },
  });
  if (!response.ok) throw new Error(`${path} responded with ${response.status}.`);
  return response.text();
};
const received = async () => Number(JSON.parse(await get("/healthz")).messagesReceived);

/** The server's CPU time during `run`, ms. */
async function cpuOf(run: () => Promise<void>): Promise<number> {
  const before = cpuTimeMs(server.pid);
  await run();
  return cpuTimeMs(server.pid) - before;
}

async function cpuPerRequest(path: string): Promise<number> {
  const total = await cpuOf(async () => {
    for (let n = 0; n < ROUNDS; n++) await get(path);
  });
  return total / ROUNDS;
}

const crowd = new ReportingCrowd();
await crowd.connect(`ws://127.0.0.1:${server.port}`, clients);
const rounds = (count: number) =>
  cpuOf(async () => {
    for (let round = 0; round < count; round++) {
      const expected = (await received()) + clients;
      crowd.report();
      await waitFor(async () => (await received()) >= expected);
      await delay(PAUSE_MS);
    }
  });
const idle = await server.memory();
await rounds(ROUNDS);
const warm = await server.memory();
const cpuMs = await rounds(ROUNDS);
const last = await server.memory();

const metrics = await get("/metrics");
const status: AudienceStatus = JSON.parse(await get("/status.json"));
const results = {
  clients,
  reports: sumOf(metrics, "reports_total", "accepted"),
  metricsExact: isDeepStrictEqual(sumsOfMetrics(metrics), crowd.sums),
  statusExact: isDeepStrictEqual(sumsOfStatus(status), crowd.sums),
  realSitesNamed: status.sites.filter(({ name }) => name.includes("//site-")).length,
  realTitlesNamed: status.titles.filter(({ name }) => name.startsWith("cdn.")).length,
  junkTitlesNamed: status.titles.filter(({ name }) => name.startsWith("junk.")).length,
  series: [...samplesOf(metrics).keys()].filter((name) => /^rivulet_(audience|title)_/.test(name)).length,
  heapBytesPerClient: Math.round((warm.heapBytes - idle.heapBytes) / clients),
  heapGrowthRatio: rounded(last.heapBytes / warm.heapBytes),
  cpuUsPerReport: Math.round((1000 * cpuMs) / (ROUNDS * clients)),
  cpuMsPerScrape: await cpuPerRequest("/metrics"),
  cpuMsPerStatus: await cpuPerRequest("/status.json"),
};
crowd.close();
printTable(
  ["Field", "Result"],
  Object.entries(results).map(([name, value]) => [name, String(value)]),
);
console.log(JSON.stringify(results));
process.exit(results.metricsExact && results.statusExact ? 0 : 1);
