import { second } from "#sdk/base/time.ts";
import { isMissed } from "../tool/goal.ts";
import { metricTable } from "../tool/result-text.ts";
import type { Metric } from "../tool/scenario.ts";
import type { GoalWorld } from "./goal-world.ts";

export interface CheckOptions {
  readonly worlds: readonly GoalWorld[];
  /** How many worlds run concurrently. */
  readonly lanes: number;
  readonly print: (text: string) => void;
}

/**
 * Runs the named worlds, or all, and prints each goal with its result.
 * Returns the exit code: 1 if a goal is missed or a world throws, and 2 for an unknown name.
 */
export async function checkGoals(
  names: readonly string[],
  { worlds, lanes, print }: CheckOptions,
): Promise<number> {
  const unknown = names.find((name) => !worlds.some((world) => world.name === name));
  if (unknown !== undefined) {
    if (unknown !== "--help") print(`Unknown world ${unknown}.`);
    print(usage(worlds));
    return 2;
  }
  const chosen = worlds.filter(({ name }) => names.length === 0 || names.includes(name));
  const waiting = chosen.sort((a, b) => b.cpuSeconds - a.cpuSeconds).values();
  const failed: string[] = [];
  const lane = async () => {
    for (const world of waiting) {
      const { isMet, text } = await check(world);
      if (!isMet) failed.push(world.name);
      print(`${text}\n`);
    }
  };
  await Promise.all(Array.from({ length: lanes }, lane));
  if (failed.length === 0) {
    print("All goals are met.");
    return 0;
  }
  print(`Goals are missed. To repeat: npm run sim -- goals ${failed.join(" ")}`);
  return 1;
}

async function check(world: GoalWorld): Promise<{ isMet: boolean; text: string }> {
  const heading = `${world.name}: ${world.about}`;
  const startedAt = performance.now();
  let metrics: readonly Metric[];
  try {
    metrics = await world.run();
  } catch (error) {
    return { isMet: false, text: `✖ ${heading}\n${error instanceof Error ? error.stack : error}` };
  }
  const isMet = !metrics.some(isMissed);
  const seconds = Math.round((performance.now() - startedAt) / second);
  return { isMet, text: `${isMet ? "✔" : "✖"} ${heading} (${seconds} s)\n${metricTable(metrics)}` };
}

function usage(worlds: readonly GoalWorld[]): string {
  const list = worlds.map(({ name, about }) => `  ${name.padEnd(24)} ${about}`).join("\n");
  return `npm run sim -- goals [NAME…] runs these worlds, or the named ones:\n${list}`;
}
