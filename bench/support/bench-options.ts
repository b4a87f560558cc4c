import { parseArgs } from "node:util";
import { ENGINES, type Engine } from "../../test/support/video/engines.ts";
import { oneOf, readArguments, someOf, wholeNumber, wholeNumbers } from "./arguments.ts";
import type { Container } from "./media-recipes.ts";

const ARRIVALS = ["simultaneous", "staggered"] as const;

/** How a video bench is called; every one takes the same options, and ignores those that mean nothing to it. */
export interface BenchOptions {
  readonly runs: number;
  readonly engines: readonly Engine[];
  /** Sizes of the swarms. */
  readonly viewers: readonly number[];
  readonly segments: number | undefined;
  readonly container: Container;
  /** The parts of the bench to run. */
  readonly cases: readonly string[];
  /** How viewers come, in `copies`. */
  readonly arrivals: readonly (typeof ARRIVALS)[number][];
  /** `media`: the rendition's own playlist, for which hls.js buffers 30 s ahead; `master`: one that has its bit rate. */
  readonly playlist: "media" | "master";
  readonly verbose: boolean;
}

const USAGE = `Options:
  --runs N           how often everything is measured (5); a number alone means the same
  --only ENGINE      plain, rivulet or p2pml; several separated by commas (all three)
  --viewers N        sizes of the swarms, separated by commas
  --segments N       play only so many segments
  --cases NAME       run only these parts, separated by commas
  --arrivals NAME    simultaneous or staggered (both)
  --container NAME   fmp4 or ts (fmp4)
  --playlist NAME    media or master: what the player is given, where there is one rendition (media)
  --verbose          tell of every viewer`;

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
      runs: wholeNumber(values.runs ?? positionals[0] ?? "5"),
      engines: someOf(values.only, ENGINES),
      viewers: values.viewers === undefined ? defaults.viewers : wholeNumbers(values.viewers),
      segments: values.segments === undefined ? undefined : wholeNumber(values.segments),
      container: oneOf(values.container, ["fmp4", "ts"]),
      cases: someOf(values.cases, defaults.cases),
      arrivals: someOf(values.arrivals, ARRIVALS),
      playlist: oneOf(values.playlist, ["media", "master"]),
      verbose: values.verbose,
    };
  }, USAGE);
}
