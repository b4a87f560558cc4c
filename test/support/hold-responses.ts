import { deferred } from "#sdk/platform/timers.ts";
import type { TestOrigin } from "./test-origin.ts";

/** The origin responds for these paths only after the returned function is called, except to probes. */
export function holdResponses(
  { faults }: Pick<TestOrigin, "faults">,
  ...paths: readonly string[]
): () => void {
  const { promise, resolve } = deferred();
  for (const path of paths) faults.set(path, { until: promise, exceptProbes: true });
  return resolve;
}
