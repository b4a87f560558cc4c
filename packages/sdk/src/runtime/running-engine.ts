import type { ContentId, PeerId } from "../base/ids.ts";
import { second } from "../base/time.ts";
import type { Geometry } from "../content/geometry.ts";
import { Engine, type PeerReport } from "../engine/engine.ts";
import type { Input } from "../engine/io.ts";
import type { EngineOptions } from "../engine/options.ts";
import type { Hasher, Transport } from "../engine/ports.ts";
import { hasGzip } from "../platform/gzip.ts";
import type { PeerPlatform } from "../platform/peer-platform.ts";
import { syncSha256 } from "../platform/sync-sha256.ts";
import { within } from "../platform/timers.ts";
import { type AfterPage, EngineRunner, type PageEffect, performBesideEngine } from "./engine-runner.ts";
import { PeerConnections } from "./peer-connections.ts";
import type { PieceStores } from "./piece-stores.ts";
import { LocalContent, type RunningContent } from "./running-content.ts";
import { type SaveQueue, VerifiedPieces } from "./verified-pieces.ts";

/**
 * The engine, with everything that handles its contents' bytes: data channels, hashing and the store. It runs in the page
 * or in the engine worker (`client/engine-worker/`). Signaling, origin requests and responses always stay in the page.
 */
export interface RunningEngine {
  /** Finds the stored pieces of a content that is not open yet. */
  load(content: ContentId, geometry: Geometry): Promise<RunningContent>;
  readonly input: (input: Input) => void;
  readonly connections: Pick<PeerConnections, "dialFailed" | "allow" | "leave">;
  readonly unsaved: Pick<SaveQueue, "pageWaits" | "flush">;
  /** True while the page's CPU is saturated. */
  readonly isBusy: boolean;
  /** Whether any peer is connected or being dialled; undefined while that is unknown. */
  readonly hasPeers: boolean | undefined;
  peers(): readonly PeerReport[];
  /** Sends `bye` to all peers. Resolves when the store has written everything, or after a timeout. */
  close(): Promise<void>;
}

/** What an engine is created with, wherever it runs. */
export interface EngineSettings {
  readonly self: PeerId;
  readonly options: Partial<EngineOptions>;
}

/** The page's side of an engine. */
export interface EngineListener {
  perform(effect: PageEffect): void;
  /** Peers sent this many bytes of chunks. */
  onChunk(bytes: number): void;
}

/** Creates the engine in the page or the worker. */
export type CreateEngine = (settings: EngineSettings, listener: EngineListener) => RunningEngine;

export interface LocalEngineParts {
  readonly platform: Pick<PeerPlatform, "now" | "random" | "randomBytes">;
  readonly transport: Transport;
  readonly stores: PieceStores;
  readonly hasher: Hasher;
  /** See `VerifiedPieces`. */
  readonly maxHeldBytes: number;
  readonly afterPage?: AfterPage;
}

/** How long `close` waits for pending writes. */
const LAST_WRITES_MS = 2 * second;

/** An engine on the caller's own thread. */
export class LocalEngine implements RunningEngine {
  readonly connections: PeerConnections;
  readonly contents = new Map<ContentId, LocalContent>();
  readonly unsaved: RunningEngine["unsaved"] = {
    pageWaits: (isBusy) => {
      for (const { unsaved } of this.contents.values()) unsaved.pageWaits(isBusy);
    },
    flush: async () => {
      await Promise.all(Array.from(this.contents.values(), ({ unsaved }) => unsaved.flush()));
    },
  };
  readonly #parts: LocalEngineParts;
  readonly #engine: Engine;
  readonly #runner: EngineRunner;

  constructor(parts: LocalEngineParts, settings: EngineSettings, listener: EngineListener) {
    const { transport } = parts;
    const { now, random, randomBytes } = parts.platform;
    const { input } = this;
    this.#parts = parts;
    this.#engine = new Engine({
      ...settings,
      options: { gzip: hasGzip(), ...settings.options },
      random,
      hash: syncSha256,
    });
    const connections = new PeerConnections({ transport, input, randomBytes, onChunk: listener.onChunk });
    this.connections = connections;
    const piecesOf = (content: ContentId) => this.contents.get(content)?.pieces;
    const perform = performBesideEngine({ input, piecesOf, connections }, listener.perform);
    this.#runner = new EngineRunner({ engine: this.#engine, perform, now, afterPage: parts.afterPage });
  }

  readonly input = (input: Input): void => this.#runner.input(input);

  async load(content: ContentId, geometry: Geometry): Promise<LocalContent> {
    const { stores, hasher } = this.#parts;
    const maxHeldBytes = geometry.isBroadcast ? 0 : this.#parts.maxHeldBytes;
    const pieces = new VerifiedPieces({ geometry, store: await stores.for(geometry), hasher, maxHeldBytes });
    const loaded = new LocalContent({
      content,
      geometry,
      pieces,
      // The engine asks for those of a private content as it grows.
      stored: geometry.isGrowing ? [] : await pieces.stored(),
      engine: this.#engine,
      input: this.input,
      peers: () => this.peers(),
      onClose: () => this.contents.delete(content),
    });
    this.contents.set(content, loaded);
    return loaded;
  }

  get isBusy(): boolean {
    return this.#runner.isBusy;
  }

  get hasPeers(): boolean | undefined {
    const now = this.#parts.platform.now();
    const each = [...this.contents].flatMap(([content, { have }]) =>
      have ? [this.#engine.hasPeers(content, now)] : [],
    );
    return each.includes(true) || (each.length === 0 || each.includes(undefined) ? undefined : false);
  }

  peers(): PeerReport[] {
    return this.#engine.peers(this.#parts.platform.now());
  }

  async close(): Promise<void> {
    this.#runner.stop();
    this.connections.leave();
    await within(LAST_WRITES_MS, this.unsaved.flush());
    await this.#parts.stores.close();
  }
}
