import { RivuletError } from "#sdk/base/errors.ts";
import type { ContentId, PeerId } from "#sdk/base/ids.ts";
import { second } from "#sdk/base/time.ts";
import type { Connection, ConnectionEvents, Tracker, TrackerEvents, Transport } from "#sdk/engine/ports.ts";

type ConnectOptions = Parameters<Transport["connect"]>[0];

/** One direction of one connection. */
export interface Link {
  readonly latencyMs: number;
  readonly bytesPerSecond: number;
}

/** One end of a connection in memory. An offer names it, and the answer joins the two. */
class MemoryConnection implements Connection {
  readonly peer: PeerId;
  readonly #events: ConnectionEvents;
  readonly #network: MemoryNetwork;
  #other: MemoryConnection | undefined;
  #closed = false;
  #linkFreeAt = 0;

  /** Nothing is ever buffered. */
  readonly bufferedBytes = 0;

  constructor({ peer, initiator, events }: ConnectOptions, network: MemoryNetwork) {
    this.peer = peer;
    this.#events = events;
    this.#network = network;
    if (initiator) this.#signal({ type: "offer", id: network.name(this) });
  }

  send(frame: Uint8Array): boolean {
    const other = this.#other;
    if (this.#closed || !other) return false;
    if (this.#network.loses(frame)) return true;
    // A wire has no shared memory.
    const wired = this.#network.tamper(frame.slice());
    const deliver = () => other.#emit(() => other.#events.onFrame(other, wired));
    const { link } = this.#network;
    if (link) setTimeout(deliver, this.#transferMs(frame, link));
    else setImmediate(deliver);
    return true;
  }

  #transferMs(frame: Uint8Array, { latencyMs, bytesPerSecond }: Link): number {
    const now = performance.now();
    this.#linkFreeAt = Math.max(now, this.#linkFreeAt) + (frame.byteLength * second) / bytesPerSecond;
    return this.#linkFreeAt - now + latencyMs;
  }

  signal(signal: { readonly type?: string; readonly id?: number }): void {
    const other = this.#network.named(signal.id ?? 0);
    if (this.#closed || !other || this.#other) return;
    this.#other = other;
    if (signal.type === "offer") return this.#signal({ type: "answer", id: this.#network.name(this) });
    // Both ends open before either gets a frame.
    setImmediate(() => {
      for (const end of [this, other]) end.#emit(() => end.#events.onOpen(end));
    });
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    const other = this.#other;
    if (other) setImmediate(() => other.#end());
  }

  #end(): void {
    this.#emit(() => {
      this.#closed = true;
      this.#events.onClose(this, new RivuletError("connection-failed", "The other side is gone."));
    });
  }

  #signal(signal: object): void {
    setImmediate(() => this.#emit(() => this.#events.onSignal(this, signal)));
  }

  #emit(event: () => void): void {
    if (!this.#closed) event();
  }
}

/** A tracker and the connections between its peers, in one process. The real ones have tests of their own. */
export class MemoryNetwork {
  /** False: trackers connect for ever. */
  trackerAnswers = true;
  /** When a new tracker is reached, and when it welcomes; by default immediately. */
  handshake: Readonly<Record<"reached" | "welcomed", Promise<void>>> | undefined;
  /** Whom the tracker hands out. */
  handsOut: (peer: PeerId) => boolean = () => true;
  /** What a wire does to a frame. */
  tamper: (frame: Uint8Array) => Uint8Array = (frame) => frame;
  /** Undefined: frames take no time. Only virtual timers keep them in order. */
  link: Link | undefined;
  /** Which frames a wire loses. */
  loses: (frame: Uint8Array) => boolean = () => false;
  readonly #connections: MemoryConnection[] = [];
  readonly #peers = new Map<PeerId, TrackerEvents>();
  readonly #members = new Map<ContentId, Map<PeerId, boolean>>();

  get peers(): readonly PeerId[] {
    return [...this.#peers.keys()];
  }

  name(connection: MemoryConnection): number {
    return this.#connections.push(connection);
  }

  named(id: number): MemoryConnection | undefined {
    return this.#connections[id - 1];
  }

  /** The tracker is gone: no message reaches it or leaves it any more. */
  vanish(): void {
    this.trackerAnswers = false;
    for (const events of this.#peers.values()) events.onDown();
    this.#peers.clear();
  }

  transport(): Transport {
    return { connect: (options) => new MemoryConnection(options, this) };
  }

  tracker({ peer, events }: { readonly peer: PeerId; readonly events: TrackerEvents }): Tracker {
    let closed = false;
    const later = (event: () => void) => setImmediate(() => closed || event());
    this.#peers.set(peer, events);
    const { handshake } = this;
    let welcomed = !handshake;
    const waiting: (() => void)[] = [];
    if (this.trackerAnswers && welcomed) later(() => events.onUp());
    else if (this.trackerAnswers) {
      void handshake?.reached.then(() => closed || events.onReached());
      void handshake?.welcomed.then(() => {
        welcomed = true;
        if (!closed) events.onUp();
        for (const answer of waiting) answer();
      });
    }
    return {
      announce: (content, { complete }) => {
        if (!this.trackerAnswers) return;
        const members = this.#members.get(content) ?? new Map<PeerId, boolean>();
        this.#members.set(content, members);
        const candidates = Array.from(members, ([other, otherComplete]) => ({
          peer: other,
          complete: otherComplete,
        })).filter((candidate) => candidate.peer !== peer && this.handsOut(candidate.peer));
        members.set(peer, complete);
        const answer = () => later(() => events.onPeers(content, candidates, 60_000));
        if (welcomed) answer();
        else waiting.push(answer);
      },
      leave: (content) => void this.#members.get(content)?.delete(peer),
      introduce: ({ to, content, dial, signal }) => {
        const other = this.#peers.get(to);
        // A message as the server sends it, with a type of its own.
        const message = { type: "introduce", from: peer, content, dial, signal };
        if (other) setImmediate(() => other.onIntroduction(message));
        else later(() => events.onUnknownPeer(to, dial));
      },
      close: () => {
        closed = true;
        this.#peers.delete(peer);
        for (const members of this.#members.values()) members.delete(peer);
      },
    };
  }
}
