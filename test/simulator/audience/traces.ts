import { readFileSync } from "node:fs";
import type { Random } from "#sdk/base/random.ts";

/** A downlink's throughput in each second, kbit/s. */
export type Trace = readonly number[];

/** No trace has an uplink, so it is assumed. */
export const DOWN_PER_TRACED_UP = 5;
/** A packet that starts at a rate of zero would never arrive. */
const MIN_TRACE_KBIT = 50;

/** The downlink in this second. A trace starts over at its end. */
export function kbitAt(trace: Trace, second: number): number {
  return Math.max(MIN_TRACE_KBIT, trace[second % trace.length] ?? 0);
}

export const TRACE_KINDS = ["slow", "bursty", "step"] as const;
export type TraceKind = (typeof TRACE_KINDS)[number];

const SECONDS = 180;
const STEP_AT = 60;
/** How much of a second's deviation the next one keeps. */
const MEMORY = 0.8;

/** Each kind's mean rate, kbit/s, and the standard deviation of its logarithm over time. See README.md. */
const RATES = {
  slow: { least: 500, most: 3000, sigma: 0.4 },
  bursty: { least: 4000, most: 30_000, sigma: 0.7 },
  beforeStep: { least: 1000, most: 2000, sigma: 0.1 },
  afterStep: { least: 15_000, most: 30_000, sigma: 0.25 },
};

export function generateTrace(kind: TraceKind, random: Random): Trace {
  if (kind !== "step") return drift(RATES[kind], SECONDS, random);
  return [...drift(RATES.beforeStep, STEP_AT, random), ...drift(RATES.afterStep, SECONDS - STEP_AT, random)];
}

/** A first-order autoregressive process of the rate's logarithm. */
function drift({ least, most, sigma }: (typeof RATES)["slow"], seconds: number, random: Random): number[] {
  const kbit = least + random.next() * (most - least);
  let deviation = 0;
  return Array.from({ length: seconds }, () => {
    const noise = Math.sqrt(3) * (2 * random.next() - 1);
    deviation = MEMORY * deviation + Math.sqrt(1 - MEMORY ** 2) * noise;
    return Math.round(kbit * Math.exp(sigma * deviation - sigma ** 2 / 2));
  });
}

export function readTraces(path: string): Trace[] {
  const isTrace = (one: unknown) =>
    Array.isArray(one) && one.length > 0 && one.every((kbit) => Number.isFinite(kbit) && kbit >= 0);
  const expected =
    "--traces must be a JSON file with a list of traces, each a list of kbit/s for each second";
  let traces: unknown;
  try {
    traces = JSON.parse(readFileSync(path, "utf8").trim());
  } catch (error) {
    throw new Error(`${expected}. ${(error as Error).message}`);
  }
  if (Array.isArray(traces) && traces.length > 0 && traces.every(isTrace)) return traces;
  throw new Error(`${expected}, such as [[900, 1400, 1100]].`);
}
