import { second } from "../../base/time.ts";
import type { DuePiece } from "./deadlines.ts";
import type { PlanContext, Supplier, TransferState } from "./piece-sources.ts";

/** A piece that the player needs before the others is requested first for this long. */
const HEAD_LEAD_MS = 2 * second;
/** A viewer's own end of a segment counts as nearer by this share of it. */
const OWN_END_SHARE = 1 / 4;
/** It takes up to so many pieces of its own stripe before one of another, but none beyond this share of the segment. */
const STRIPE_ROUNDS = 4;
const MAX_STRIPE_SHARE = 0.45;

/**
 * The order in which the pieces of a live segment are requested from one peer: the rarest first, and of those the nearest to an end.
 * What is missing at the deadline is then one range. The peer's neighbours alternate between the ends by their ids, and those of one
 * end take stripes of pieces. So they get different pieces, which they can exchange.
 */
export function liveOrder(
  { geometry, availability }: TransferState,
  { suppliers, self, now }: PlanContext,
  supplier: Supplier,
): (one: DuePiece) => number {
  const others = suppliers.filter((other) => other !== supplier && other.serving);
  const rank = others.filter(({ peer }) => peer < self).length;
  const frontBonus = (rank % 2 === 0 ? -1 : 1) * OWN_END_SHARE;
  const stripes = Math.max(1, (others.length + 1) >> 1);
  return ({ piece, latestAt, window }) => {
    if (latestAt < Math.min(window.endsAt, now + HEAD_LEAD_MS)) return (latestAt - now) / HEAD_LEAD_MS - 1;
    const { first, count } = geometry.piecesOf(geometry.resourceOf(piece));
    const position = (piece - first + 1 / 2) / count;
    const isOwnStripe = (piece - first) % stripes === (rank >> 1) % stripes;
    const stripePenalty = isOwnStripe ? 0 : Math.min(MAX_STRIPE_SHARE, (STRIPE_ROUNDS * stripes) / count);
    return availability.of(piece) + Math.min(position - frontBonus, 1 - position) + stripePenalty;
  };
}
