import type { PlayerReport } from "../../test/support/video/page/player-watch.ts";
import { sum } from "./results.ts";
import { copiesOfChosen, type Round } from "./swarm-round.ts";
import type { VideoSegment } from "./video-site.ts";

export interface RoundDetails {
  readonly label: string;
  readonly round: Round;
  readonly segments: readonly VideoSegment[];
  /** Also prints each segment and viewer. */
  readonly verbose: boolean;
}

/** Prints how a round went. */
export function printRound({ label, round, segments, verbose }: RoundDetails): void {
  const { originBytes, reports, hung } = round;
  const copies = copiesOfChosen(originBytes, segments).toFixed(2);
  const stalls = sum(reports.map((report) => report.stalls));
  const frames = reports.map(({ firstFrameMs }) =>
    firstFrameMs === null ? "never" : Math.round(firstFrameMs),
  );
  const left = hung > 0 ? `, ${hung} did not finish` : "";
  console.log(`${label}: ${copies} copies, ${stalls} stalls, first frames ${frames.join(" ")} ms${left}`);
  if (verbose) printDetails(round, segments);
}

function printDetails(
  { originBytes, reports, console: consoleLines }: Round,
  segments: readonly VideoSegment[],
): void {
  const bySegment = segments.map(({ path, bytes }) => ((originBytes.get(path) ?? 0) / bytes).toFixed(1));
  console.log(`  by segment: ${bySegment.join(" ")}`);
  for (const report of reports) console.log(`  ${describeReport(report)}`);
  for (const line of new Set(consoleLines)) console.log(`  console: ${line}`);
}

function describeReport({ segments: _, ...report }: PlayerReport): string {
  return JSON.stringify(report, (_, value) => (typeof value === "number" ? Number(value.toFixed(1)) : value));
}
