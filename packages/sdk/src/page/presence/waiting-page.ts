import { attempt } from "../../base/attempt.ts";
import type { GivenOptions } from "../../client/options.ts";
import type { RivuletRequestInit } from "../../client/playback.ts";
import { observeTimings, type Timing } from "../../platform/loads.ts";
import { within } from "../../platform/timers.ts";
import { isCrossOrigin } from "../../platform/urls.ts";
import { type IsSlow, watchLargeLoads } from "../large-loads.ts";
import { tabsName, watchPageAway } from "../site-tabs.ts";
import { PageSwarms } from "./page-swarms.ts";
import { heldLocks, type OriginOnly, Presence, type WaitingEvents } from "./presence.ts";

/** For a page that shares its engine with the site's other tabs. */
export interface WaitingSite {
  /** Rivulet's, if an earlier page has installed it. */
  readonly serviceWorker: ServiceWorker | undefined;
}

/** Tells the Service Worker which manifest a page without an engine has. */
export interface WaitingMessage {
  readonly rivulet: "waiting";
  readonly manifest: string;
  readonly content: string;
}

interface WaitingSetup {
  /** The page connects only once this has resolved. */
  readonly mayConnect?: Promise<unknown>;
  readonly site?: WaitingSite | undefined;
  readonly originOnly?: OriginOnly;
}

/** A page without an engine: its presence at the signaling server, in the swarms of what it loads. */
export class WaitingPage {
  declare readonly presence: Presence;
  declare readonly swarms: PageSwarms;
  readonly #events: WaitingEvents;
  readonly #prefetches: boolean;
  readonly #stopped = new AbortController();
  /** Settles when all that the page has loaded so far is announced. */
  #joined: Promise<unknown>;
  #isLate = false;
  #leave = (): void => undefined;

  /** `options`: with an absolute `manifest`. */
  constructor(options: GivenOptions, events: WaitingEvents, { mayConnect, site, originOnly }: WaitingSetup) {
    const { manifest } = options;
    const presence = new Presence(options, events, originOnly);
    const enter = () => this.#enter(site && tabsName(options));
    this.#events = events;
    this.#prefetches = options.prefetchBytes !== 0;
    this.presence = presence;
    this.swarms = new PageSwarms(options, (...joined) => presence.join(...joined));
    const start = async () => {
      await Promise.all([presence.identity, mayConnect]);
      if (this.isStopped) return;
      watchPageAway(() => this.#leave(), enter, this.#stopped.signal);
      enter();
      if (!manifest) return;
      const content = await this.swarms.loadOwn();
      if (!content) return events.explain({ is: "no-manifest", manifest });
      if (this.isStopped) return;
      this.#stopped.signal.onabort = this.#watchLoads();
      site?.serviceWorker?.postMessage({ rivulet: "waiting", manifest, content } satisfies WaitingMessage);
    };
    this.#joined = start().catch(events.wake);
  }

  get isStopped(): boolean {
    return this.#stopped.signal.aborted;
  }

  /** A player requests a segment. */
  played(url: string, init: RivuletRequestInit): void {
    const { presence } = this;
    const announce = async () => {
      await this.#until(() => presence.state !== "connecting");
      const cause = presence.welcome && (await this.swarms.played(url, init, presence.welcome.manifests));
      if (cause) this.#events.explain(cause);
    };
    this.#joined = this.#joined.then(announce).catch(this.#events.wake);
  }

  /** Leaves a title's swarms, also those that are still being joined. */
  stopSeeding(playlist: string): void {
    this.#joined = this.#joined.then(() => this.presence.leaveTitle(playlist));
  }

  /** Settles when the server has said who is in the page's swarms. After one timeout nothing waits any more. */
  async responded(timeoutMs: number): Promise<void> {
    if (this.#isLate) return;
    let isLate = true;
    const responding = this.#joined.then(async () => {
      await this.#until(() => !this.presence.isPending);
      isLate = false;
    });
    await within(timeoutMs, responding);
    this.#isLate = isLate;
  }

  /** Closes the socket, unless the engine has taken it. */
  stop(): void {
    this.#stopped.abort();
    this.#leave();
  }

  /** Returns a function that stops it. */
  #watchLoads(): () => void {
    const { swarms } = this;
    const onTiming = ({ name, decodedBodySize = 0 }: Timing) => {
      // A player would change file swarms with every segment.
      if (swarms.lists(name) && !swarms.title) void this.#joinFile(name, decodedBodySize);
    };
    const unobserve = observeTimings(onTiming, { buffered: true });
    const unwatch = watchLargeLoads((url, isSlow, needsEngine) => {
      if (!swarms.lists(url)) return;
      void this.#joinFile(url);
      void this.#onLargeLoad(url, isSlow, needsEngine);
    });
    return () => {
      unobserve();
      unwatch();
    };
  }

  async #joinFile(url: string, seenBytes?: number): Promise<void> {
    const swarm = await this.swarms.fileSwarmOf(url, seenBytes);
    // The swarms of a stopped page are the engine's, and `adoptSocket` would leave this one.
    if (swarm && !this.isStopped) this.presence.joinFile(swarm);
  }

  async #onLargeLoad(url: string, isSlow: IsSlow, needsEngine = false): Promise<void> {
    const { presence } = this;
    const file = await this.swarms.servedFile(url);
    if (!file) return;
    // A page that prefetches nothing would load the engine for this file alone, which the HTTP cache can give to a later peer.
    const isKept = needsEngine && (this.#prefetches || isCrossOrigin(url));
    if (!isKept && !(await isSlow(file.sizeBytes))) return;
    this.#events.needPeers?.();
    // Storing a file is worth an engine only if a peer could get it. The server's policy comes with its welcome.
    await this.#until(() => presence.welcome);
    if (needsEngine && presence.seeds) this.#events.wake();
  }

  async #until(holds: () => unknown): Promise<void> {
    while (!holds())
      await new Promise<void>((resolve) => {
        const stop = this.presence.on("change", () => resolve(stop()));
      });
  }

  /** `tabs`: the name of the tabs that share an engine. Each holds a lock named by its peer id, so that they are no peers. */
  #enter(tabs: string | undefined): void {
    const { presence } = this;
    const { wake } = this.#events;
    presence.connect().catch(wake);
    const channel = tabs ? attempt(() => new BroadcastChannel(tabs)) : undefined;
    if (channel) channel.onmessage = wake;
    const left = new Promise<void>((resolve) => {
      this.#leave = () => {
        presence.release()?.close();
        channel?.close();
        resolve();
      };
    });
    if (!tabs) return;
    presence.identity?.then(({ peer }) => navigator.locks.request(peer, () => left)).catch(() => undefined);
    void heldLocks().then((held) => held.includes(tabs) && wake());
  }
}
