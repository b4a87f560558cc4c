import { second } from "../../base/time.ts";
import type { Client } from "../../client/client.ts";
import { startWorker } from "../../client/engine-worker/start-worker.ts";
import type { ClientEnvironment, Environment } from "../../client/environment.ts";
import type { GivenOptions } from "../../client/options.ts";
import type { QualityReader } from "../../client/quality/page-quality.ts";
import { Account } from "../../client/stats/account.ts";
import { dialEarly } from "../../platform/tracker/early-dial.ts";
import { isIpfs } from "../../platform/urls.ts";
import type { PageEngine } from "../awake-page.ts";
import { adoptSocket } from "../presence/adopt-socket.ts";
import type { Core, QualityScript } from "./loader.ts";
import type { VisitState } from "./visit-state.ts";

const UNUSED_MS = 5 * second;

interface EngineSetup {
  /** The URL of `rivulet-worker.js`. Undefined where no Web Worker may be started from it. */
  readonly workerUrl: string | undefined;
  /** Members for the engine's environment. */
  readonly added?: Partial<Environment>;
  /** An environment in place of the browser's. */
  readonly given?: Environment | undefined;
  /** In place of the global one. */
  readonly fetch?: typeof fetch | undefined;
}

/** Starts the engines of one page. The first continues what the page began while it waited. */
export class EngineStarter {
  /** What the page measures. It outlives the page's engines. */
  readonly quality: QualityReader | undefined;
  readonly #visit: VisitState;
  #onQuality: (() => void) | undefined;

  /** `engine`: the one that the page uses now. */
  constructor(
    visit: VisitState,
    readerFor: QualityScript["readerFor"],
    engine: () => PageEngine | Client | undefined,
  ) {
    this.#visit = visit;
    const sizeOf = (url: string) =>
      engine()?.state === "running" ? (engine()?.sizeOf(url) ?? 0) : undefined;
    this.quality = readerFor(visit, sizeOf, () => this.#onQuality?.());
    for (const plugin of visit.plugins) plugin.close();
  }

  /** Loads an engine, and in parallel all that it will need. Resolves with a function that creates it. */
  async load(
    loadingCore: Promise<Core>,
    { workerUrl, added, given, fetch }: EngineSetup,
  ): Promise<() => Client> {
    const visit = this.#visit;
    const { options, waiting, scripts } = visit;
    const url = options.engineWorker ?? workerUrl;
    const start = () => (typeof url === "string" && url && !given ? startWorker(url) : undefined);
    // Both are closed unless an engine uses them.
    let early = start();
    this.#preloadExtensions();
    const dialled = waiting || given ? undefined : dialEarly(options);
    const dialledAt = performance.now();
    let unusedSocket = dialled;
    const endEarly = () => {
      unusedSocket?.close();
      early?.worker?.terminate();
      early = undefined;
    };
    visit.page.signal.addEventListener("abort", endEarly);
    const core = await loadingCore.finally(() => (early ?? dialled) && setTimeout(endEarly, UNUSED_MS));
    const identity = await waiting?.presence.identity;

    return () => {
      const socket = waiting ? adoptSocket(waiting.presence) : dialled;
      unusedSocket = undefined;
      const { account, stats } = visit;
      const loaders: Omit<ClientEnvironment, keyof Environment> = {
        extension: (name) => scripts.load(name),
        workerScript: () => scripts.load("worker"),
      };
      const own: Partial<Environment> = {
        ...added,
        identity: socket && identity,
        cohort: waiting?.presence.cohort,
        account,
        worker: () => {
          const started = early ?? start();
          early = undefined;
          return started;
        },
        quality: (_, onChange) => {
          this.#onQuality = onChange;
          return this.quality && { ...this.quality, reported: stats.quality, close: () => undefined };
        },
      };
      waiting?.stop();
      visit.waiting = undefined;
      visit.account = new Account();
      visit.plugins.length = 0;
      // Not copied: `pageUrl` may change.
      const environment: Environment = given
        ? Object.create(given)
        : Object.assign(core.browserEnvironment(socket, dialled && dialledAt, fetch), own);
      return core.createClient(withTokenOf(socket, options), Object.assign(environment, loaders));
    };
  }

  #preloadExtensions(): void {
    const { options, scripts } = this.#visit;
    if (options.superPeers?.length) scripts.preload("network");
    if (options.seedWatched) scripts.preload("watched");
    if (isIpfs(options.manifest ?? "")) scripts.preload("ipfs");
  }
}

/** The engine continues a socket only if its URL has the same token, and a function may return another at each call. */
function withTokenOf(socket: WebSocket | undefined, options: GivenOptions): GivenOptions {
  const { token } = options;
  if (!socket || typeof token !== "function") return options;
  const first = [new URL(socket.url).searchParams.get("token") ?? ""];
  return { ...options, token: () => first.pop() ?? token() };
}
