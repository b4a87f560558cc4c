import type { OriginReason } from "../io.ts";
import type { DuePiece } from "./deadlines.ts";
import type { OriginPlanInput } from "./origin-needs.ts";

/** Why a range that starts with this piece is requested from the origin. Only the debug log reads it. */
export function originReason(
  input: OriginPlanInput,
  { piece, window }: Pick<DuePiece, "piece" | "window">,
): OriginReason {
  const { transfer, context, outlook } = input;
  const { geometry, options } = transfer;
  if (geometry.resource(geometry.resourceOf(piece)).sizeBytes <= options.smallResourceBytes) return "small";
  switch (outlook.prospect(piece)) {
    case "none":
      return context.suppliers.length === 0 ? "no-peers" : "not-on-peers";
    case "unknown":
      return "not-connected-yet";
    case "duty":
    case "fetched":
      return "takeover";
    case "held":
    case "coming":
      return window.isMeasured && !context.originSpeed ? "unmeasured" : "deadline";
  }
}
