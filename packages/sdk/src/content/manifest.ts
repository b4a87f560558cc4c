import { fromBase64Url, toBase64Url } from "../base/bytes.ts";
import {
  HASH_BYTES,
  MAX_MANIFEST_BYTES,
  MAX_PATH_LENGTH,
  MAX_PIECE_BYTES,
  MAX_PIECES,
  MAX_RESOURCES,
  MIN_PIECE_BYTES,
} from "./limits.ts";
import { formatLiveStream, type LiveStream, MAX_STREAM_PIECES, parseLiveStream } from "./live-stream.ts";
import { isNonNegativeInteger, malformed, parseRecord, record, tooLarge } from "./manifest-fields.ts";
import { formatParts, type ManifestPart, parseParts } from "./manifest-parts.ts";

const MANIFEST_VERSION = 1;

/*
 * A manifest lists the resources of a content, with the hash of every piece. The SHA-256 of its bytes is the content's
 * id.
 *
 *   { "rivulet": 1,
 *     "base"?: "https://example.org/videos/",
 *     "live"?: { "stream": <22 characters of base64url>, "next"?: 1234, "chain"?: <see chain-entry.ts> },
 *     "volatile"?: true,
 *     "parts"?: [{ "from": "", "id": <hex> }, { "from": "b/alps.jpg", "id": <hex> }, … ],
 *     "routes"?: <see routes.ts>,
 *     "resources": [
 *       { "path": "a/video.mp4", "size": 150000, "pieceLength": 65536, "type"?: "video/mp4", "first"?: 1200,
 *         "root": <base64url>, "pieces": <base64url> }, … ] }
 *
 * A file of dag-pb leaves has `"cidVersion": 0 or 1, "leaves": <base64url>` instead of "pieces".
 */
export interface Manifest {
  /** The URL that paths are relative to; when absent, the manifest's own URL. */
  readonly base: string | undefined;
  /** When the manifest is live, in ascending order of `firstPiece`, with gaps where older resources were. */
  readonly resources: readonly Resource[];
  /** Set while resources are still added and removed, as by `rivulet manifest --watch DIR`. */
  readonly live?: LiveStream | undefined;
  /** The recording of a broadcast: the next one may use the same names while a page is open. */
  readonly isVolatile?: boolean | undefined;
  /** Set in the index of a split manifest. A page loads only the parts that it needs. */
  readonly parts?: readonly ManifestPart[] | undefined;
  /** JSON for `routeFinder`. It is only a hint, so a malformed one does not invalidate the manifest. */
  readonly routes?: unknown;
}

/** One file or one media segment of a content. */
export interface Resource {
  /** Relative to the manifest's base: no leading slash, percent-encoded as in a URL. */
  readonly path: string;
  /** Length in bytes; an empty resource has no pieces. */
  readonly sizeBytes: number;
  /** Length of every piece but the last, a power of two. */
  readonly pieceBytes: number;
  /** The Content-Type of its response, if known. */
  readonly mediaType: string | undefined;
  /** Root of the Merkle tree over the piece hashes (see merkle.ts), 32 bytes. */
  readonly root: Uint8Array;
  /** The concatenated SHA-256 hashes of its pieces, 32 bytes each. */
  readonly hashes: Uint8Array;
  /** The number of its first piece in the stream. Set if and only if the manifest is live. */
  readonly firstPiece?: number | undefined;
  /** Set for an IPFS file whose hashes are not those of its pieces, but of the dag-pb leaves that hold them. */
  readonly dagPb?: { readonly cidVersion: 0 | 1 } | undefined;
}

/** What follows from a file's response, wherever the file is. */
export type FileHashes = Omit<Resource, "path" | "firstPiece" | "dagPb">;

export function pieceCount(resource: Pick<Resource, "sizeBytes" | "pieceBytes">): number {
  return Math.ceil(resource.sizeBytes / resource.pieceBytes);
}

/** Peers forward only whole pieces, so large pieces spread slowly. Small ones make manifests longer. */
const TARGET_PIECES = 2048;

/** The piece length for a resource: the smallest power of two in bounds that gives at most 2,048 pieces. */
export function pieceBytesFor(sizeBytes: number): number {
  let bytes = MIN_PIECE_BYTES;
  while (bytes < MAX_PIECE_BYTES && sizeBytes > bytes * TARGET_PIECES) bytes *= 2;
  return bytes;
}

/** Writes a manifest as JSON text. The same manifest always gives the same bytes. */
export function formatManifest(manifest: Manifest): string {
  return joinManifest(manifest, manifest.resources.map(formatResource));
}

/** A resource's line in a manifest. */
export function formatResource(resource: Resource): string {
  const { root, pieces, ...sizes } = formatHashes(resource);
  const { path, firstPiece, dagPb } = resource;
  const hashes = dagPb ? { cidVersion: dagPb.cidVersion, leaves: pieces } : { pieces };
  return JSON.stringify({ path, ...sizes, first: firstPiece, root, ...hashes });
}

export function formatHashes(file: FileHashes): Record<string, string | number | undefined> {
  return {
    size: file.sizeBytes,
    pieceLength: file.pieceBytes,
    type: file.mediaType,
    root: toBase64Url(file.root),
    pieces: toBase64Url(file.hashes),
  };
}

/** As `formatManifest`, for resources that are formatted already. */
export function joinManifest(manifest: Omit<Manifest, "resources">, lines: readonly string[]): string {
  const base = manifest.base === undefined ? "" : `  "base": ${JSON.stringify(manifest.base)},\n`;
  const live = manifest.live === undefined ? "" : `  "live": ${formatLiveStream(manifest.live)},\n`;
  const volatile = manifest.isVolatile ? `  "volatile": true,\n` : "";
  const parts = manifest.parts?.length ? `  "parts": ${formatParts(manifest.parts)},\n` : "";
  const routes = manifest.routes ? `  "routes": ${JSON.stringify(manifest.routes)},\n` : "";
  const list = lines.length === 0 ? "[]" : `[\n    ${lines.join(",\n    ")}\n  ]`;
  return `{\n  "rivulet": ${MANIFEST_VERSION},\n${base}${live}${volatile}${parts}${routes}  "resources": ${list}\n}\n`;
}

/**
 * Parses a manifest's JSON. Every limit is checked before memory is allocated.
 * @throws RivuletError `manifest-too-large` or `manifest-malformed`, whose message names the field.
 */
export function parseManifest(text: string): Manifest {
  if (text.length > MAX_MANIFEST_BYTES) throw tooLarge("The manifest", MAX_MANIFEST_BYTES, "characters");
  const { rivulet, base, live, volatile, parts, routes, resources } = parseRecord(text);
  if (rivulet !== MANIFEST_VERSION)
    throw malformed(`"rivulet" must be the format version ${MANIFEST_VERSION}`);
  if (base !== undefined && typeof base !== "string") throw malformed(`"base" must be a string`);
  if (!Array.isArray(resources)) throw malformed(`"resources" must be an array`);
  if (resources.length > MAX_RESOURCES) throw tooLarge("The manifest", MAX_RESOURCES, "resources");
  if (live === undefined)
    return {
      base,
      resources: parseResources(resources, undefined),
      ...(volatile === true && { isVolatile: true }),
      ...(parts !== undefined && { parts: parseParts(parts) }),
      ...(routes !== undefined && { routes }),
    };
  const stream = parseLiveStream(live);
  return { base, live: stream, resources: parseResources(resources, stream) };
}

function parseResources(values: readonly unknown[], live: LiveStream | undefined): Resource[] {
  const seen = new Set<string>();
  let pieces = 0;
  let end = 0;
  const resources = values.map((value, index) => {
    const where = `resources[${index}]`;
    const fields = record(value, where);
    const resource = parseResource(fields, where);
    if (seen.has(resource.path)) throw malformed(`${where}.path "${resource.path}" appears twice`);
    seen.add(resource.path);
    pieces += pieceCount(resource);
    if (pieces > MAX_PIECES) throw tooLarge("The manifest", MAX_PIECES, "pieces");
    const { first } = fields;
    if (!live && first !== undefined) throw malformed(`${where}.first is for live manifests only`);
    if (!live) return resource;
    if (!isNonNegativeInteger(first) || first + pieceCount(resource) > MAX_STREAM_PIECES)
      throw malformed(`${where}.first must be the number of its first piece in the live stream`);
    // If numbers were used twice or out of order, a piece could have two hashes.
    if (first < end)
      throw malformed(`${where}.first must not be below ${end}, where the resource before it ends`);
    end = first + pieceCount(resource);
    return { ...resource, firstPiece: first };
  });
  if ((live?.nextPiece ?? end) < end)
    throw malformed(`"live.next" must not be below ${end}, where the last resource ends`);
  return resources;
}

function parseResource(fields: Readonly<Record<string, unknown>>, where: string): Resource {
  const { path, pieces, leaves, cidVersion } = fields;
  if (typeof path !== "string" || path.length > MAX_PATH_LENGTH || !isBelowBase(path))
    throw malformed(
      `${where}.path must be percent-encoded, stay below the base, and have 1 to ${MAX_PATH_LENGTH} characters`,
    );
  if (pieces !== undefined || leaves === undefined) return { path, ...parseFileHashes(fields, where) };
  if (cidVersion !== 0 && cidVersion !== 1) throw malformed(`${where}.cidVersion must be 0 or 1`);
  return { path, ...parseFileHashes({ ...fields, pieces: leaves }, where), dagPb: { cidVersion } };
}

/** @throws RivuletError `manifest-too-large` or `manifest-malformed`. */
export function parseFileHashes(fields: Readonly<Record<string, unknown>>, where: string): FileHashes {
  const { size, pieceLength, type, root, pieces } = fields;
  if (!isNonNegativeInteger(size)) throw malformed(`${where}.size must be a non-negative integer`);
  if (
    !isNonNegativeInteger(pieceLength) ||
    pieceLength < MIN_PIECE_BYTES ||
    pieceLength > MAX_PIECE_BYTES ||
    pieceLength & (pieceLength - 1)
  )
    throw malformed(
      `${where}.pieceLength must be a power of two from ${MIN_PIECE_BYTES} to ${MAX_PIECE_BYTES}`,
    );
  // It becomes a header of the page's Response, whose constructor throws at control characters.
  if (type !== undefined && (typeof type !== "string" || !/^[\x20-\x7e]{1,255}$/.test(type)))
    throw malformed(`${where}.type must be a media type`);
  const count = Math.ceil(size / pieceLength);
  if (count > MAX_PIECES) throw tooLarge(where, MAX_PIECES, "pieces");
  return {
    sizeBytes: size,
    pieceBytes: pieceLength,
    mediaType: type,
    root: parseHashes(root, 1, `${where}.root`),
    hashes: parseHashes(pieces, count, `${where}.pieces`),
  };
}

function parseHashes(value: unknown, count: number, where: string): Uint8Array {
  const bytes = typeof value === "string" && fromBase64Url(value);
  if (bytes && bytes.byteLength === count * HASH_BYTES) return bytes;
  throw malformed(`${where} must be ${count} SHA-256 hash(es) in base64url without padding`);
}

/**
 * False for a path that escapes the base or names another host: a manifest must not list what its site does not own.
 * URL parsers read "%2e" as "." and "\\" as "/", and drop what follows "#".
 */
export function isBelowBase(path: string): boolean {
  if (!/^[\x21-\x7e]+$/.test(path) || /^\/|[\\#]|^[a-z][a-z0-9+.-]*:/i.test(path)) return false;
  const beforeQuery = path.split("?", 1)[0] as string;
  return !beforeQuery.split("/").some((part) => /^(\.|%2e){1,2}$/i.test(part));
}
