import { parseArgs } from "node:util";
import { ENGINES, type Engine } from "../../test/support/video/engines.ts";
import { oneOf, positiveInteger, positiveIntegers, readArguments, someOf } from "./arguments.ts";
import type { Container } from "./media-recipes.ts";

const ARRIVALS = ["simultaneous", "staggered"] as const;

/** Options of the video benches. Each ignores those that do not apply to it. */
export interface BenchOptions {
  readonly runs: number;
  readonly engines: readonly Engine[];
  /** Sizes of the swarms. */
  readonly viewers: readonly number[];
  readonly segments: number | undefined;
  readonly container: Container;
  /** The parts of the bench to run. */
  readonly cases: readonly string[];
  /** Arrival patterns, in `copies`. */
  readonly arrivals: readonly (typeof ARRIVALS)[number][];
  /** `media`: the rendition's own playlist, for which hls.js buffers 30 s ahead; `master`: one that has its bit rate. */
  readonly playlist: "media" | "master";
  readonly verbose: boolean;
}

const USAGE = `Options:
  --runs N           number of runs (5); also as a positional argument
  --only ENGINE      plain, rivulet or p2pml; several separated by commas (all three)
  --viewers N        swarm sizes, separated by commas
  --segments N       play only the first N segments
  --cases NAME       run only these cases, separated by commas
  --arrivals NAME    simultaneous or staggered (both)
  --container NAME   fmp4 or ts (fmp4)
  --playlist NAME    media or master: the playlist to load for a single rendition (media)
  --verbose          print results for each viewer`;

export function benchOptions(defaults: {
  readonly viewers: readonly number[];
  readonly cases: readonly string[];
}): BenchOptions {
  return readArguments(() => {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: {
        runs: { type: "string" },
        only: { type: "string" },
        viewers: { type: "string" },
        segments: { type: "string" },
        cases: { type: "string" },
        arrivals: { type: "string" },
        container: { type: "string", default: "fmp4" },
        playlist: { type: "string", default: "media" },
        verbose: { type: "boolean", default: false },
      },
    });
    return {
      runs: positiveInteger(values.runs ?? positionals[0] ?? "5"),
      engines: someOf(values.only, ENGINES),
      viewers: values.viewers === undefined ? defaults.viewers : positiveIntegers(values.viewers),
      segments: values.segments === undefined ? undefined : positiveInteger(values.segments),
      container: oneOf(values.container, ["fmp4", "ts"]),
      cases: someOf(values.cases, defaults.cases),
      arrivals: someOf(values.arrivals, ARRIVALS),
      playlist: oneOf(values.playlist, ["media", "master"]),
      verbose: values.verbose,
    };
  }, USAGE);
}
