import type { RivuletError } from "../base/errors.ts";
import type { ContentId, PeerId } from "../base/ids.ts";
import { minute, second } from "../base/time.ts";
import { Engine, type PeerReport } from "../engine/engine.ts";
import type { Effect, EngineEvent, Input, WantId } from "../engine/io.ts";
import type { EngineOptions } from "../engine/options.ts";
import type { Transport } from "../engine/ports.ts";
import type { Identity } from "../platform/crypto.ts";
import type { PeerPlatform } from "../platform/peer-platform.ts";
import { deferred } from "../platform/timers.ts";
import type { Discovery, TrackerStatus } from "../platform/tracker/discovery.ts";
import type { SyncHasher } from "../protocol/knowledge.ts";
import {
  EngineRunner,
  type InPage,
  performBesideEngine,
  performInPage,
  trackerInputs,
} from "./engine-runner.ts";
import { PeerConnections } from "./peer-connections.ts";
import type { VerifiedPieces } from "./verified-pieces.ts";

export interface SwarmSessionParts extends Pick<PeerPlatform, "now" | "random" | "randomBytes"> {
  readonly self: Identity;
  readonly options?: Partial<EngineOptions>;
  /** See `EngineParts`. */
  readonly hash?: SyncHasher;
  readonly transport: Transport;
  readonly signaling: Discovery;
  readonly pieces: Pick<VerifiedPieces, "verify" | "keep" | "read">;
  /** Undefined where no content has an origin. */
  readonly origin?: InPage["origin"];
  readonly onEvent: (event: EngineEvent) => void;
  readonly onWantFailed?: ((want: WantId) => void) | undefined;
  readonly onTracker: (state: TrackerStatus) => void;
  /** Called when the signaling server refuses something. */
  readonly onRefused: (error: RivuletError) => void;
}

/** The discovery timeout for connecting to the tracker. */
const TRACKER_TIMEOUT_MS = 10 * second;

/** Peers are the only source, so nothing is ever due. Such a late deadline also opens the full read-ahead window. */
const NO_DEADLINE = { firstByteMs: 60 * 24 * 60 * minute, minBytesPerSecond: 1 };

/** An engine without a player, for shares and super peers. */
export class SwarmSession {
  readonly self: PeerId;
  /** Resolves at the tracker's first announce response. From then on it lists this peer to others. */
  readonly announced: Promise<void>;
  /** For reading its state. */
  readonly engine: Omit<Engine, "step">;
  readonly #runner: EngineRunner;
  readonly #connections: PeerConnections;
  readonly #signaling: Discovery;
  readonly #now: () => number;
  #nextWant = 1;

  constructor(parts: SwarmSessionParts) {
    const { now, random, randomBytes, transport, options, onEvent, onTracker, onRefused } = parts;
    const { input } = this;
    this.self = parts.self.peer;
    this.#now = now;
    this.#signaling = parts.signaling;
    const engine = new Engine({ self: this.self, random, hash: parts.hash, ...(options && { options }) });
    this.engine = engine;
    this.#connections = new PeerConnections({ transport, randomBytes, input, onChunk: () => undefined });
    const connections = this.#connections;
    // What is delivered is on disk, so nobody has to read it first.
    const deliver = ({ want, end }: Extract<Effect, { type: "deliver" }>) =>
      input({ type: "consumed", want, position: end });
    const inPage = performInPage({
      ...(parts.origin && { origin: parts.origin }),
      tracker: this.#signaling,
      streams: { get: (want) => ({ deliver, fail: () => parts.onWantFailed?.(want) }) },
      onEvent,
    });
    const perform = performBesideEngine({ input, piecesOf: () => parts.pieces, connections }, inPage);
    this.#runner = new EngineRunner({ engine, perform, now });
    const timeoutMs = TRACKER_TIMEOUT_MS;
    const listener = trackerInputs({ input, connections, onState: onTracker, onRefused, timeoutMs });
    const announced = deferred();
    this.announced = announced.promise;
    this.#signaling.listen({
      ...listener,
      onPeers: (...peers) => {
        listener.onPeers(...peers);
        announced.resolve();
      },
    });
  }

  readonly input = (input: Input): void => this.#runner.input(input);

  /** Downloads bytes [start, end) of a resource, without a deadline. */
  want(content: ContentId, resource: number, { start, end }: { start: number; end: number }): WantId {
    const want = this.#nextWant++;
    this.input({ type: "wanted", want: { want, content, resource, start, end, deadline: NO_DEADLINE } });
    return want;
  }

  peers(): PeerReport[] {
    return this.engine.peers(this.#now());
  }

  /** Whether this peer has a piece. */
  has(content: ContentId, piece: number): boolean {
    return this.engine.have(content)?.has(piece) ?? false;
  }

  get tracker(): TrackerStatus {
    return this.#signaling.state;
  }

  /** Sends `bye` to all peers, for a process that is about to exit. */
  leave(): void {
    this.#connections.leave();
  }

  /** Disconnects from all peers and the signaling server. */
  close(): void {
    this.#runner.stop();
    this.#connections.leave();
    this.#signaling.close();
  }
}
