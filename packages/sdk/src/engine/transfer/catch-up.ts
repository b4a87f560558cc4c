import { identityOf } from "../../base/rendezvous.ts";
import { inRun } from "../../protocol/piece-run.ts";
import type { DuePiece } from "./deadlines.ts";
import type { PlanContext, TransferState } from "./piece-sources.ts";

/** A request takes at least this share of the segment. */
const STEP_SHARE = 1 / 10;

interface CatchUp {
  /** To request from the origin now. */
  readonly pieces: ReadonlySet<number>;
  readonly wakeAt: number;
}

/**
 * Carries out `Deadline.catchUp`. `unclaimed`: the due pieces that neither a peer nor the origin is sending. The rarest go first, and
 * each viewer starts at another piece, so that neighbours fetch what they can exchange.
 */
export function catchUp(
  { wants, geometry, origin, availability }: TransferState,
  { now, self }: PlanContext,
  unclaimed: readonly DuePiece[],
): CatchUp {
  const pieces = new Set<number>();
  let wakeAt = Number.POSITIVE_INFINITY;
  // The end of a running request causes the next plan.
  if (origin.count > 0) return { pieces, wakeAt };
  for (const { want, since } of wants.active) {
    if (!want.deadline.catchUp) continue;
    const { fromMs, untilMs } = want.deadline.catchUp;
    const run = geometry.piecesIn(want.resource, want.start, want.end);
    const { count } = run;
    const open = unclaimed.map(({ piece }) => piece).filter((piece) => inRun(run, piece));
    if (open.length === 0) continue;
    const pieceMs = (untilMs - fromMs) / count;
    const behindAt = since + fromMs + (count - open.length) * pieceMs;
    if (now < behindAt) {
      wakeAt = Math.min(wakeAt, behindAt);
      continue;
    }
    const start = identityOf(self) >>> 0;
    const rank = (piece: number) => availability.of(piece) * count + ((piece + start) % count);
    const behind = Math.ceil(Math.max(STEP_SHARE * count, (now - behindAt) / pieceMs));
    for (const piece of open.sort((a, b) => rank(a) - rank(b)).slice(0, behind)) pieces.add(piece);
  }
  return { pieces, wakeAt };
}
