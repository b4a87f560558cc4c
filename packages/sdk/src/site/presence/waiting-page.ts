import { attempt } from "../../base/attempt.ts";
import { CohortAssignment } from "../../client/cohort.ts";
import { mayStore } from "../../client/may-store.ts";
import type { GivenOptions } from "../../client/options.ts";
import { pageStorage } from "../../client/page-storage.ts";
import type { RivuletRequestInit } from "../../client/playback.ts";
import { isMetered, type NavigatorLike, type SharingLimit } from "../../platform/conditions.ts";
import { createIdentity, sha256 } from "../../platform/crypto.ts";
import { observeTimings } from "../../platform/loads.ts";
import { within } from "../../platform/timers.ts";
import { socketUrl } from "../../platform/tracker/connection.ts";
import type { ToServiceWorker } from "../service-worker/messages.ts";
import { tabsName, watchPageAway } from "../tabs/site-tabs.ts";
import { PageSwarms } from "./page-swarms.ts";
import { Presence } from "./presence.ts";

interface WaitingParts {
  /** With an absolute `manifest`. */
  readonly options: GivenOptions;
  /** Rivulet's Service Worker, if an earlier page has installed it. */
  readonly serviceWorker: ServiceWorker | undefined;
  /** There is a peer, another tab has an engine, or something is wrong that the engine can explain. */
  readonly wake: () => void;
}

/** A page without an engine: its presence at the signaling server, in the swarms of what it loads. */
export class WaitingPage {
  readonly identity = createIdentity(sha256, (length) => crypto.getRandomValues(new Uint8Array(length)));
  readonly cohort: CohortAssignment;
  readonly presence: Presence;
  readonly swarms: PageSwarms;
  readonly #parts: WaitingParts;
  readonly #stopped = new AbortController();
  /** Settles when all that the page has loaded so far is announced. */
  #joined: Promise<unknown>;
  #isLate = false;
  #leave = (): void => undefined;

  constructor(parts: WaitingParts) {
    this.#parts = parts;
    const { options, serviceWorker, wake } = parts;
    const { signal = "", token = "", manifest } = options;
    this.cohort = new CohortAssignment({ next: Math.random }, mayStore(options) ? pageStorage : undefined);
    const presence = new Presence({
      identity: this.identity,
      cohort: this.cohort,
      limit: () => limitOf(options),
      dial: () => new WebSocket(socketUrl(signal, String(token))),
      wake,
      ownPeers: heldLocks,
    });
    this.presence = presence;
    this.swarms = new PageSwarms(options, (swarm) => presence.join(swarm));
    watchPageAway(
      () => this.#leave(),
      () => this.#enter(),
      this.#stopped.signal,
    );
    const start = async () => {
      // In a later task, so that a player's first request is not held up.
      await this.identity;
      if (this.#stopped.signal.aborted) return;
      this.#enter();
      if (!manifest) return;
      const content = await this.swarms.useManifest(manifest);
      this.#stopped.signal.onabort = observeTimings(({ name }) => this.swarms.lists(name), {
        buffered: true,
      });
      serviceWorker?.postMessage({ rivulet: "waiting", manifest, content } satisfies ToServiceWorker);
    };
    this.#joined = start().catch(wake);
  }

  /** A player requests a segment. */
  played(url: string, init: RivuletRequestInit): void {
    const { presence } = this;
    this.#joined = this.#joined
      .then(() => this.#until(() => presence.state !== "connecting"))
      .then(() => presence.welcome && this.swarms.played(url, init, presence.welcome.manifests))
      .catch(this.#parts.wake);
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

  async #until(holds: () => unknown): Promise<void> {
    while (!holds())
      await new Promise<void>((resolve) => {
        const stop = this.presence.on("change", () => resolve(stop()));
      });
  }

  /** Each waiting tab holds a lock named by its peer id, so that the tabs of one browser do not take each other for peers. */
  #enter(): void {
    const { options, wake } = this.#parts;
    const name = tabsName(options);
    this.presence.connect();
    const channel = attempt(() => new BroadcastChannel(name));
    channel?.addEventListener("message", wake);
    const left = new Promise<void>((resolve) => {
      this.#leave = () => {
        this.presence.release()?.close();
        channel?.close();
        resolve();
      };
    });
    this.identity.then(({ peer }) => navigator.locks.request(peer, () => left)).catch(() => undefined);
    void heldLocks().then((held) => held.includes(name) && wake());
  }
}

async function heldLocks(): Promise<unknown[]> {
  const locks = await attempt(() => navigator.locks.query().catch(() => undefined));
  return locks?.held?.map(({ name }) => name) ?? [];
}

/** As the engine's `Conditions`, without the battery. */
function limitOf(options: GivenOptions): SharingLimit {
  const { globalPrivacyControl = "no-peers", saveData = "no-uploads", metered = "no-uploads" } = options;
  const device = navigator as NavigatorLike;
  const limits = [
    device.globalPrivacyControl && globalPrivacyControl,
    device.connection?.saveData && saveData,
    isMetered(device) && metered,
    options.upload === false && "no-uploads",
  ];
  return (["no-peers", "no-uploads"] as const).find((limit) => limits.includes(limit)) ?? "none";
}
