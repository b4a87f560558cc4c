import type { OriginReason } from "../io.ts";
import type { DuePiece } from "./deadlines.ts";
import { blockOf } from "./expected-blocks.ts";
import { isSmall, type OriginPlanInput } from "./origin-needs.ts";

/** Why a range that starts with this piece is requested from the origin. Only the stats and the debug log read it. */
export function originReason(
  input: OriginPlanInput,
  { piece, window }: Pick<DuePiece, "piece" | "window">,
): OriginReason {
  const { transfer, context, sources } = input;
  if (isSmall(transfer, piece)) return "small";
  if (transfer.wants.isLeftToOrigin(piece) && transfer.availability.of(piece) > 0) return "deadline";
  switch (sources.sourceOf(piece)) {
    case "origin-only":
      return context.suppliers.length === 0 ? "no-peers" : "not-on-peers";
    case "undiscovered":
      return "not-connected-yet";
    case "peer-assigned":
      return "takeover";
    case "peer-fetching":
      return window.kind !== "file" && !transfer.expected.promisedBy(blockOf(transfer.geometry, piece))
        ? "not-on-peers"
        : "takeover";
    case "on-peer":
    case "downloading":
      return window.isMeasured && !context.originSpeed ? "unmeasured" : "deadline";
  }
}
