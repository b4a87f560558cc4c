import { parseArgs } from "node:util";
import { positiveInteger, positiveIntegers, readArguments, someOf } from "../arguments.ts";
import { SERVERS, type ServerName } from "./servers.ts";

export const CASES = ["announce", "relay", "memory"] as const;
export type CaseName = (typeof CASES)[number];

export interface SignalingBenchOptions {
  readonly runs: number;
  readonly cases: readonly CaseName[];
  readonly servers: readonly ServerName[];
  readonly sizes: Sizes;
}

/** The amount of load in each case. */
export interface Sizes {
  readonly announcers: readonly number[];
  readonly relays: number;
  readonly warmupMs: number;
  readonly windowMs: number;
  /** Connections whose memory is measured. */
  readonly connections: number;
}

const WHOLE: Sizes = {
  announcers: [1000, 5000],
  relays: 1000,
  warmupMs: 4000,
  windowMs: 8000,
  connections: 10_000,
};
/** For `--quick`: a smoke test, whose results mean nothing. */
const QUICK: Sizes = {
  announcers: [200],
  relays: 200,
  warmupMs: 500,
  windowMs: 1000,
  connections: 1000,
};

const DEFAULT_RUNS = "3";
const USAGE = `Options:
  --runs N        number of runs (${DEFAULT_RUNS}); also as a positional argument
  --only NAME     run only these cases, separated by commas: ${CASES.join(", ")}
  --servers NAME  only these of ${SERVERS.join(", ")}
  --announcers N  connections in the announce case, separated by commas
  --quick         smoke test: one run with a small load`;

export function signalingBenchOptions(): SignalingBenchOptions {
  return readArguments(() => {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: {
        runs: { type: "string" },
        only: { type: "string" },
        servers: { type: "string" },
        announcers: { type: "string" },
        quick: { type: "boolean", default: false },
      },
    });
    const sizes = values.quick ? QUICK : WHOLE;
    return {
      runs: positiveInteger(values.runs ?? positionals[0] ?? (values.quick ? "1" : DEFAULT_RUNS)),
      cases: someOf(values.only, CASES),
      servers: someOf(values.servers, SERVERS),
      sizes:
        values.announcers === undefined
          ? sizes
          : { ...sizes, announcers: positiveIntegers(values.announcers) },
    };
  }, USAGE);
}
