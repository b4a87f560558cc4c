import { lastOf } from "../../base/compat.ts";
import type { PlanContext, TransferState } from "./piece-sources.ts";

/* Which pieces of a live segment the origin sends when peers are late. */

/**
 * True for a live stream with a small audience. A large one spreads a segment over several hops, and there, long runs cost more bytes
 * than their fewer requests are worth.
 */
export function savesRequests(input: {
  readonly transfer: TransferState;
  readonly context: PlanContext;
}): boolean {
  return input.transfer.geometry.isBroadcast && !input.context.mayBeLargeAudience;
}

/** A missing piece that no origin request covers. */
export interface Candidate {
  readonly piece: number;
  /**
   * `turn`: the viewer fetches it for the audience. `due`: the player needs this very piece. `overdue`: the segment is one piece
   * behind, which any piece makes up for. `soon`: it is about to be overdue.
   */
  readonly urgency: "turn" | "due" | "overdue" | "soon";
  /** A peer is sending it. */
  readonly isDownloading: boolean;
}

/**
 * A player needs the whole segment, in any order. So the origin sends the longest runs, each in one request, until they make up for
 * what is overdue. That leaves peers the time for the scattered pieces, which would cost a request each.
 */
export function fallbackPieces(candidates: readonly Candidate[]): number[] {
  const isNeeded = ({ urgency }: Candidate) => urgency === "turn" || urgency === "due";
  let overdue = candidates.filter(({ urgency }) => urgency === "due" || urgency === "overdue").length;
  if (overdue === 0) return candidates.filter(isNeeded).map(({ piece }) => piece);
  const idle = (run: readonly Candidate[]) => run.filter(({ isDownloading }) => !isDownloading).length;
  const must = (run: readonly Candidate[]) => Number(run.some(isNeeded));
  const runs = runsOf(candidates).sort(
    (a, b) => must(b) - must(a) || idle(b) - idle(a) || b.length - a.length,
  );
  const pieces: number[] = [];
  for (const run of runs) {
    if (overdue <= 0 && !must(run)) break;
    overdue -= run.length;
    pieces.push(...run.map(({ piece }) => piece));
  }
  return pieces;
}

function runsOf(candidates: readonly Candidate[]): Candidate[][] {
  const runs: Candidate[][] = [];
  for (const one of [...candidates].sort((a, b) => a.piece - b.piece)) {
    const run = lastOf(runs);
    if (run && lastOf(run)?.piece === one.piece - 1) run.push(one);
    else runs.push([one]);
  }
  return runs;
}
