import type { ContentId, PeerId } from "../base/ids.ts";
import type { Random } from "../base/random.ts";
import type { Bitfield } from "../content/bitfield.ts";
import { onConnected, onDisconnected, onViolation, onWoke } from "./handlers/connections.ts";
import { onContentAdded, onContentGrew, onContentRemoved } from "./handlers/contents.ts";
import {
  onConsumed,
  onCorrupt,
  onFound,
  onLost,
  onOriginEnded,
  onOriginPiece,
  onOriginWhole,
  onPrefetch,
  onVerified,
  onWantCancelled,
  onWanted,
} from "./handlers/downloads.ts";
import { onFrame } from "./handlers/frames.ts";
import { onOriginMeasured } from "./handlers/origin-speed.ts";
import { expectedPeers } from "./handlers/planning.ts";
import { onIntroduced, onOffered, onSignal } from "./handlers/signaling.ts";
import { onCandidates, onTracker } from "./handlers/tracker.ts";
import { allowUploads, onChannelChanged, onRead } from "./handlers/uploads.ts";
import type { Effect, Input } from "./io.ts";
import type { EngineOptions } from "./options.ts";
import { runDueWork } from "./schedule.ts";
import { type EngineState, initialState, send } from "./state.ts";

/**
 * The engine makes every decision of a peer: whom to connect to, what to request from whom, what to fetch from the
 * origin, and whom to serve. It does nothing itself. It has no clock, no timers, no promises, no network and no
 * randomness of its own, so the same inputs always give the same effects, in a tab, in Node and in the simulator.
 *
 * Whoever runs it (`runtime/engine-runner.ts`, `test/simulator/`) does three things in a loop:
 *
 *     const effects = engine.step(input, now);         // 1. something happened: a frame came, the page wants a range
 *     for (const effect of effects) perform(effect);   // 2. send, dial, verify, store, fetch from the origin, deliver
 *     wake(engine.wakeAt);                             // 3. if nothing happens until then: step({ type: "tick" }, now)
 *
 * The result of an effect comes back as an input: `verify` is answered by `verified` or `corrupt`, `fetch-origin` by
 * `origin-piece` and `origin-done`. `io.ts` lists all inputs and effects.
 *
 * A step has two halves. First the input's handler notes what happened in the `EngineState`; `#handle` below is the
 * list of inputs, and `handlers/frames.ts` that of frames. Then `schedule.ts` does all that has become due, such as new
 * plans, and says when it has to be called next.
 */
export class Engine {
  readonly #state: EngineState;
  #wakeAt = Number.POSITIVE_INFINITY;

  constructor(parts: {
    readonly self: PeerId;
    readonly random: Random;
    readonly options?: Partial<EngineOptions>;
  }) {
    this.#state = initialState(parts);
  }

  /** Takes one input; returns what to do, in order. `now` is in ms from any epoch, and never goes back. */
  step(input: Input, now: number): Effect[] {
    const state = this.#state;
    state.now = Math.max(now, state.now);
    this.#handle(input);
    this.#wakeAt = runDueWork(state, isRoutine(input));
    return state.effects.splice(0);
  }

  /** When a `tick` is due if there is no other input before, by the clock of `step`; `Infinity`: never. */
  get wakeAt(): number {
    return this.#wakeAt;
  }

  /** What each input does. */
  #handle(input: Input): void {
    const state = this.#state;
    switch (input.type) {
      case "tick":
        return;
      case "woke":
        return onWoke(state);
      // the page
      case "content-added":
        return onContentAdded(state, input);
      case "content-grew":
        return onContentGrew(state, input.content);
      case "content-removed":
        return onContentRemoved(state, input.content);
      case "wanted":
        return onWanted(state, input.want);
      case "consumed":
        return onConsumed(state, input.want, input.position);
      case "want-cancelled":
        return onWantCancelled(state, input.want);
      case "prefetch":
        return onPrefetch(state, input);
      case "upload-allowed":
        return allowUploads(state, input.allowed);
      // the tracker
      case "tracker":
        return onTracker(state, input.tracker);
      case "candidates":
        return onCandidates(state, input);
      // peers
      case "offered":
        return onOffered(state, input);
      case "signal":
        return onSignal(state, input);
      case "introduced":
        return onIntroduced(state, input);
      case "connected":
        return onConnected(state, input.peer);
      case "disconnected":
        return onDisconnected(state, input.peer, "the connection ended");
      case "frame":
        return onFrame(state, input.peer, input.frame);
      case "send":
        return send(state, input.peer, input.frame);
      case "malformed":
        return onViolation(state, input.peer, input.error);
      case "congested":
      case "writable":
        return onChannelChanged(state, input);
      case "striped":
        return state.peers.get(input.peer)?.pipeline.setStripes(input.stripes);
      // pieces
      case "found":
        return onFound(state, input.content, input.piece, input.data);
      case "verified":
        return onVerified(state, input.content, input.piece, input.data);
      case "corrupt":
        return onCorrupt(state, input.content, input.piece);
      case "lost":
        return onLost(state, input.content, input.piece);
      case "read":
        return onRead(state, input);
      // the origin
      case "origin-measured":
        return onOriginMeasured(state, input.speed);
      case "origin-piece":
        return onOriginPiece(state, input.fetch, input.piece, input.data);
      case "origin-whole":
        return onOriginWhole(state, input.fetch);
      case "origin-done":
        return onOriginEnded(state, input.fetch);
      case "origin-failed":
        return onOriginEnded(state, input.fetch, input.failure);
      default:
        return input satisfies never;
    }
  }

  /** The connected peers. */
  peers(now: number): PeerReport[] {
    return Array.from(this.#state.peers.values(), (peer) => ({
      peer: peer.id,
      downloadedBytes: peer.pipeline.meter.total,
      uploadedBytes: peer.sent.total,
      downloadBytesPerSecond: peer.pipeline.meter.rate(now),
      uploadBytesPerSecond: peer.sent.rate(now),
    }));
  }

  /** The pieces that we have of a content; undefined when it was not added. */
  have(content: ContentId): Bitfield | undefined {
    return this.#state.contents.get(content)?.transfer.pieces.have;
  }

  /** How many pieces of a content a connected peer has, as far as we know. */
  pieceCountOf(id: PeerId, content: ContentId): number {
    return this.#state.peers.get(id)?.remote(content)?.have.count ?? 0;
  }

  /** How many connected peers have a piece. */
  copies(content: ContentId, piece: number): number {
    return this.#state.contents.get(content)?.transfer.availability.of(piece) ?? 0;
  }

  /**
   * True when other peers share the content and are connected, or dialled and worth waiting for; undefined while it is
   * not known yet whether there are any.
   */
  hasPeers(content: ContentId, now: number): boolean | undefined {
    const state = this.#state;
    state.now = Math.max(now, state.now);
    for (const peer of state.peers.values()) if (peer.remote(content)) return true;
    const transfer = state.contents.get(content)?.transfer;
    if (!transfer) return false;
    const { expected, isDiscovering, discoveryTimeoutAt } = expectedPeers(state, transfer);
    if (state.now >= discoveryTimeoutAt) return false;
    return expected.length > 0 || (isDiscovering ? undefined : false);
  }

  /** The peers that share the origin's work on a content, as far as we know, of highest rank first. */
  roster(content: ContentId, now: number): readonly PeerId[] {
    return this.#state.roster.members(content, now);
  }
}

/** True for the inputs that each chunk or piece brings with it, and that start no dial or announce. */
function isRoutine(input: Input): boolean {
  if (input.type !== "frame") return input.type === "read" || input.type === "consumed";
  const { type } = input.frame;
  return type === "have" || type === "request" || type === "chunk";
}

/** What a connected peer has done for us, and we for it. */
export interface PeerReport {
  readonly peer: PeerId;
  readonly downloadedBytes: number;
  readonly uploadedBytes: number;
  readonly downloadBytesPerSecond: number;
  readonly uploadBytesPerSecond: number;
}
