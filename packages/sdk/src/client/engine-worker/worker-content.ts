import type { ContentId } from "../../base/ids.ts";
import type { Geometry } from "../../content/geometry.ts";
import type { PeerReport } from "../../engine/engine.ts";
import type { Input } from "../../engine/io.ts";
import type { PieceRun } from "../../protocol/piece-run.ts";
import type { RunningContent } from "../../runtime/running-content.ts";
import type { EngineHost } from "./engine-host.ts";
import { columnsOf, type ResourceColumns } from "./messages.ts";

/** Calls a method in the worker. */
export type Notify = <Name extends keyof EngineHost>(
  name: Name,
  args: Parameters<EngineHost[Name]>,
  transfer?: Transferable,
) => void;

/** Calls an asynchronous one, and returns its result. */
export type Call = <Name extends keyof EngineHost>(
  name: Name,
  args: Parameters<EngineHost[Name]>,
  transfer?: Transferable,
) => Promise<Awaited<ReturnType<EngineHost[Name]>>>;

interface WorkerContentParts {
  readonly content: ContentId;
  readonly geometry: Geometry;
  readonly notify: Notify;
  readonly call: Call;
  readonly input: (input: Input) => void;
  readonly peers: () => readonly PeerReport[];
  readonly onClose: () => void;
}

/** The page's side of a content whose engine runs in a worker. */
export class WorkerContent implements RunningContent {
  /** Nothing waits in the page. */
  readonly unsaved: RunningContent["unsaved"] = { pieces: new Map() };
  readonly pieces: RunningContent["pieces"] = {
    read: (piece) => this.#parts.call("read", [this.#parts.content, piece]).catch(() => undefined),
    readForPage: async (piece, start, end) => {
      const bytes = await this.pieces.read(piece);
      return bytes && [bytes.subarray(start, end)];
    },
    used: (pieces) => this.#parts.notify("used", [this.#parts.content, pieces]),
  };
  readonly peers: () => readonly PeerReport[];
  readonly #parts: WorkerContentParts;
  #have = new Set<number>();
  /** The worker has the resources before this index. */
  #resourcesEnd = 0;

  constructor(parts: WorkerContentParts) {
    this.#parts = parts;
    this.peers = parts.peers;
  }

  async load(): Promise<void> {
    const { content, geometry, call } = this.#parts;
    const kind = { live: geometry.live, isPrivate: geometry.isPrivate, isBroadcast: geometry.isBroadcast };
    this.#have = new Set(await call("load", [content, this.#newResources(), kind]));
  }

  start(host?: string): void {
    const { content, geometry, notify } = this.#parts;
    // It may have grown while it was loading.
    if (geometry.indices.end > this.#resourcesEnd) this.input({ type: "content-grew", content });
    notify("start", [content, host]);
  }

  readonly input = (input: Input): void => {
    if (input.type !== "content-grew") return this.#parts.input(input);
    this.#parts.notify("grow", [input.content, this.#newResources()]);
  };

  has(piece: number): boolean {
    return this.#have.has(piece);
  }

  offered(run?: PieceRun): Promise<ReadonlySet<number>> {
    return this.#parts.call("offered", [this.#parts.content, run]).catch(() => new Set());
  }

  adopt(piece: number, bytes: Uint8Array): Promise<boolean> {
    const { content, call } = this.#parts;
    return call("adopt", [content, piece, bytes], bytes.buffer as ArrayBuffer).catch(() => false);
  }

  keepSegment(resource: number, cachedUrl?: string): void {
    this.#parts.notify("keepSegment", [this.#parts.content, resource, cachedUrl]);
  }

  close(): void {
    this.#parts.notify("remove", [this.#parts.content]);
    this.#parts.onClose();
  }

  /** The engine has verified a piece. */
  got(piece: number): void {
    this.#have.add(piece);
  }

  /** The engine no longer has these pieces, nor any before `first`. */
  lost(pieces: readonly number[], first: number): void {
    this.#parts.geometry.forget(first);
    for (const piece of pieces) this.#have.delete(piece);
  }

  #newResources(): ResourceColumns {
    const { geometry } = this.#parts;
    const { first, end } = geometry.indices;
    const from = Math.max(first, this.#resourcesEnd);
    this.#resourcesEnd = end;
    return columnsOf(Array.from({ length: end - from }, (_, at) => geometry.resource(from + at)));
  }
}
