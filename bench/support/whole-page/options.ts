import { parseArgs } from "node:util";
import { type AssetOptions, SMALL_PAGE, WHOLE_PAGE } from "../../../test/support/pages/page-with-assets.ts";
import { positiveInteger, readArguments, someOf } from "../arguments.ts";

export const CASES = ["alone", "cold", "originDown", "video", "mainThread"] as const;
export type Case = (typeof CASES)[number];

const KINDS = ["Plain", "Marked", "Unmarked", "InPlace"] as const;
export type Kind = (typeof KINDS)[number];
const ARRIVALS = ["Together", "Apart"] as const;
export type ArrivalName = (typeof ARRIVALS)[number];

export interface WholePageOptions {
  readonly runs: number;
  readonly cases: readonly Case[];
  /** Of first visits in `cold`. */
  readonly kinds: readonly Kind[];
  readonly arrivals: readonly ArrivalName[];
  readonly page: AssetOptions;
  readonly viewers: number;
  /** Loads of each kind whose main thread is traced. */
  readonly loads: number;
}

const USAGE = `Options:
  --runs N          number of runs (3)
  --cases NAME      run only these cases, separated by commas: ${CASES.join(", ")}
  --kinds NAME      only these kinds of first visit: ${KINDS.join(", ")}
  --arrivals NAME   only ${ARRIVALS.join(" or ")}
  --viewers N       number of viewers (5)
  --quick           smoke test: a page of 6 MB in 40 files, 3 viewers, one run`;

export function wholePageOptions(): WholePageOptions {
  return readArguments(() => {
    const { values } = parseArgs({
      options: {
        runs: { type: "string" },
        cases: { type: "string" },
        kinds: { type: "string" },
        arrivals: { type: "string" },
        viewers: { type: "string" },
        quick: { type: "boolean", default: false },
      },
    });
    const { quick } = values;
    return {
      runs: positiveInteger(values.runs ?? (quick ? "1" : "3")),
      cases: someOf(values.cases, CASES),
      kinds: someOf(values.kinds, KINDS),
      arrivals: someOf(values.arrivals, ARRIVALS),
      page: quick ? SMALL_PAGE : WHOLE_PAGE,
      viewers: positiveInteger(values.viewers ?? (quick ? "3" : "5")),
      loads: quick ? 3 : 11,
    };
  }, USAGE);
}
