import { parseArgs } from "node:util";
import { positiveInteger, positiveIntegers, readArguments, someOf } from "../arguments.ts";

export const CASES = ["pair", "crowd"] as const;
export type Case = (typeof CASES)[number];

export interface ShareBenchOptions {
  readonly cases: readonly Case[];
  readonly rounds: number;
  readonly sizes: ShareSizes;
  /** Concurrent receivers in `crowd`. */
  readonly crowds: readonly number[];
  /** Timeout for WebTorrent, ms. */
  readonly torrentWithinMs: number;
  /** Bandwidth shared by all connections, Mbit/s; undefined: unlimited. */
  readonly lineMbit: number | undefined;
}

/** The amount of load in each case. */
export interface ShareSizes {
  readonly pairBytes: number;
  readonly crowdBytes: number;
}

const MB = 1000 * 1000;
const WHOLE: ShareSizes = {
  pairBytes: 256 * MB,
  crowdBytes: 16 * MB,
};
/** For `--quick`: a smoke test, whose results mean nothing. */
const QUICK: ShareSizes = {
  pairBytes: 16 * MB,
  crowdBytes: 2 * MB,
};

const DEFAULT_CROWDS = "4,8";
const DEFAULT_TORRENT_SECONDS = "150";
const USAGE = `npm run bench -- share [CASE…] [OPTIONS]: by default all of ${CASES.join(", ")}.
Options:
  --rounds N           rounds of each case (3)
  --mb N               override the file size
  --crowds N           numbers of concurrent receivers, separated by commas (${DEFAULT_CROWDS})
  --torrent-seconds N  timeout for WebTorrent (${DEFAULT_TORRENT_SECONDS})
  --line MBIT          limit the bandwidth, in a separate network namespace (Linux, as root)
  --quick              smoke test: one round with small sizes`;

export function shareBenchOptions(): ShareBenchOptions {
  return readArguments(() => {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: {
        rounds: { type: "string" },
        mb: { type: "string" },
        crowds: { type: "string" },
        "torrent-seconds": { type: "string", default: DEFAULT_TORRENT_SECONDS },
        line: { type: "string" },
        quick: { type: "boolean", default: false },
      },
    });
    const { quick, mb, line } = values;
    const sizes = quick ? QUICK : WHOLE;
    const bytes = mb === undefined ? undefined : positiveInteger(mb) * MB;
    return {
      cases: someOf(positionals.length > 0 ? positionals.join() : undefined, CASES),
      rounds: positiveInteger(values.rounds ?? (quick ? "1" : "3")),
      crowds: positiveIntegers(values.crowds ?? (quick ? "2" : DEFAULT_CROWDS)),
      torrentWithinMs: positiveInteger(values["torrent-seconds"]) * 1000,
      lineMbit: line === undefined ? undefined : positiveInteger(line),
      sizes: {
        ...sizes,
        ...(bytes !== undefined && { pairBytes: bytes, crowdBytes: bytes }),
      },
    };
  }, USAGE);
}
