import { equalBytes } from "../../base/bytes.ts";
import type { Geometry } from "../../content/geometry.ts";
import type { VerifiedPieces } from "../../runtime/verified-pieces.ts";
import { bodyOf } from "../http.ts";
import { PieceCutter } from "./piece-cutter.ts";

interface RefetchParts {
  readonly geometry: Geometry;
  readonly resource: number;
  readonly pieces: Pick<VerifiedPieces, "read">;
  /** The origin's version, from its first byte. */
  readonly body: AsyncIterable<Uint8Array>;
}

/**
 * The rest of the origin's own version of a resource, for a page that has the listed version's pieces before `position`.
 * @throws `error` unless that version begins with the same bytes.
 */
export async function* restOfChanged(
  parts: RefetchParts,
  position: number,
  error: unknown,
): AsyncGenerator<Uint8Array> {
  const { geometry, resource, pieces, body } = parts;
  const cut: [piece: number, bytes: Uint8Array][] = [];
  const cutter = new PieceCutter(geometry, geometry.piecesIn(resource, 0, position), (...one) =>
    cut.push(one),
  );
  let offset = 0;
  for await (const bytes of body) {
    cutter.push(bytes);
    for (const [piece, theirs] of cut.splice(0)) {
      const listed = await pieces.read(piece);
      if (!listed || !equalBytes(listed, theirs)) throw error;
    }
    if (offset + bytes.byteLength > position) yield bytes.subarray(Math.max(0, position - offset));
    offset += bytes.byteLength;
  }
  if (!cutter.isDone) throw error;
}

/** @throws `error` unless the response has the whole resource. */
export async function* wholeBody(fetch: () => Promise<Response>, error: unknown): AsyncGenerator<Uint8Array> {
  const response = await fetch();
  if (response.status === 200) return yield* bodyOf(response);
  response.body?.cancel().catch(() => undefined);
  throw error;
}
