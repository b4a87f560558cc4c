import { setTimeout as pause } from "node:timers/promises";
import type { Trace } from "../../../test/simulator/audience/traces.ts";
import type { Home, Network } from "./network.ts";

/** No trace has an uplink. */
const DOWN_PER_UP = 5;
/** A token bucket needs a rate above zero. */
const LEAST_KBIT = 50;

export interface RecordedLink {
  readonly home: Home;
  readonly trace: Trace;
  /** When the trace begins, from now. */
  readonly startMs: number;
}

/** Gives a home's link the rate of each second of a trace, until `signal` aborts. */
export async function followTrace(
  network: Network,
  { home, trace, startMs }: RecordedLink,
  signal: AbortSignal,
): Promise<void> {
  const startsAt = performance.now() + startMs;
  for (let second = 0; !signal.aborted; second++) {
    const downMbit = Math.max(LEAST_KBIT, trace[second % trace.length] ?? 0) / 1000;
    await network.setRates(home, { downMbit, upMbit: downMbit / DOWN_PER_UP });
    await pause(Math.max(0, startsAt + 1000 * (second + 1) - performance.now()));
  }
}
