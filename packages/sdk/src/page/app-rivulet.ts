import type { Environment } from "../client/environment.ts";
import type { ListedFiles } from "../client/manifest/listed-files.ts";
import type { PrefetchUrls, Wishes } from "../client/next-page/wishes.ts";
import type { GivenOptions, SearchOptions } from "../client/options.ts";
import type { QualityStats } from "../client/quality/quality-stats.ts";
import type { Availability } from "../client/responses/adoption.ts";
import type { Rivulet } from "../client/rivulet.ts";
import type { Playback, RivuletRequestInit } from "../client/segments/playback.ts";
import type { SearchHit } from "../protocol/network-frame.ts";
import { type AppLoader, AppVisit } from "./app-visit.ts";
import { isPlain } from "./plain-options.ts";
import { SharedRivulet } from "./shared-rivulet.ts";

/**
 * The script tag's class with the further members of `Rivulet`, which need an engine of its own. They start it, and until it
 * exists they return what it returns while it starts.
 */
export class AppRivulet extends SharedRivulet implements Pick<Rivulet, keyof Rivulet> {
  readonly #visit: AppVisit;

  constructor(loader: AppLoader, options: GivenOptions, environment?: Environment) {
    const visit = new AppVisit(loader, options, environment);
    super(options, visit);
    this.#visit = visit;
    if (!environment) visit.start(options, isPlain(options));
    else {
      visit.allow();
      visit.wake();
    }
  }

  override prefetch(urls: PrefetchUrls): void {
    // A server has no page that URLs could be relative to.
    if (this.#visit.pageUrl) super.prefetch(urls);
  }

  override async destroy(): Promise<void> {
    await super.destroy();
    await this.#visit.left;
  }

  async fetchListed(input: RequestInfo | URL, init?: RivuletRequestInit): Promise<Response | undefined> {
    return (await this.#engineInTime())?.fetchListed(input, init);
  }

  override async lookUp(url: string): Promise<number | undefined> {
    return (await this.#engineInTime())?.lookUp(url);
  }

  override async search(words: string, options?: SearchOptions): Promise<SearchHit[]> {
    return (await this.#engineInTime())?.search(words, options) ?? [];
  }

  needManifest(): void {
    this.#engine?.needManifest();
  }

  prefetchFor(tab: object, wishes: Wishes | undefined): void {
    this.#onceStarted((engine) => engine.prefetchFor(tab, wishes));
  }

  prefetchFromEnd(url: string, isOn: boolean): void {
    this.#engine?.prefetchFromEnd(url, isOn);
  }

  get company(): boolean | undefined {
    const engine = this.#engine;
    return engine ? engine.company : false;
  }

  has(url: string): boolean {
    return this.#engine?.has(url) ?? false;
  }

  async availability(url: string, start: number, end: number): Promise<Availability> {
    return this.#engine?.availability(url, start, end) ?? "none";
  }

  had(): readonly string[] {
    return this.#engine?.had() ?? [];
  }

  catalogue(): ListedFiles {
    return this.#engine?.catalogue() ?? { content: "", entries: [] };
  }

  async adopt(url: string, bytes: Uint8Array, offset?: number): Promise<number> {
    return this.#engine?.adopt(url, bytes, offset) ?? 0;
  }

  async seedTrack(url: string, playback: Playback | undefined): Promise<void> {
    this.#onceStarted((engine) => engine.seedTrack(url, playback));
  }

  measured(period: QualityStats): void {
    this.#onceStarted((engine) => engine.measured(period));
  }

  unsaved(): ReturnType<Rivulet["unsaved"]> {
    return this.#engine?.unsaved() ?? [];
  }

  used(...range: Parameters<Rivulet["used"]>): void {
    this.#engine?.used(...range);
  }

  async isCurrent(): Promise<boolean> {
    return this.#engine?.isCurrent() ?? true;
  }

  get #engine(): Rivulet | undefined {
    this.#visit.wake();
    return this.#visit.engine;
  }

  /** Waits for the engine as a file's `fetch` does. It may still be starting then. */
  async #engineInTime(): Promise<Rivulet | undefined> {
    if (!this.#engine && !this.error) await this.#visit.waitFor("", {});
    return this.#engine;
  }

  #onceStarted(call: (engine: Rivulet) => void): void {
    const engine = this.#engine;
    if (engine) call(engine);
    else
      this.#visit.awake.then(
        () => this.#onceStarted(call),
        () => undefined,
      );
  }
}
