import { lastOf } from "../base/compat.ts";

/** A run of consecutive pieces: `count` of them, starting at `first`. */
export interface PieceRun {
  readonly first: number;
  readonly count: number;
}

export function inRun({ first, count }: PieceRun, piece: number): boolean {
  return piece >= first && piece < first + count;
}

/** Sorts runs in ascending order and joins those that touch or overlap. */
export function mergedRuns(runs: readonly PieceRun[]): PieceRun[] {
  const merged: { first: number; count: number }[] = [];
  for (const { first, count } of [...runs].sort((a, b) => a.first - b.first)) {
    const last = lastOf(merged);
    if (last && first <= last.first + last.count)
      last.count = Math.max(last.count, first + count - last.first);
    else if (count > 0) merged.push({ first, count });
  }
  return merged;
}

/** True when one of the runs, which have to come from `mergedRuns`, has the piece. */
export function inMergedRuns(runs: readonly PieceRun[], piece: number): boolean {
  let low = 0;
  let high = runs.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    const run = runs[middle] as PieceRun;
    if (piece < run.first) high = middle;
    else if (inRun(run, piece)) return true;
    else low = middle + 1;
  }
  return false;
}
