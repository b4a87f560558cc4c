import type { Geometry } from "../../content/geometry.ts";
import type { PieceRun } from "../../protocol/piece-run.ts";

/** The total size of a run's missing pieces. */
export function missingBytes(
  geometry: Geometry,
  { first, count }: PieceRun,
  has: (piece: number) => boolean,
): number {
  let bytes = 0;
  for (let piece = first; piece < first + count; piece++) if (!has(piece)) bytes += geometry.length(piece);
  return bytes;
}
