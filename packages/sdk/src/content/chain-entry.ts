import { concatBytes, fromBase64Url, KIB, toHex } from "../base/bytes.ts";
import { HASH_BYTES } from "./limits.ts";
import { formatManifest, parseManifest, pieceCount, type Resource } from "./manifest.ts";
import { isNonNegativeInteger, malformed } from "./manifest-fields.ts";

/*
 * A chain entry lists the resources that a live manifest adds to the previous one. Numbers are big-endian.
 *
 *   entry      total length (2) | number (4) | time (4) | before (32) | resource … | signature (64)
 *   resource   first piece (4) | size (6) | log2 of the piece length (1) | length (2) | path | length (1) | media type |
 *              root (32) | piece hashes
 */
export interface ChainEntry {
  readonly number: number;
  /** Seconds since the chain began. */
  readonly time: number;
  /** The hash of the previous entry. */
  readonly before: Uint8Array;
  readonly resources: readonly Resource[];
}

/** A manifest's `live.chain`: the signing key, and the newest entry. */
export interface ChainField {
  /** Ed25519, as base64url. */
  readonly key: string;
  readonly number: number;
  readonly time: number;
  /** As base64url. */
  readonly hash: string;
  /** The folder of the entries, relative to the manifest. If absent, the manifest's own URL serves them. */
  readonly folder?: string | undefined;
}

/** The `Accept` type that requests chain entries from a live manifest's own URL, with the parameter `after=TAIL`. */
export const LINKS_TYPE = "application/vnd.rivulet.links";

export const SIGNATURE_BYTES = 64;
export const CHAIN_ID_BYTES = 8;
/** An entry fits into one frame. */
export const MAX_ENTRY_BYTES = 60 * KIB;
/** Publishers and peers keep this many entries. A viewer that is further behind reloads the manifest. */
export const KEPT_ENTRIES = 16;

/** Undefined if the field is invalid, because the manifest works without a chain. */
export function readChainField(value: unknown): ChainField | undefined {
  const { key, number, time, hash, folder }: Record<string, unknown> = Object(value);
  const has32Bytes = (text: unknown): text is string =>
    typeof text === "string" && fromBase64Url(text)?.length === 32;
  if (!has32Bytes(key) || !has32Bytes(hash) || !isNonNegativeInteger(number) || !isNonNegativeInteger(time))
    return undefined;
  // One name, so that the manifest's query, which may be a token, goes to no other host.
  const isBeside = folder === undefined || (typeof folder === "string" && /^[^/\\:?#\s]+\/$/.test(folder));
  return isBeside ? { key, number, time, hash, folder } : undefined;
}

/** Identifies a chain in frames and URLs: the start of its key, in hex. */
export function chainId(key: string): string {
  return toHex(fromBase64Url(key)?.subarray(0, CHAIN_ID_BYTES) ?? new Uint8Array());
}

/** The file name under which the origin serves all entries after this one. */
export function tailName(chain: string, number: number): string {
  return `${chain}-${number}`;
}

/** The bytes that are signed. An entry's hash is their SHA-256. */
export function signedBytes(stream: string, unsigned: Uint8Array): Uint8Array {
  return concatBytes([new TextEncoder().encode(`rivulet live link 1\n${stream}`), unsigned]);
}

/** Encodes an entry without its signature. */
export function writeUnsignedEntry({ number, time, before, resources }: ChainEntry): Uint8Array {
  const text = (width: number, value: string) => [uint(width, value.length), new TextEncoder().encode(value)];
  const listed = resources.flatMap((resource) => [
    uint(4, resource.firstPiece ?? 0),
    uint(6, resource.sizeBytes),
    uint(1, Math.log2(resource.pieceBytes)),
    ...text(2, resource.path),
    ...text(1, resource.mediaType ?? ""),
    resource.root,
    resource.hashes,
  ]);
  const body = concatBytes([uint(4, number), uint(4, time), before, ...listed]);
  return concatBytes([uint(2, 2 + body.length + SIGNATURE_BYTES), body]);
}

/**
 * Decodes an entry without checking its signature.
 * @throws RivuletError `manifest-malformed`, also for a resource that no manifest may list.
 */
export function readChainEntry(stream: string, bytes: Uint8Array): ChainEntry {
  const fields = new Fields(bytes.subarray(0, -SIGNATURE_BYTES));
  if (fields.uint(2) !== bytes.length || bytes.length > MAX_ENTRY_BYTES)
    throw malformed("a chain entry has the wrong length");
  const head = { number: fields.uint(4), time: fields.uint(4), before: fields.raw(HASH_BYTES) };
  const text = (width: number) => new TextDecoder().decode(fields.raw(fields.uint(width)));
  const resources: Resource[] = [];
  while (fields.rest.length > 0) {
    const sizes = { firstPiece: fields.uint(4), sizeBytes: fields.uint(6), pieceBytes: 2 ** fields.uint(1) };
    resources.push({
      ...sizes,
      path: text(2),
      mediaType: text(1) || undefined,
      root: fields.raw(HASH_BYTES),
      hashes: fields.raw(pieceCount(sizes) * HASH_BYTES),
    });
  }
  const checked = parseManifest(formatManifest({ base: undefined, live: { stream }, resources }));
  return { ...head, resources: checked.resources };
}

/**
 * Splits an origin response into its entries.
 * @throws RivuletError `manifest-malformed`
 */
export function splitChainEntries(tail: Uint8Array): Uint8Array[] {
  const fields = new Fields(tail);
  const entries: Uint8Array[] = [];
  while (fields.rest.length > 0) {
    if (entries.length === KEPT_ENTRIES) throw malformed("there are too many chain entries");
    entries.push(fields.raw(new Fields(fields.rest).uint(2)));
  }
  return entries;
}

/** A number as `width` bytes. */
export function uint(width: number, value: number): Uint8Array {
  return Uint8Array.from({ length: width }, (_, at) => value / 256 ** (width - 1 - at));
}

/** Reads bytes in order; reading past their end throws `manifest-malformed`. */
export class Fields {
  rest: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.rest = bytes;
  }

  raw(length: number): Uint8Array {
    const { rest } = this;
    if (length > rest.length) throw malformed("a chain entry is truncated");
    this.rest = rest.subarray(length);
    return rest.subarray(0, length);
  }

  uint(width: number): number {
    return this.raw(width).reduce((value, byte) => value * 256 + byte, 0);
  }
}
