import { attempt } from "../../base/attempt.ts";
import { asRivuletError, type RivuletError } from "../../base/errors.ts";
import { minute } from "../../base/time.ts";
import { startTimeoutMs } from "../../client/deadlines.ts";
import type { GivenOptions } from "../../client/options.ts";
import type { RivuletRequestInit } from "../../client/playback.ts";
import type { PageLinks } from "../../client/prefetch-hints.ts";
import type { QualityReader } from "../../client/quality/page-quality.ts";
import { waitForSetup } from "../../client/setup-wait.ts";
import { abortable, deferred, within } from "../../platform/timers.ts";
import { keyOf } from "../../platform/urls.ts";
import { tabsName } from "../site-tabs.ts";
import { LeaderElection, type Locks } from "./election.ts";
import { FollowerTab } from "./follower-tab.ts";
import type { LeaderParts, LeaderTab } from "./leader-tab.ts";
import type { Emit, Tab } from "./messages.ts";

/** What a tab needs of its page. */
export interface RoleEnvironment {
  /** What relative URLs are relative to now. */
  readonly pageUrl: string;
  readonly locks: Locks | undefined;
  /** When the page began to load its scripts, by `performance.now()`. Default: now. */
  readonly startedAt?: number;
  /** Loads the engine's script in the leader tab. Resolves with a function that creates the engine. */
  loadEngine(): Promise<(parts: Omit<LeaderParts, "engine">) => LeaderTab>;
  /** What this page measures. Its engine takes that while it leads. */
  readonly quality?: QualityReader | undefined;
  /** Reports what the page links to and its script tag names. Without it, only what `prefetch` names is prefetched. */
  readonly watchLinks?: ((report: (links: PageLinks) => void, signal: AbortSignal) => void) | undefined;
  /** This tab leads. The returned function is called when it stops leading, while its engine's stats can still be read. */
  onLead?(tab: LeaderTab, originRequests: OriginRequests): () => void;
}

/** How long responses may continue when their engine is replaced by one with a newer manifest. */
const LINGER_MS = minute;

interface TabRoleParts {
  readonly options: GivenOptions;
  readonly environment: RoleEnvironment;
  readonly emit: Emit;
  /** This tab follows or leads from now on. */
  readonly onTab: (tab: Tab) => void;
  /** The leader has left, and the next one knows nothing of this tab. */
  readonly onLeaderChange: () => void;
  /** This tab was elected and could not load the engine. It has left, so that another tab can try. */
  readonly onFail: (error: RivuletError) => void;
}

/** This tab's role among the tabs of a site: it follows the leader until it is elected itself. */
export class TabRole {
  readonly originRequests = new OriginRequests();
  readonly #parts: TabRoleParts;
  #isJoined = false;
  /** Counts how often this tab joined or left: what an earlier one started is ignored when it completes. */
  #generation = 0;
  #tab: Tab | undefined;
  #tabChanged = deferred();
  #channel: BroadcastChannel | undefined;
  #election: LeaderElection | undefined;
  /** When requests stop waiting for a leader, by `performance.now()`. */
  #waitUntilMs = 0;
  #stopLeading = (): void => undefined;

  constructor(parts: TabRoleParts) {
    this.#parts = parts;
  }

  /** The leader or follower that this tab is; undefined while it has not joined. */
  get tab(): Tab | undefined {
    return this.#tab;
  }

  join(): void {
    if (this.#isJoined) return;
    this.#isJoined = true;
    const generation = ++this.#generation;
    const { options, environment, emit } = this.#parts;
    this.#restartWait(generation === 1 ? environment.startedAt : undefined);
    // A guarded tab leads itself: another tab's engine has another token, or would give the video to anybody.
    const locks = options.authHeaders ? undefined : environment.locks;
    const name = tabsName(options);
    const channel = locks && attempt(() => new BroadcastChannel(name));
    this.#channel = channel;
    const follower =
      channel &&
      new FollowerTab({
        channel,
        emit,
        fetchFromNext: async (url, init, isRest) =>
          isRest
            ? (await abortable(this.running(), init.signal ?? undefined))?.fetchListed(url, init)
            : this.fetchListed(url, init),
        takeQuality: environment.quality?.take,
        onLeaderChange: () => {
          this.#restartWait();
          this.#parts.onLeaderChange();
        },
        onSilent: () => void this.#election?.checkLeader(),
      });
    if (follower) this.#use(follower);
    this.#election = new LeaderElection({
      name,
      locks: channel && locks,
      channel,
      onLead: () => void this.#lead(generation, channel, follower),
      onLost: () => this.#rejoin(),
    });
  }

  /** `lingerMs`: how long responses in flight may continue. */
  async leave(lingerMs = 0): Promise<void> {
    this.#generation++;
    this.#isJoined = false;
    this.#stopLeading();
    this.#stopLeading = () => undefined;
    const tab = this.#tab;
    this.#use(undefined);
    // The tab sends its last messages before the channel closes, and before the next tab can lead.
    const closing = tab?.close(lingerMs);
    this.#channel?.close();
    this.#election?.withdraw();
    await closing;
  }

  /** Undefined for what only the origin can serve. Waits a limited time for a leader. */
  async fetchListed(url: string, init: RivuletRequestInit, mayWait = true): Promise<Response | undefined> {
    this.#tab?.needManifest();
    if (mayWait && this.#tab?.state !== "running")
      init = await waitForSetup(init, within(this.#waitUntilMs - performance.now(), this.running()));
    return this.#tab?.state === "running" ? this.#tab.fetchListed(url, init) : undefined;
  }

  /** The tab, once its engine or its leader's runs; undefined when that will not happen. */
  async running(): Promise<Tab | undefined> {
    while (this.#isJoined) {
      const tab = this.#tab;
      // Before the race, which leaves a reaction on `changed` for as long as this tab keeps its role.
      if (tab && tab.state !== "starting") return tab.state === "running" ? tab : undefined;
      const changed = this.#tabChanged.promise;
      await (tab ? Promise.race([tab.started, changed]) : changed);
    }
    return undefined;
  }

  /** Another leader is about to start. */
  #restartWait(since = performance.now()): void {
    this.#waitUntilMs = since + startTimeoutMs(this.#parts.options);
  }

  async #lead(
    generation: number,
    channel: BroadcastChannel | undefined,
    follower: FollowerTab | undefined,
  ): Promise<void> {
    const { environment, emit, onFail } = this.#parts;
    try {
      const createLeader = await environment.loadEngine();
      if (generation !== this.#generation) return;
      const tab = createLeader({
        channel,
        emit,
        unsaved: follower?.unsaved ?? [],
        onOutdated: () => this.#rejoin(),
      });
      this.#use(tab);
      void follower?.close();
      this.#stopLeading = environment.onLead?.(tab, this.originRequests) ?? this.#stopLeading;
    } catch (cause) {
      if (generation !== this.#generation) return;
      void this.leave();
      onFail(
        asRivuletError(
          cause,
          "unsupported-browser",
          "The engine failed to start. Deploy all of Rivulet's scripts.",
        ),
      );
    }
  }

  /** Gives up the lead to a tab that was opened later, or leads again with the manifest that is published now. */
  #rejoin(): void {
    void this.leave(LINGER_MS);
    this.join();
  }

  #use(tab: Tab | undefined): void {
    this.#tab = tab;
    if (tab) this.#parts.onTab(tab);
    this.#tabChanged.resolve();
    this.#tabChanged = deferred();
  }
}

/** URLs that this page is requesting from the origin, since the engine did not serve them. The Service Worker skips them too. */
export class OriginRequests {
  readonly #keys: string[] = [];

  has(url: string): boolean {
    return this.#keys.includes(keyOf(url));
  }

  /** Remembers the URL until the response has begun or failed. */
  async track<T>(url: string, request: () => Promise<T>): Promise<T> {
    const key = keyOf(url);
    this.#keys.push(key);
    return request().finally(() => this.#keys.splice(this.#keys.indexOf(key), 1));
  }
}
