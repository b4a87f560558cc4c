import { attempt } from "../../base/attempt.ts";
import { VERSION } from "../../base/version.ts";
import type { PrefetchSite } from "../../client/prefetch-hints.ts";
import { warnInConsole } from "../../platform/console.ts";
import { otherReleaseError } from "../../platform/other-release.ts";
import { isIpfs, pageUrl } from "../../platform/urls.ts";
import { JoinedPage } from "../tabs/joined-page.ts";
import { LeaderTab } from "../tabs/leader-tab.ts";
import type { OriginRequests, RoleEnvironment } from "../tabs/tab-role.ts";
import { EngineStarter } from "../visit/engine-loader.ts";
import type { Core, QualityScript } from "../visit/loader.ts";
import { seedHeld } from "../visit/seed-held.ts";
import { togglePanel } from "./tag-panel.ts";
import type { TagVisit } from "./tag-visit.ts";

/** Connects something to the leader's engine. Returns a function that disconnects it. */
export type Connect = (tab: LeaderTab, originRequests: OriginRequests) => () => void;

interface TabPageParts extends Pick<RoleEnvironment, "watchLinks">, QualityScript {
  loadCore(): Promise<Core>;
  readonly prefetchSite?: PrefetchSite;
}

/** The page of a script tag that has woken: it joins the site's tabs, and starts the engine when it leads them. */
export class AwakeTab {
  readonly page: JoinedPage;
  readonly #visit: TagVisit;
  #connect: Connect | undefined;
  /** Set while this tab leads. */
  #reconnect: (() => void) | undefined;

  constructor(visit: TagVisit, { loadCore, prefetchSite, watchLinks, readerFor }: TabPageParts) {
    if (visit.version !== VERSION) throw otherReleaseError("rivulet.js");
    const { scripts, options } = visit;
    const { manifest } = options;
    const starter = new EngineStarter(visit, readerFor, () => this.page?.role.tab);
    const environment: RoleEnvironment = {
      get pageUrl() {
        return pageUrl();
      },
      locks: attempt(() => navigator.locks),
      startedAt: visit.wokenAt,
      quality: starter.quality,
      watchLinks,
      loadEngine: async () => {
        if (manifest && !isIpfs(manifest))
          scripts.add({ rel: "preload", as: "fetch", crossOrigin: "anonymous", href: manifest });
        const { href, integrity } = scripts.linkTo("worker");
        // Browsers start no cross-origin Web Worker, and apply SRI to none. A CSP with nonces would report it as a violation.
        const workerUrl =
          href.startsWith(`${origin}/`) && !integrity && !scripts.tag?.nonce ? href : undefined;
        const createEngine = await starter.load(loadCore(), { workerUrl, added: { prefetchSite } });
        return (parts) => new LeaderTab({ ...parts, engine: createEngine() });
      },
      onLead: (tab, originRequests) => this.#lead(tab, originRequests),
    };
    this.#visit = visit;
    this.page = new JoinedPage(options, environment, visit.page);
    if (visit.siteOptions.panel) togglePanel(visit, false).catch(warnInConsole);
    visit.onHeld = () => void seedHeld(visit, this.page);
    visit.onHeld();
    // A follower has no use for its socket.
    void this.page.ready.catch(() => undefined).then(() => visit.waiting?.stop());
  }

  /** Calls `connect` for each engine of this tab, also for one that runs already, and again when that has recovered. */
  onEngine(connect: Connect): void {
    this.#connect = connect;
    this.#reconnect?.();
  }

  #lead(tab: LeaderTab, originRequests: OriginRequests): () => void {
    let disconnect: (() => void) | undefined;
    const reconnect = () => {
      disconnect?.();
      disconnect = this.#connect?.(tab, originRequests);
    };
    this.#reconnect = reconnect;
    reconnect();
    const unlisten = tab.engine.on("recovered", reconnect);
    return () => {
      this.#visit.beacon?.reset();
      this.#reconnect = undefined;
      unlisten();
      disconnect?.();
    };
  }
}
