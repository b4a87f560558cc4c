import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

/** Worker threads inherit it. */
const KEY = "rules switched off";

let off = new Set(getEnvironmentData(KEY) as string[] | undefined);

/** The rules whose expression has differed from its value without them. Any other rule cannot have changed a run. */
export const fired = new Set<string>();

/** Switches these rules off, and all others on. */
export function switchOff(names: readonly string[]): void {
  off = new Set(names);
  setEnvironmentData(KEY, names);
  fired.clear();
}

/** What instrument.ts puts in place of a rule's expression. */
export function ruleSwitch<Value>(name: string, withRule: Value, without: Value): Value {
  if (withRule === without) return withRule;
  fired.add(name);
  return off.has(name) ? without : withRule;
}
