import { parseArgs } from "node:util";
import { positiveInteger, positiveIntegers, readArguments, someOf } from "../arguments.ts";

export const CASES = ["pair", "crowd", "memory", "tiny", "first-byte"] as const;
export type Case = (typeof CASES)[number];

export interface ShareBenchOptions {
  readonly cases: readonly Case[];
  /** Rounds of each case except memory. */
  readonly rounds: number;
  readonly sizes: ShareSizes;
  /** Concurrent receivers in `crowd`. */
  readonly crowds: readonly number[];
  /** Timeout for WebTorrent, ms. */
  readonly torrentWithinMs: number;
  /** Whether garbage is collected before each memory sample. */
  readonly collects: boolean;
  /** Bandwidth shared by all connections, Mbit/s; undefined: unlimited. */
  readonly lineMbit: number | undefined;
}

/** The amount of load in each case. */
export interface ShareSizes {
  readonly pairBytes: number;
  readonly crowdBytes: number;
  readonly memoryBytes: number;
  readonly bareMemoryBytes: number;
  readonly tinyFiles: number;
  readonly firstByteBytes: number;
}

const MB = 1000 * 1000;
const WHOLE: ShareSizes = {
  pairBytes: 256 * MB,
  crowdBytes: 16 * MB,
  memoryBytes: 2000 * MB,
  bareMemoryBytes: 512 * MB,
  tinyFiles: 10_000,
  firstByteBytes: 16 * MB,
};
/** For `--quick`: a smoke test, whose results mean nothing. */
const QUICK: ShareSizes = {
  pairBytes: 16 * MB,
  crowdBytes: 2 * MB,
  memoryBytes: 96 * MB,
  bareMemoryBytes: 32 * MB,
  tinyFiles: 500,
  firstByteBytes: 2 * MB,
};

const DEFAULT_CROWDS = "4,8";
const DEFAULT_TORRENT_SECONDS = "150";
const USAGE = `npm run bench -- share [CASE…] [OPTIONS]: by default all of ${CASES.join(", ")}.
Options:
  --rounds N           rounds of each case except memory (3; first-byte 5)
  --mb N               override the file size in pair, crowd and memory
  --crowds N           numbers of concurrent receivers, separated by commas (${DEFAULT_CROWDS})
  --files N            number of tiny files (${WHOLE.tinyFiles})
  --torrent-seconds N  timeout for WebTorrent (${DEFAULT_TORRENT_SECONDS})
  --collect            memory: collect garbage before each sample, so that only live memory counts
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
        files: { type: "string" },
        "torrent-seconds": { type: "string", default: DEFAULT_TORRENT_SECONDS },
        collect: { type: "boolean", default: false },
        line: { type: "string" },
        quick: { type: "boolean", default: false },
      },
    });
    const { quick, mb, files, line } = values;
    const sizes = quick ? QUICK : WHOLE;
    const bytes = mb === undefined ? undefined : positiveInteger(mb) * MB;
    return {
      cases: someOf(positionals.length > 0 ? positionals.join() : undefined, CASES),
      rounds: positiveInteger(values.rounds ?? (quick ? "1" : "3")),
      crowds: positiveIntegers(values.crowds ?? (quick ? "2" : DEFAULT_CROWDS)),
      torrentWithinMs: positiveInteger(values["torrent-seconds"]) * 1000,
      collects: values.collect,
      lineMbit: line === undefined ? undefined : positiveInteger(line),
      sizes: {
        ...sizes,
        ...(bytes !== undefined && { pairBytes: bytes, crowdBytes: bytes, memoryBytes: bytes }),
        ...(files !== undefined && { tinyFiles: positiveInteger(files) }),
      },
    };
  }, USAGE);
}
