import type { RivuletError } from "../../base/errors.ts";
import type { Client } from "../../client/client.ts";
import { manifestTimeoutMs } from "../../client/deadlines.ts";
import type { Environment } from "../../client/environment.ts";
import type { plainGet } from "../../client/http.ts";
import type { GivenOptions } from "../../client/options.ts";
import type { RivuletRequestInit } from "../../client/playback.ts";
import type { RivuletStats } from "../../client/stats/statistics.ts";
import { isIpfs } from "../../platform/urls.ts";
import type { AwakePage } from "../awake-page.ts";
import { ipfsFetch } from "../visit/ipfs-fetch.ts";
import type { Loader } from "../visit/loader.ts";
import { Visit } from "../visit/visit.ts";

/** The scripts as an app's bundler has built them. */
export interface AppLoader extends Loader {
  /** The engine needs no download, so it starts at once. */
  readonly hasEngine?: boolean;
  /** Comes with the engine. */
  readonly plainGet?: typeof plainGet;
  /** The URL of `rivulet-worker.js`. Undefined where no Web Worker may be started from it. */
  readonly workerUrl: string | undefined;
  loadApp(): Promise<typeof import("./own-engine.ts")>;
}

/** The visit of a module's instance. */
export class AppVisit extends Visit {
  declare readonly scripts: AppLoader;
  /** In place of the browser's. */
  readonly environment: Environment | undefined;
  /** The global `fetch`, taken now by an engine that starts at once: the app may replace it with the instance's. */
  readonly boundFetch: typeof fetch | undefined;
  declare engine: Client | undefined;
  readonly ipfs = this.options.gateways && Promise.resolve(ipfsFetch(this));
  protected readonly waitingSite = undefined;

  constructor(scripts: AppLoader, options: GivenOptions, environment: Environment | undefined) {
    super(scripts, options);
    this.environment = environment;
    this.boundFetch = scripts.hasEngine ? globalThis.fetch?.bind(globalThis) : undefined;
  }

  override get pageUrl(): string {
    return this.environment?.pageUrl ?? super.pageUrl;
  }

  override get stats(): RivuletStats {
    return this.engine?.stats ?? super.stats;
  }

  override fetch(input: RequestInfo | URL, init?: RequestInit): Promise<Response> {
    return this.environment?.fetch(input, init) ?? (this.boundFetch ?? fetch)(input, init);
  }

  override mayServe(input: Request | string, init: RequestInit | undefined): boolean {
    const { plainGet } = this.scripts;
    // The engine fetches all `ipfs:` URLs, so that it knows which gateways have lied.
    if (!plainGet || isIpfs(input)) return super.mayServe(input, init);
    return plainGet(input, init, this.pageUrl, this.options.authHeaders) !== undefined;
  }

  override async waitFor(url: string, segment: RivuletRequestInit): Promise<boolean> {
    // The site's own files do not wait for gateways.
    if (url.startsWith("http") && !segment.playback && isIpfs(this.options.manifest ?? "")) return false;
    return super.waitFor(url, segment);
  }

  override fail(error: RivuletError): void {
    // Reports would go through the browser's own socket.
    if (this.environment) this.close();
    else super.fail(error);
  }

  protected override get startTimeoutMs(): number {
    return this.scripts.hasEngine ? manifestTimeoutMs(this.options) : super.startTimeoutMs;
  }

  protected async open(): Promise<AwakePage> {
    const { scripts } = this;
    scripts.preload("core");
    const [{ startOwnEngine }, quality] = await Promise.all([
      scripts.loadApp(),
      scripts.load("waiting-reports"),
    ]);
    return startOwnEngine(this, quality);
  }
}
