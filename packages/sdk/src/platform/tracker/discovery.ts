import type { RivuletError } from "../../base/errors.ts";
import type { ContentId, PeerId } from "../../base/ids.ts";
import type { Announcement, Candidate } from "../../engine/io.ts";
import type { Tracker, TrackerEvents } from "../../engine/ports.ts";
import type { SitePolicy } from "../../protocol/signaling/policy.ts";

/** `off`: there should be no connection. */
export type TrackerStatus = "off" | "connecting" | "up" | "down";

/** The tracker's events, with `onState` in place of `onUp` and `onDown`. */
export type TrackerListener = Omit<TrackerEvents, "onUp" | "onDown"> & {
  onState(state: TrackerStatus): void;
};

export type OpenTracker = (events: TrackerEvents) => Tracker;
export type SentSignal = Parameters<Tracker["introduce"]>[0];
export type ReceivedSignal = Parameters<TrackerEvents["onIntroduction"]>[0];

/** The signaling server's response to an announce. */
export interface PeerList {
  readonly candidates: readonly Candidate[];
  readonly intervalMs: number;
  readonly members: number | undefined;
}

/** What may watch and restrict discovery. Hooks are called before the listener, and their order must not matter. */
export interface DiscoveryHooks {
  // Between the engine and all sources.
  onState?(state: TrackerStatus): void;
  onAnnounce?(swarm: ContentId, announcement: Announcement): void;
  onLeave?(swarm: ContentId): void;
  onPeers?(swarm: ContentId, list: PeerList): void;
  onSignalSent?(message: SentSignal): void;
  onSignal?(message: ReceivedSignal): void;
  onUnknownPeer?(peer: PeerId): void;

  // The signaling server alone.
  onServer?(event: "up" | "down" | "refused" | "closed"): void;
  /** Without this hook, the server applies no policy to the peer. */
  onPolicy?(policy: SitePolicy): void;
  onOriginFull?(isFull: boolean): void;
  /** Undefined keeps the peer out of the swarm. */
  beforeAnnounce?(swarm: ContentId, announcement: Announcement): Announcement | undefined;
  beforePeers?(swarm: ContentId, list: PeerList): PeerList;
  maySend?(message: SentSignal): boolean;
  mayReceive?(message: ReceivedSignal): boolean;

  /** Combines the server with another source of peers. Undefined: there is none now. */
  openSources?(events: TrackerEvents, server: OpenTracker): Tracker | undefined;
}

/**
 * A peer's swarms, and the sources that find their members. It can be paused, and then announces all again on the next
 * connection. It can connect before there is a listener, and keeps its state and a refusal for it.
 */
export class Discovery implements Tracker {
  state: TrackerStatus = "off";
  /** The connection to the signaling server, past all hooks. */
  server: Tracker | undefined;
  readonly #open: OpenTracker;
  readonly #hooks: readonly DiscoveryHooks[];
  /** The engine's last announces, whether they were sent or not. */
  readonly #swarms = new Map<ContentId, Announcement>();
  #sources: Tracker | undefined;
  #listener: TrackerListener | undefined;
  #refusal: RivuletError | undefined;
  #isReached = false;

  /** `hooks` may grow later. */
  constructor(open: OpenTracker, hooks: readonly DiscoveryHooks[] = [], allowed = true) {
    this.#open = open;
    this.#hooks = hooks;
    this.allow(allowed);
  }

  /** Replaces the listener. The new one receives the current state immediately, and a refusal that nobody has received. */
  listen(listener: TrackerListener): void {
    this.#listener = listener;
    listener.onState(this.state);
    if (this.#isReached) listener.onReached();
    if (this.#refusal) listener.onRefused(this.#refusal);
    this.#refusal = undefined;
  }

  /** Opens the connections, or closes them. */
  allow(allowed: boolean): void {
    if (allowed === (this.#sources !== undefined)) return;
    this.close();
    this.#sources = allowed ? this.#openSources() : undefined;
    this.#setState(allowed ? "connecting" : "off");
    for (const [swarm, announcement] of this.#swarms) this.#sources?.announce(swarm, announcement);
  }

  announce(swarm: ContentId, announcement: Announcement): void {
    this.#swarms.set(swarm, announcement);
    for (const hook of this.#hooks) hook.onAnnounce?.(swarm, announcement);
    this.#sources?.announce(swarm, announcement);
  }

  /** Call when `beforeAnnounce` would give another result. */
  announceAgain(): void {
    if (this.server)
      for (const [swarm, announcement] of [...this.#swarms]) this.#announceToServer(swarm, announcement);
  }

  leave(swarm: ContentId): void {
    this.#swarms.delete(swarm);
    this.#sources?.leave(swarm);
    for (const hook of this.#hooks) hook.onLeave?.(swarm);
  }

  introduce(message: SentSignal): void {
    for (const hook of this.#hooks) hook.onSignalSent?.(message);
    this.#sources?.introduce(message);
  }

  check(): void {
    this.server?.check?.();
  }

  close(): void {
    this.#sources?.close();
    this.server = undefined;
  }

  #setState(state: TrackerStatus): void {
    this.#isReached = false;
    this.state = state;
    for (const hook of this.#hooks) hook.onState?.(state);
    this.#listener?.onState(state);
  }

  #openSources(): Tracker {
    const hooks = this.#hooks;
    const events: TrackerEvents = {
      onReached: () => {
        this.#isReached = this.state === "connecting";
        if (this.#isReached) this.#listener?.onReached();
      },
      onUp: () => this.#setState("up"),
      onDown: () => this.#setState("down"),
      onSiteGroup: (name) => this.#listener?.onSiteGroup?.(name),
      onPeers: (swarm, candidates, intervalMs, members) => {
        for (const hook of hooks) hook.onPeers?.(swarm, { candidates, intervalMs, members });
        this.#listener?.onPeers(swarm, candidates, intervalMs, members);
      },
      onIntroduction: (message) => {
        for (const hook of hooks) hook.onSignal?.(message);
        this.#listener?.onIntroduction(message);
      },
      onUnknownPeer: (peer, dial) => {
        for (const hook of hooks) hook.onUnknownPeer?.(peer);
        this.#listener?.onUnknownPeer(peer, dial);
      },
      onRefused: (error) => {
        if (this.#listener) this.#listener.onRefused(error);
        else this.#refusal = error;
      },
    };
    const server: OpenTracker = (given) => this.#openServer(given);
    return hooks.find((hook) => hook.openSources)?.openSources?.(events, server) ?? server(events);
  }

  #openServer(events: TrackerEvents): Tracker {
    const hooks = this.#hooks;
    const notify: DiscoveryHooks["onServer"] = (event) => {
      for (const hook of hooks) hook.onServer?.(event);
    };
    const follower = hooks.find((hook) => hook.onPolicy);
    const server = this.#open({
      ...events,
      ...(follower && { onPolicy: (policy) => follower.onPolicy?.(policy) }),
      onOriginFull: (isFull) => {
        for (const hook of hooks) hook.onOriginFull?.(isFull);
      },
      onUp: () => {
        notify("up");
        events.onUp();
      },
      onDown: () => {
        notify("down");
        events.onDown();
      },
      onRefused: (error) => {
        notify("refused");
        events.onRefused(error);
      },
      onPeers: (swarm, candidates, intervalMs, members) => {
        let list: PeerList = { candidates, intervalMs, members };
        for (const hook of hooks) list = hook.beforePeers?.(swarm, list) ?? list;
        events.onPeers(swarm, list.candidates, list.intervalMs, list.members);
      },
      onIntroduction: (message) => {
        if (hooks.every((hook) => hook.mayReceive?.(message) ?? true)) events.onIntroduction(message);
      },
    });
    this.server = server;
    return {
      announce: (swarm, announcement) => this.#announceToServer(swarm, announcement),
      leave: (swarm) => server.leave(swarm),
      introduce: (message) => {
        if (hooks.every((hook) => hook.maySend?.(message) ?? true)) server.introduce(message);
      },
      close: () => {
        server.close();
        notify("closed");
      },
    };
  }

  #announceToServer(swarm: ContentId, given: Announcement): void {
    let announcement: Announcement | undefined = given;
    for (const hook of this.#hooks)
      if (hook.beforeAnnounce) announcement &&= hook.beforeAnnounce(swarm, announcement);
    if (announcement) this.server?.announce(swarm, announcement);
    else this.server?.leave(swarm);
  }
}
