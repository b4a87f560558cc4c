import type { ByteCache } from "../base/byte-cache.ts";
import { concatBytes, toHex } from "../base/bytes.ts";
import type { Geometry } from "../content/geometry.ts";
import type { Resource } from "../content/manifest.ts";
import type { PieceStore } from "../engine/ports.ts";
import { readHttpCache } from "../platform/origin/http-cache.ts";
import { SEGMENT } from "../platform/store/indexeddb-records.ts";

interface StoredSegmentsParts {
  readonly geometry: Geometry;
  /** Undefined where segments are not stored whole. */
  readonly disk: PieceStore | undefined;
  readonly reads: SegmentReads;
}

/** Peers request a segment piece by piece, so those that were read last stay in memory. */
export type SegmentReads = ByteCache<
  string,
  { readonly byteLength: number; readonly bytes: Promise<Uint8Array | undefined> }
>;

/**
 * The whole segments of one content on disk. Each is one record of the store, or in the HTTP cache where the page can
 * read that. Pieces that 0.3.0 stored one by one, under their `name`, are read too. Nothing here is verified.
 */
export class StoredSegments {
  readonly #parts: StoredSegmentsParts;
  /** The store keeps it for as long as the page lives, so it must not refer to the hashes. */
  readonly #title = Symbol();
  readonly #cached = new WeakMap<Resource, string>();
  /** By resource, the keys of the segments that were saved or found in the store. */
  readonly #watched = new Map<number, string>();

  constructor(parts: StoredSegmentsParts) {
    this.#parts = parts;
  }

  /** The HTTP cache has the response for this URL. */
  addCached(resource: number, url: string): void {
    this.#cached.set(this.#parts.geometry.resource(resource), url);
  }

  /** `read`: gives a verified piece. Resolves with whether the store has the segment. */
  async save(resource: number, read: (piece: number) => Promise<Uint8Array | undefined>): Promise<boolean> {
    const { geometry, disk } = this.#parts;
    const key = keyOf(geometry.resource(resource));
    const { first, count } = geometry.piecesOf(resource);
    if (!disk) return false;
    disk.touch([key]);
    disk.played?.(key, this.#title);
    this.#watched.set(resource, key);
    if ((await disk.present([key], true)).size > 0) return true;
    const pieces = await Promise.all(Array.from({ length: count }, (_, at) => read(first + at)));
    if (!pieces.every((piece) => piece !== undefined)) return false;
    await disk.put(key, concatBytes(pieces));
    return true;
  }

  /** For each piece, whether it is here. A full store may evict a segment while a peer reads it. */
  async present(pieces: readonly number[], names: readonly string[]): Promise<boolean[]> {
    const { geometry, disk, reads } = this.#parts;
    const resources = pieces.map((piece) => geometry.resourceOf(piece));
    const files = resources.map((resource) => geometry.resource(resource));
    const keys = new Map(
      Array.from(new Set(resources), (resource) => [resource, keyOf(geometry.resource(resource))]),
    );
    const stored = await disk?.present([...keys.values(), ...names], true);
    const isStored = (key = "") => stored?.has(key) ?? false;
    for (const [resource, key] of keys) if (isStored(key)) this.#watched.set(resource, key);
    const isHere = (key = "") => isStored(key) || reads.has(key);
    return resources.map(
      (resource, at) =>
        this.#cached.has(files[at] as Resource) || isHere(keys.get(resource)) || isStored(names[at]),
    );
  }

  /** The resources that the store no longer has, or has not written. Each is returned until it is passed to `forget`. */
  async evicted(): Promise<number[]> {
    const { geometry, disk } = this.#parts;
    if (!disk || this.#watched.size === 0) return [];
    const watched = [...this.#watched];
    const stored = await disk.present([...this.#watched.values()], true);
    for (const [resource] of watched) if (!geometry.hasResource(resource)) this.forget(resource);
    return watched
      .filter(([resource, key]) => !stored.has(key) && geometry.hasResource(resource))
      .map(([resource]) => resource);
  }

  forget(resource: number): void {
    this.#watched.delete(resource);
  }

  async read(piece: number, name: string): Promise<Uint8Array | undefined> {
    const { geometry, disk, reads } = this.#parts;
    const { offset, length } = geometry.locate(piece);
    const file = this.#fileOf(piece);
    const key = keyOf(file);
    const read = reads.get(key) ?? { byteLength: file.sizeBytes, bytes: this.#readWhole(file, key) };
    reads.put(key, read);
    const bytes = await read.bytes;
    if (bytes) return bytes.subarray(offset, offset + length);
    reads.delete(key);
    this.#cached.delete(file);
    return disk?.get(name);
  }

  /** The piece has failed its hash check. */
  async delete(piece: number, name: string): Promise<void> {
    const { disk, reads } = this.#parts;
    const file = this.#fileOf(piece);
    this.#cached.delete(file);
    reads.delete(keyOf(file));
    await Promise.all([disk?.delete(keyOf(file)), disk?.delete(name)]);
  }

  async #readWhole(file: Resource, key: string): Promise<Uint8Array | undefined> {
    const url = this.#cached.get(file);
    return (await this.#parts.disk?.get(key)) ?? (url ? readHttpCache(url) : undefined);
  }

  #fileOf(piece: number): Resource {
    const { geometry } = this.#parts;
    return geometry.resource(geometry.resourceOf(piece));
  }
}

function keyOf({ root }: Resource): string {
  return SEGMENT + toHex(root);
}
