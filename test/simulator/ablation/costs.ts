import { mean } from "../audience/measure.ts";
import { wasted } from "../internet-rounds.ts";
import { percentile } from "../tool/percentile.ts";
import type { World } from "../world.ts";
import type { Costs } from "./compare.ts";

/* `sentPerUsed` is the bytes that peers sent ÷ those that were needed. */

/** An unfinished download counts until the end of the run. */
export function downloads(world: World, hosts = world.hosts): Costs {
  const consumers = hosts.flatMap((host) => (host.hasLeft ? [] : host.consumers));
  const tookMs = consumers.map(({ doneAt = world.queue.now, startedAt }) => doneAt - startedAt);
  return { ...times(tookMs), sentPerUsed: 1 / (1 - wasted(world)) };
}

export function times(tookMs: readonly number[]): Costs {
  return { meanMs: mean(tookMs), p90Ms: percentile(tookMs, 0.9) };
}

export function lateMs({ consumers }: World): number {
  return mean(consumers.map(({ worstLateMs }) => Math.max(0, worstLateMs)));
}

/** A rule that matters in few worlds needs several for each seed. */
export function meanOf(count: number, trial: (seed: number) => Costs): (seed: number) => Costs {
  return (seed) => {
    const runs = Array.from({ length: count }, (_, at) => trial(count * (seed - 1) + at + 1));
    return Object.fromEntries(
      Object.keys(runs[0] ?? {}).map((name) => [name, mean(runs.map((run) => Number(run[name])))]),
    );
  };
}
