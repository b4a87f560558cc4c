import { KIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import type { Geometry } from "../../content/geometry.ts";
import { MIN_PIECE_BYTES } from "../../content/limits.ts";
import { segmentBudgetMs } from "../../engine/transfer/segment-deadline.ts";
import type { Line, Playback } from "../playback.ts";
import type { ByteRange } from "../response.ts";
import type { Adoption } from "./adoption.ts";
import { missingBytes } from "./missing-bytes.ts";

/** Fewer bytes delay no player noticeably. */
const MIN_SAVED_BYTES = 32 * KIB;
/** Assumed until the bandwidth is measured: 4 Mbit/s. */
const UNMEASURED_BYTES_PER_SECOND = 500_000;

/**
 * Whether a player should request a byte range from the origin itself. The engine delivers whole, verified pieces, and those of
 * a large file take longer than a player has at startup or after a seek. The player's response is the origin's alone, so it
 * cannot mix two versions; its bytes count towards their pieces (adoption.ts).
 */
export function isUrgentRange(given: {
  readonly geometry: Geometry;
  readonly resource: number;
  readonly range: ByteRange;
  readonly playback: Playback;
  readonly line: Line | undefined;
  readonly has: (piece: number) => boolean;
  readonly adoption: Pick<Adoption, "partOf">;
}): boolean {
  const { geometry, resource, range, playback, line, has, adoption } = given;
  if (geometry.resource(resource).pieceBytes <= MIN_PIECE_BYTES) return false;
  const pieces = geometry.piecesIn(resource, range.start, range.end);
  const part = adoption.partOf(pieces.first);
  // Playback continues in the piece into which it has sought. The engine would fetch again what the page has of it.
  const partEnd = part && geometry.locate(pieces.first).offset + part.offset + part.bytes.byteLength;
  if (part && part.offset > 0 && partEnd === range.start) return true;
  const bytes = missingBytes(geometry, pieces, has) - (part?.offset === 0 ? part.bytes.byteLength : 0);
  const ms = (bytes * second) / (line?.bytesPerSecond ?? UNMEASURED_BYTES_PER_SECOND);
  return bytes - (range.end - range.start) > MIN_SAVED_BYTES && ms > segmentBudgetMs(playback);
}
