import { median } from "../../test/support/median.ts";
import type { Engine } from "../../test/support/video/engines.ts";
import type { BenchOptions } from "./bench-options.ts";
import { ladder } from "./media-recipes.ts";
import { fieldName, mean, medianAndRange, metric, printTable, rounded, sum } from "./results.ts";
import { copiesOfChosen, type Round } from "./swarm-round.ts";
import type { LinkOptions } from "./video-stage.ts";
import { vodRounds } from "./vod-rounds.ts";

/** One for each rendition; two viewers have each. 16, 3 and 1 Mbit/s. */
const LINKS: readonly LinkOptions[] = [
  { latencyMs: 40, bytesPerSecond: 2_000_000 },
  { latencyMs: 40, bytesPerSecond: 375_000 },
  { latencyMs: 40, bytesPerSecond: 125_000 },
];
const VIEWERS = 2 * LINKS.length;

interface Measured {
  readonly copies: number;
  readonly round: Round;
}

/** Copies of each rendition's segments when bandwidths differ, and whether ABR switches as it does without peers. */
export async function renditionsCase(options: BenchOptions): Promise<Record<string, unknown>> {
  const { site, rounds } = await vodRounds(options, {
    label: "renditions",
    recipe: ladder(options.container),
    playlist: "master",
    watched: { viewers: VIEWERS, staggerMs: 0, links: LINKS },
  });
  const of = (engine: Engine): readonly Measured[] =>
    (rounds.get(engine) ?? []).map((round) => ({
      copies: copiesOfChosen(round.originBytes, site.segments),
      round,
    }));
  printTable(
    ["ABR, 2 viewers per bandwidth", "copies", "switches", "mean rendition", "stalls"],
    options.engines.map((engine) => [
      engine,
      medianAndRange(of(engine).map(({ copies }) => copies)),
      medianAndRange(of(engine).map(switchesOf)),
      rounded(mean(of(engine).map(meanLevelOf))),
      sum(of(engine).flatMap(({ round }) => round.reports.map(({ stalls }) => stalls))),
    ]),
  );
  const summary = options.engines.map((engine) => summaryOf(engine, of(engine), of("plain")));
  return Object.assign({ renditionLines: LINKS }, ...summary);
}

function summaryOf(
  engine: Engine,
  measured: readonly Measured[],
  plain: readonly Measured[],
): Record<string, unknown> {
  const name = (own: string) => fieldName(engine, own);
  const switches = measured.map(switchesOf);
  const added =
    engine === "plain" || plain.length === 0
      ? {}
      : { [name("switchesAdded")]: rounded(median(switches) - median(plain.map(switchesOf))) };
  return {
    ...metric(
      name("copiesPerRendition"),
      measured.map(({ copies }) => copies),
    ),
    ...metric(name("switches"), switches),
    ...added,
    ...metric(name("meanRendition"), measured.map(meanLevelOf)),
  };
}

/** Of all viewers together. */
function switchesOf({ round }: Measured): number {
  return sum(round.reports.map(({ switches }) => switches));
}

function meanLevelOf({ round }: Measured): number {
  return mean(round.reports.map(({ meanLevel }) => meanLevel));
}
