import { setTimeout as pause } from "node:timers/promises";
import type { Command, LoopResult } from "./load-commands.ts";
import type { LoadPeer } from "./load-peer.ts";
import { cpuTimeMs } from "./process-stat.ts";
import type { Tally } from "./tally.ts";

type CommandOf<Type extends Command["type"]> = Extract<Command, { readonly type: Type }>;

/** After this time without a message, everything has arrived. */
const QUIET_MS = 400;
const QUIET_LIMIT_MS = 10_000;

/** Keeps the server as busy as it can be, and counts what it does in the window. */
export async function loop(
  peers: readonly LoadPeer[],
  tally: Tally,
  { warmupMs, windowMs, serverPid, depth }: CommandOf<"loop">,
): Promise<LoopResult> {
  const relays = peers.filter(({ work }) => work === "relays");
  const others = peers.filter(({ work }) => work === "responses");
  tally.reset();
  for (const peer of relays) {
    peer.isAnswering = true;
    for (let sent = 0; sent < depth; sent++) peer.write(peer.floodFrame());
  }
  for (const peer of others) {
    peer.isLooping = true;
    peer.spin();
  }
  await pause(warmupMs);
  const before = { replies: tally.replies, relayed: tally.relayed, latencies: tally.latenciesMs.length };
  const start = { at: performance.now(), server: cpuTimeMs(serverPid), load: cpuTimeMs(process.pid) };
  await pause(windowMs);
  const spentMs = performance.now() - start.at;
  const serverBusy = (cpuTimeMs(serverPid) - start.server) / spentMs;
  const loadBusy = (cpuTimeMs(process.pid) - start.load) / spentMs;
  const replies = tally.replies - before.replies;
  const relayed = tally.relayed - before.relayed;
  tally.forget(before.latencies);
  const { p50Ms, p99Ms, maxMs } = tally.counts();
  for (const peer of relays) peer.isAnswering = false;
  for (const peer of others) peer.isLooping = false;
  await quiet(tally);
  const whole = tally.counts();
  return {
    ...whole,
    ...{ replies, relayed, p50Ms, p99Ms, maxMs, serverBusy, loadBusy },
    seconds: spentMs / 1000,
    relayedPerRequest: whole.replies === 0 ? 0 : whole.relayed / whole.replies,
  };
}

/** Waits until nothing more comes in. */
export async function quiet(tally: Tally): Promise<void> {
  const deadline = performance.now() + QUIET_LIMIT_MS;
  for (let last = -1; last !== tally.replies + tally.relayed && performance.now() < deadline;) {
    last = tally.replies + tally.relayed;
    await pause(QUIET_MS);
  }
}
