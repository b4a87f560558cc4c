import type { Bitfield } from "../../content/bitfield.ts";
import type { Geometry } from "../../content/geometry.ts";
import { fileLocator } from "../../protocol/knowledge.ts";

/** Of identical files under several paths, this many are matched. It bounds the work for each of a peer's frames. */
export const MAX_COPIES = 8;

/** The files of one content, as peers with another manifest see them. Its index is built when first needed. */
export class LocalFiles {
  readonly geometry: Geometry;
  readonly #offered: () => Bitfield | undefined;
  readonly #withheld: ReadonlySet<number> | undefined;
  #byLocator: Map<number, number[]> | undefined;
  /** The resources before this index are known. A geometry grows before the engine is told. */
  #end: number;

  /** `offered`: the pieces that we have; undefined while we may not upload. `withheld`: exceptions from them. */
  constructor(geometry: Geometry, offered: () => Bitfield | undefined, withheld?: ReadonlySet<number>) {
    this.geometry = geometry;
    this.#offered = offered;
    this.#withheld = withheld;
    this.#end = geometry.indices.end;
  }

  /** The content has grown. Returns its new resources. */
  grew(): number[] {
    const { first, end } = this.geometry.indices;
    const from = Math.max(first, this.#end);
    this.#end = end;
    this.#byLocator = undefined;
    return Array.from({ length: end - from }, (_, at) => from + at);
  }

  offers(piece: number): boolean {
    return (this.#offered()?.has(piece) ?? false) && !this.#withheld?.has(piece);
  }

  /** The resources that may be a peer's file. */
  find(locator: number): readonly number[] {
    if (!this.#byLocator) {
      this.#byLocator = new Map();
      for (let resource = this.geometry.indices.first; resource < this.#end; resource++) {
        const file = this.geometry.resource(resource);
        if (file.sizeBytes === 0) continue;
        const key = fileLocator(file);
        const same = this.#byLocator.get(key);
        if (!same) this.#byLocator.set(key, [resource]);
        else if (same.length < MAX_COPIES) same.push(resource);
        // The newest copies are those in use.
        else if (this.geometry.isGrowing) this.#byLocator.set(key, [...same.slice(1), resource]);
      }
    }
    return this.#byLocator.get(locator) ?? [];
  }

  /** The resources of which we offer anything, largest first, or a title's latest first. */
  offered(): number[] {
    const { geometry } = this;
    const resources = new Set<number>();
    for (const piece of this.#offered() ?? [])
      if (geometry.has(piece) && !this.#withheld?.has(piece)) resources.add(geometry.resourceOf(piece));
    // A long list takes two frames, and a peer falls back to the origin for a segment that the first one lacks.
    if (geometry.isPrivate) return [...resources].reverse();
    return [...resources].sort((a, b) => geometry.resource(b).sizeBytes - geometry.resource(a).sizeBytes);
  }

  offersAll(resource: number): boolean {
    if (!this.geometry.hasResource(resource)) return false;
    const { first, count } = this.geometry.piecesOf(resource);
    for (let piece = first; piece < first + count; piece++) if (!this.offers(piece)) return false;
    return true;
  }

  offersAny(resource: number): boolean {
    const { first, count } = this.geometry.piecesOf(resource);
    for (let piece = first; piece < first + count; piece++) if (this.offers(piece)) return true;
    return false;
  }
}
