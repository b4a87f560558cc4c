import { setTimeout as pause } from "node:timers/promises";
import { DOWN_PER_TRACED_UP, kbitAt, type Trace } from "../../../test/simulator/audience/traces.ts";
import type { Home, Network } from "./network.ts";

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
    const downMbit = kbitAt(trace, second) / 1000;
    await network.setRates(home, { downMbit, upMbit: downMbit / DOWN_PER_TRACED_UP });
    await pause(Math.max(0, startsAt + 1000 * (second + 1) - performance.now()));
  }
}
