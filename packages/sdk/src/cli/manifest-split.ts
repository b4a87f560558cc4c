import { createHash } from "node:crypto";
import type { ContentId } from "../base/ids.ts";
import { scramble } from "../base/rendezvous.ts";
import { joinManifest } from "../content/manifest.ts";
import type { ManifestPart } from "../content/manifest-parts.ts";
import { formatRoutes } from "../content/routes.ts";
import type { SiteRoutes } from "./routes/route-table.ts";

export interface PartFile extends ManifestPart {
  readonly bytes: Buffer;
}

/** Parts average half of this. One file whose hashes take more is a part by itself. */
export const MAX_PART_FILES = 600;
export const MAX_PART_BYTES = 100_000;

/** The indentation and the separator of a line. */
const LINE_OVERHEAD_BYTES = 6;

/**
 * Cuts a manifest into parts. A range of files that is too large is cut at its best boundary, again and again. A boundary's
 * rank depends only on the two paths beside it, not on its position, so a new file does not shift the other parts.
 * @param paths sorted
 * @param lines the formatted resource of each path
 */
export function splitManifest(paths: readonly string[], lines: readonly string[]): PartFile[] {
  const ranks = new Float64Array(paths.length);
  const offsets = new Float64Array(paths.length + 1);
  paths.forEach((path, index) => {
    ranks[index] = boundaryRank(paths[index - 1] ?? "", path);
    offsets[index + 1] = (offsets[index] as number) + (lines[index] as string).length + LINE_OVERHEAD_BYTES;
  });
  const parts: PartFile[] = [];
  const ends = paths.length > 0 ? [paths.length] : [];
  let start = 0;
  for (let end = ends.at(-1); end !== undefined; end = ends.at(-1)) {
    const sizeBytes = (offsets[end] as number) - (offsets[start] as number);
    if (end - start > MAX_PART_FILES || (end - start > 1 && sizeBytes > MAX_PART_BYTES)) {
      let best = start + 1;
      for (let at = best + 1; at < end; at++) if ((ranks[at] as number) < (ranks[best] as number)) best = at;
      ends.push(best);
      continue;
    }
    const text = joinManifest({ base: undefined }, lines.slice(start, end));
    parts.push(partFile(start === 0 ? "" : (paths[start] as string), text));
    start = end;
    ends.pop();
  }
  return parts;
}

const ROUTES_PER_PART = 200;

export function splitRoutes(rows: SiteRoutes["rows"]): PartFile[] {
  return rows.flatMap(([key], at) =>
    at % ROUTES_PER_PART === 0 ? partFile(key, formatRoutes(rows.slice(at, at + ROUTES_PER_PART))) : [],
  );
}

function partFile(from: string, text: string): PartFile {
  return { from, id: createHash("sha256").update(text).digest("hex") as ContentId, bytes: Buffer.from(text) };
}

const SLASH = "/".charCodeAt(0);

/** Lowest first: by the depth of the deepest common folder, then by a hash of the file or folder that begins here. */
function boundaryRank(before: string, path: string): number {
  let depth = 0;
  let isCommon = true;
  // FNV-1a.
  let hash = 0x811c9dc5;
  for (let at = 0; at < path.length; at++) {
    const code = path.charCodeAt(at);
    isCommon &&= code === before.charCodeAt(at);
    if (code === SLASH && !isCommon) break;
    if (code === SLASH) depth++;
    hash = Math.imul(hash ^ code, 0x01000193);
  }
  // Scrambled, since numbered names differ only at their ends.
  return depth * 2 ** 32 + scramble(hash);
}
