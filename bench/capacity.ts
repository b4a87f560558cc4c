// 100,000 and 1,000,000 viewers of one live stream: measured unit costs, a simulated cluster, and what they add up to.
import { readArguments } from "./support/arguments.ts";
import { ASSUMPTIONS, readAssumptions } from "./support/capacity/assumptions.ts";
import { type ClusterResult, ClusterSimulation } from "./support/capacity/cluster-simulation.ts";
import { measureDial } from "./support/capacity/dial-cost.ts";
import { type Estimate, estimate, limits, type UnitCosts } from "./support/capacity/estimate.ts";
import { measureManifests } from "./support/capacity/manifest-costs.ts";
import { measureSignaling, measureStun } from "./support/capacity/signaling-costs.ts";
import { printTable } from "./support/results.ts";

const AUDIENCES = [100_000, 1_000_000];
/** Each audience's processes are simulated with this many viewers. More viewers cause less Redis traffic, not more. */
const SIMULATED_VIEWERS = 20_000;
const MOST_SIMULATED_VIEWERS = 100_000;
const MAX_PROCESSES = 65;
const OFFICE_VIEWERS = 150;
const USAGE = `npm run bench -- capacity [--set NAME=VALUE]…, with these names and defaults:
${Object.entries(ASSUMPTIONS)
  .map(([name, value]) => `  ${name}=${value}`)
  .join("\n")}`;

const assumed = readArguments(() => readAssumptions(process.argv.slice(2)), USAGE);
const twoDigits = (value: number) => value.toLocaleString("en-US", { maximumSignificantDigits: 2 });
const whole = (value: number) => Math.round(value).toLocaleString("en-US");

const dial = await measureDial();
const costs: UnitCosts = {
  ...dial,
  ...(await measureSignaling(assumed.swarms, dial.signalsPerDial)),
  stunUs: await measureStun(),
  ...(await measureManifests(assumed)),
};
printTable(
  ["Unit cost", "Measured"],
  Object.entries(costs).map(([name, value]) => [name, twoDigits(value)]),
);

const estimates = AUDIENCES.map((viewers) => estimate(viewers, costs, assumed));
const simulate = (viewers: number, processes: number, viewersPerAddress = 1) => {
  const one = { viewers, processes: Math.min(processes, MAX_PROCESSES), viewersPerAddress };
  return new ClusterSimulation(one, assumed, dial.signalsPerDial).run();
};
const clusters: ClusterResult[] = [];
const audiences: (Estimate & Pick<ClusterResult, "redisCommands" | "redisBytes" | "redisCores">)[] = [];
for (const one of estimates) {
  const cluster = await simulate(SIMULATED_VIEWERS, one.processes);
  clusters.push(cluster);
  if (one.viewers <= MOST_SIMULATED_VIEWERS) clusters.push(await simulate(one.viewers, one.processes));
  audiences.push({
    ...one,
    redisCommands: assumed.swarms * cluster.redisCommands,
    redisBytes: assumed.swarms * cluster.redisBytes,
    redisCores: assumed.swarms * cluster.redisCores,
  });
}
clusters.push(await simulate(SIMULATED_VIEWERS, estimates[0]?.processes ?? 1, OFFICE_VIEWERS));

printTable(
  [
    ...["Viewers", "Processes", "Per address", "Refused", "Replicas", "Dials crossing, %", "unanswered, %"],
    ...["Redis commands/s", "MB/s", "cores"],
  ],
  clusters.map((one) => [
    ...[one.viewers, one.processes, one.viewersPerAddress, one.refused, one.replicas].map(whole),
    ...[100 * one.crossingShare, 100 * one.unansweredShare].map(twoDigits),
    ...[one.redisCommands, one.redisBytes / 1e6, one.redisCores].map(twoDigits),
  ]),
);

const ROWS: Readonly<Record<string, (one: (typeof audiences)[number]) => number>> = {
  "Signaling processes": (one) => one.processes,
  "Signaling, cores": (one) => one.signalingCores,
  "Signaling in a flash crowd, cores": (one) => one.flashSignalingCores,
  "Signaling, GB": (one) => one.signalingGb,
  "Rejoining after one process restarts, CPU s": (one) => one.rejoinCpuSeconds,
  "Redis, commands/s": (one) => one.redisCommands,
  "Redis, MB/s": (one) => one.redisBytes / 1e6,
  "Redis, cores": (one) => one.redisCores,
  "STUN, requests/s": (one) => one.stunRequests,
  "STUN, cores": (one) => one.stunCores,
  "Manifest service, pushed lists/s": (one) => one.manifestLists,
  "Manifest service, cores": (one) => one.manifestCores,
  "Static manifest and chain instead, requests/s": (one) => one.staticRequests,
  "Origin egress, Gbit/s": (one) => one.originGbit,
  "Origin egress without peers, Gbit/s": (one) => one.plainGbit,
};
printTable(
  ["Viewers", ...AUDIENCES.map(whole)],
  Object.entries(ROWS).map(([name, read]) => [name, ...audiences.map((one) => twoDigits(read(one)))]),
);

const reachedAt = limits(costs, assumed);
printTable(
  ["Limit", "Viewers"],
  Object.entries(reachedAt).map(([name, viewers]) => [name, twoDigits(viewers)]),
);
console.log(JSON.stringify({ bench: "capacity", assumed, costs, clusters, audiences, limits: reachedAt }));
