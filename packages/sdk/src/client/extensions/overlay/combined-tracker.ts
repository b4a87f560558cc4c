import type { ContentId, DialId, PeerId } from "../../../base/ids.ts";
import type { Announcement, Candidate } from "../../../engine/io.ts";
import type { Tracker, TrackerEvents } from "../../../engine/ports.ts";
import { dropOldest } from "../../../engine/swarm/membership.ts";
import { deferred } from "../../../platform/timers.ts";
import type { UnreachableCause } from "../../../protocol/signaling/ping.ts";
import { OverlayTracker, type OverlayTrackerParts } from "./overlay-tracker.ts";

export type OpenTracker = (events: TrackerEvents) => Tracker;

interface CombinedTrackerParts extends OverlayTrackerParts {
  /** Undefined: there is no signaling server. */
  readonly server: OpenTracker | undefined;
  /** Nobody is reached without the TURN servers that the signaling server may still name. */
  readonly isRelayed?: boolean;
}

type Way = "server" | "network";
type State = "connecting" | "up" | "down";

/** The last one of a content. */
interface Announce {
  readonly announcement: Announcement;
  /** How many more of the network's candidates the engine may get. */
  room: number;
  /** When the server wants the next one, by `now`. */
  dueAt?: number;
}

/** Anybody can invent holders. Beside a server they get no more than this many of the engine's six dials. */
const BESIDE_SERVER = 2;
const MOST_KEPT = 512;

/** The signaling server and the network as one tracker, which is up while either is. The server goes first. */
export class CombinedTracker implements Tracker {
  readonly network: OverlayTracker;
  readonly #server: Tracker | undefined;
  readonly #events: TrackerEvents;
  readonly #states: Record<Way, State>;
  /** All signals of a dial take the way of its offer. */
  readonly #ways = new Map<DialId, Way>();
  /** Peers that the server has named, and by which way each has last sent a signal. */
  readonly #knownBy = new Map<PeerId, Way>();
  readonly #announces = new Map<ContentId, Announce>();
  readonly #serverHeard = deferred();
  readonly #now: () => number;

  constructor(parts: CombinedTrackerParts, events: TrackerEvents) {
    this.#events = events;
    this.#now = parts.now;
    this.#states = { server: parts.server ? "connecting" : "down", network: "connecting" };
    this.#server = parts.server?.(this.#listen("server"));
    if (!parts.isRelayed || !parts.server) this.#serverHeard.resolve();
    const endpoint = Promise.all([parts.endpoint, this.#serverHeard.promise]).then(([opened]) => opened);
    this.network = new OverlayTracker({ ...parts, endpoint }, this.#listen("network"));
    // Files wait for a super peer as if it had been reached: its dial gives no sign before it is done.
    queueMicrotask(() => events.onReached());
  }

  /** Whether the network brought this peer's last offer. */
  isCarried(peer: PeerId): boolean {
    return this.#knownBy.get(peer) === "network";
  }

  announce(content: ContentId, announcement: Announcement): void {
    this.#announces.set(content, { announcement, room: BESIDE_SERVER });
    this.#server?.announce(content, announcement);
    this.network.announce(content, announcement);
  }

  leave(content: ContentId): void {
    this.#announces.delete(content);
    this.#server?.leave(content);
    this.network.leave(content);
  }

  introduce(introduction: Parameters<Tracker["introduce"]>[0]): void {
    const { to, dial } = introduction;
    const byServer =
      this.#states.server === "up" && (this.#knownBy.get(to) === "server" || !this.network.knows(to));
    const way = this.#ways.get(dial) ?? (byServer ? "server" : "network");
    keep(this.#ways, dial, way);
    (way === "server" ? this.#server : this.network)?.introduce(introduction);
  }

  check(): void {
    this.#server?.check?.();
  }

  reportUnreachable(cause: UnreachableCause): void {
    this.#server?.reportUnreachable?.(cause);
  }

  close(): void {
    this.#server?.close();
    this.network.close();
  }

  get #state(): State {
    const { server, network } = this.#states;
    return server === "up" || network === "down" ? server : network;
  }

  /** The network only adds to a server that may answer: it does not set the pace of announces. */
  #onFound(content: ContentId, candidates: readonly Candidate[], intervalMs: number): void {
    const announce = this.#announces.get(content);
    if (!announce || this.#states.server === "down")
      return this.#events.onPeers(content, candidates, intervalMs);
    const added = candidates.filter(({ peer }) => !this.#knownBy.has(peer)).slice(0, announce.room);
    announce.room -= added.length;
    // A server that is slower than a dial and a lookup is not worth waiting for.
    if (added.length > 0 || this.#states.server === "connecting")
      this.#events.onPeers(content, added, announce.dueAt ? announce.dueAt - this.#now() : intervalMs);
  }

  #listen(way: Way): TrackerEvents {
    const events = this.#events;
    const become = (state: State) => {
      const before = this.#state;
      this.#states[way] = state;
      if (this.#state !== before) events[this.#state === "up" ? "onUp" : "onDown"]();
    };
    return {
      ...events,
      onUp: () => become("up"),
      onDown: () => {
        this.#serverHeard.resolve();
        become("down");
        if (way === "server" && this.#states.network === "up")
          for (const [content, { announcement }] of this.#announces)
            this.network.announce(content, announcement);
      },
      onPeers: (content, candidates, intervalMs) => {
        if (way === "network") return this.#onFound(content, candidates, intervalMs);
        this.#serverHeard.resolve();
        for (const { peer } of candidates) keep(this.#knownBy, peer, way);
        const announce = this.#announces.get(content);
        if (announce) announce.dueAt = this.#now() + intervalMs;
        events.onPeers(content, candidates, intervalMs);
      },
      onIntroduction: (introduction) => {
        const { from, dial } = introduction;
        if ((this.#ways.get(dial) ?? way) !== way) return;
        keep(this.#ways, dial, way);
        keep(this.#knownBy, from, way);
        events.onIntroduction(introduction);
      },
      onUnknownPeer: (peer, dial) => {
        this.#knownBy.delete(peer);
        events.onUnknownPeer(peer, dial);
      },
    };
  }
}

function keep<Key>(ways: Map<Key, Way>, key: Key, way: Way): void {
  ways.set(key, way);
  dropOldest(ways, MOST_KEPT);
}
