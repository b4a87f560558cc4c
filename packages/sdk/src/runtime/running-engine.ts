import { attempt } from "../base/attempt.ts";
import { ByteCache } from "../base/byte-cache.ts";
import { RivuletError } from "../base/errors.ts";
import type { ContentId, PeerId } from "../base/ids.ts";
import { second } from "../base/time.ts";
import type { Geometry } from "../content/geometry.ts";
import { Engine, type PeerReport } from "../engine/engine.ts";
import type { Input, WantId } from "../engine/io.ts";
import type { EngineOptions } from "../engine/options.ts";
import type { Hasher, PieceStore, Transport } from "../engine/ports.ts";
import { hasGzip } from "../platform/gzip.ts";
import type { PeerPlatform } from "../platform/peer-platform.ts";
import { LiveStore } from "../platform/store/live.ts";
import { MemoryStore } from "../platform/store/memory.ts";
import { syncSha256 } from "../platform/sync-sha256.ts";
import { within } from "../platform/timers.ts";
import { type AfterPage, EngineRunner, type PageEffect, performBesideEngine } from "./engine-runner.ts";
import { PeerConnections } from "./peer-connections.ts";
import { type LocalContent, localContent, type RunningContent } from "./running-content.ts";
import { type SegmentReads, StoredSegments } from "./stored-segments.ts";
import { VerifiedPieces } from "./verified-pieces.ts";

/**
 * The engine, with everything that handles its contents' bytes: data channels, hashing and the store. It runs in the page
 * or in the engine worker (`client/engine-worker/`). Signaling, origin requests and responses always stay in the page.
 */
export interface RunningEngine {
  /** Finds the stored pieces of a content that is not open yet. */
  load(content: ContentId, geometry: Geometry): Promise<RunningContent>;
  readonly input: (input: Input) => void;
  readonly connections: Pick<PeerConnections, "dialFailed" | "allow" | "leave">;
  /** Writes the pieces that wait for the store. */
  flush(): Promise<void>;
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
  /** The engine's state may have changed without an effect. */
  onInput?(): void;
}

/** Creates the engine in the page or the worker. */
export type CreateEngine = (settings: EngineSettings, listener: EngineListener) => RunningEngine;

export interface LocalEngineParts {
  readonly platform: Pick<PeerPlatform, "now" | "random" | "randomBytes">;
  readonly transport: Transport;
  readonly store: Promise<PieceStore>;
  /** False where `store` keeps nothing on disk. */
  readonly hasDisk: boolean;
  /** The option of that name. */
  readonly memoryBytes: number;
  readonly hasher: Hasher;
  /** See `VerifiedPieces`. */
  readonly maxHeldBytes: number;
  readonly afterPage?: AfterPage;
  /** If set, an exception ends the engine instead of being thrown: its peers are left, and each want fails with this error. */
  readonly onCrash?: ((error: RivuletError) => void) | undefined;
}

/** How long `close` waits for pending writes. */
const LAST_WRITES_MS = 2 * second;

/** An engine on the caller's own thread. */
export class LocalEngine implements RunningEngine {
  readonly connections: PeerConnections;
  readonly contents = new Map<ContentId, LocalContent>();
  /** What the page waits for. */
  readonly #wants = new Set<WantId>();
  readonly #parts: LocalEngineParts;
  readonly #listener: EngineListener;
  readonly #engine: Engine;
  readonly #runner: EngineRunner;
  readonly #liveStore: LiveStore;
  /** The latest pieces of segments that are stored whole. */
  readonly #recentStore: PieceStore;
  readonly #segmentReads: SegmentReads;
  #crash: RivuletError | undefined;

  constructor(parts: LocalEngineParts, settings: EngineSettings, listener: EngineListener) {
    const { transport } = parts;
    const { now, random, randomBytes } = parts.platform;
    const { input } = this;
    this.#parts = parts;
    this.#listener = listener;
    this.#liveStore = new LiveStore(parts.memoryBytes, now);
    this.#recentStore = new MemoryStore({ quotaBytes: parts.memoryBytes / 2 });
    this.#segmentReads = new ByteCache(parts.memoryBytes / 4);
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
    const onCrash = parts.onCrash && ((cause: unknown) => this.#onCrash(cause));
    this.#runner = new EngineRunner({
      engine: this.#engine,
      perform,
      now,
      afterPage: parts.afterPage,
      onCrash,
    });
    void parts.store.then((store) =>
      store.watch?.(() => {
        for (const content of this.contents.values()) content.dropEvicted().catch(() => undefined);
      }),
    );
  }

  readonly input = (input: Input): void => {
    if (input.type === "wanted" || input.type === "want-cancelled") {
      if (input.type === "wanted") this.#wants.add(input.want.want);
      else this.#wants.delete(input.want);
      const isBusy = this.#wants.size > 0 ? () => this.#runner.isBusy : undefined;
      for (const { unsaved } of this.contents.values()) unsaved.pageWaits(isBusy);
    }
    if (input.type === "wanted") this.#liveStore.keepFor(input.want.windowMs ?? 0);
    if (this.#crash && input.type === "wanted") this.#fail(input.want.want, this.#crash);
    this.#runner.input(input);
    this.#listener.onInput?.();
  };

  async load(content: ContentId, geometry: Geometry): Promise<LocalContent> {
    const { store, hasDisk, hasher, maxHeldBytes } = this.#parts;
    const { isBroadcast, isPrivate } = geometry;
    // A page without an engine stores whole segments, also those that a manifest lists.
    const disk = hasDisk && !isBroadcast ? await store : undefined;
    const memory = isBroadcast ? this.#liveStore : isPrivate && disk && this.#recentStore;
    const segments = new StoredSegments({
      geometry,
      disk,
      reads: this.#segmentReads,
    });
    const pieces = new VerifiedPieces({
      geometry,
      segments,
      hasher,
      ...(memory ? { store: memory } : { store: await store, maxHeldBytes }),
    });
    const loaded = localContent({
      content,
      geometry,
      pieces,
      segments,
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

  async flush(): Promise<void> {
    await Promise.all(Array.from(this.contents.values(), ({ unsaved }) => unsaved.flush()));
  }

  get hasPeers(): boolean | undefined {
    if (this.#crash) return false;
    const now = this.#parts.platform.now();
    const each = [...this.contents].flatMap(([content, { have }]) =>
      have ? [this.#engine.hasPeers(content, now)] : [],
    );
    return each.includes(true) || (each.length === 0 || each.includes(undefined) ? undefined : false);
  }

  peers(): PeerReport[] {
    return this.#crash ? [] : this.#engine.peers(this.#parts.platform.now());
  }

  async close(): Promise<void> {
    this.#runner.stop();
    this.connections.leave();
    await within(LAST_WRITES_MS, this.flush());
    for (const store of [await this.#parts.store, this.#liveStore, this.#recentStore]) await store.close();
  }

  #onCrash(cause: unknown): void {
    const message = `The engine has stopped, so everything comes from the origin: ${cause}`;
    this.#crash = new RivuletError("unsupported-browser", message, { cause });
    for (const want of [...this.#wants]) this.#fail(want, this.#crash);
    for (const content of this.contents.keys()) this.#listener.perform({ type: "leave", content });
    // Sending may be what has thrown.
    attempt(() => this.connections.allow(false));
    this.#parts.onCrash?.(this.#crash);
  }

  /** In a microtask: the page may still be building its request. */
  #fail(want: WantId, error: RivuletError): void {
    void Promise.resolve().then(() => this.#listener.perform({ type: "want-failed", want, error }));
  }
}
