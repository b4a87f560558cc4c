import { Geometry } from "#sdk/content/geometry.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import { fileLocator } from "#sdk/protocol/knowledge.ts";
import type { PeerSearch } from "#sdk/video/hashes/peer-search.ts";
import { contentNo, type SimContent } from "../sim-content.ts";
import type { SimHost } from "../sim-host.ts";

/** Beyond the numbers of swarms. */
const FIRST_CONTENT = 1_000_000;

/** In place of `segmentName`: all titles have the same paths here. */
export function nameOf(file: Resource): number {
  return fileLocator(file);
}

/** A page's private content for one title: which resource each segment is, and which of them the store has. */
export class PageContent implements SimContent {
  readonly content;
  readonly geometry = Geometry.growing();
  /** Called with the engine's `has-peers` events. */
  onHasPeers: ((hasPeers: boolean) => void) | undefined;
  onAvailability: ((segments: Parameters<PeerSearch["found"]>[0]) => void) | undefined;
  readonly #host: SimHost;
  readonly #resources = new Map<Resource, number>();
  /** By resource. */
  readonly #files: Resource[] = [];

  readonly #unnamed: [name: number, resource: number][] = [];

  /** `number` tells a page's contents apart. */
  constructor(host: SimHost, number: number) {
    this.content = contentNo(FIRST_CONTENT * (1 + number) + host.index);
    this.#host = host;
  }

  /** False if `add` would make the content grow. */
  has(file: Resource): boolean {
    return this.geometry.hasResource(this.#resources.get(file) ?? -1);
  }

  /** Returns its resource. */
  add(file: Resource): number {
    if (!this.has(file)) {
      const resource = this.geometry.add(file);
      this.#resources.set(file, resource);
      this.#files[resource] = file;
      this.#unnamed.push([nameOf(file), resource]);
    }
    return this.#resources.get(file) as number;
  }

  /** None for a file that the content does not have. */
  piecesOf(file: Resource): number[] {
    if (!this.has(file)) return [];
    const { first, count } = this.geometry.piecesOf(this.add(file));
    return Array.from({ length: count }, (_, at) => first + at);
  }

  /** Adds files that the store has already. */
  addStored(files: readonly Resource[]): void {
    for (const file of files) {
      this.add(file);
      for (const piece of this.piecesOf(file)) this.#host.disk.keep(this.content, piece);
    }
    this.sendNames();
    this.#host.input({ type: "content-grew", content: this.content });
  }

  /** Tells the engine the names of the files that were added. */
  sendNames(): void {
    this.#host.input({ type: "segments-named", content: this.content, names: this.#unnamed.splice(0) });
  }

  fileOf(piece: number): Resource | undefined {
    return this.geometry.has(piece) ? this.#files[this.geometry.resourceOf(piece)] : undefined;
  }

  evicted(file: Resource): void {
    const { content } = this;
    for (const piece of this.piecesOf(file)) {
      this.#host.disk.lose(content, piece);
      this.#host.input({ type: "lost", content, piece });
    }
  }
}
