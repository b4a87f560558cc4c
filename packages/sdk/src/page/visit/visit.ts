import type { RivuletError } from "../../base/errors.ts";
import {
  BEGIN_MS,
  engineBufferMs,
  engineLoadMs,
  FIRST_PAGE_QUIET_MS,
  FIRST_SEGMENT_MS,
  fixedWaitMs,
  LAZY_START_MS,
  startTimeoutMs,
} from "../../client/deadlines.ts";
import { debugSetting } from "../../client/debug-log.ts";
import { removeFromWatchList } from "../../client/media/watch-list.ts";
import type { GivenOptions } from "../../client/options.ts";
import { pageStorage } from "../../client/page-storage.ts";
import { isVideoSegment, type RivuletRequestInit, type SegmentDetails } from "../../client/playback.ts";
import type { SwitchOptions } from "../../client/policy/switches.ts";
import type { PlayerState } from "../../client/quality/measured-media.ts";
import { setupWaitMs } from "../../client/setup-wait.ts";
import { listen } from "../../platform/abort.ts";
import { warnInConsole } from "../../platform/console.ts";
import { deferred, resultWithin, sleep, within } from "../../platform/timers.ts";
import { pageUrl } from "../../platform/urls.ts";
import { webRtcSupported } from "../../platform/webrtc/support.ts";
import { AdviceTrigger } from "../advice/trigger.ts";
import type { AwakePage, PageParts } from "../awake-page.ts";
import type { BaseRivulet, PageVisit } from "../base-rivulet.ts";
import type { BlockingCause } from "../blocking-cause.ts";
import { firstFrames } from "../first-frames.ts";
import { WaitingPage, type WaitingSite } from "../presence/waiting-page.ts";
import { onLargeDownload, pageLoaded, pageQuiet } from "../quiet-page.ts";
import { VisitState } from "./visit-state.ts";

/**
 * Decides when an instance loads its engine, and stands in for it until then. A script tag and a module differ in `open`.
 *
 * A visit has three moments. At `start` it does only what a player's first request needs. After that request it connects to the
 * signaling server. After the first frame it loads further scripts. A site's page without a player goes by its own loading
 * instead: a return connects once it is quiet, and a first page wants peers from then on.
 */
export abstract class Visit extends VisitState implements PageVisit {
  /** Set while the page could share. */
  declare adviceTrigger: AdviceTrigger | undefined;
  #rivulet!: BaseRivulet;
  readonly #started = deferred();
  /** A player has sent its first request, or the page has other work. */
  readonly #begun = deferred();
  readonly #woken = deferred();
  /** A player has so much buffered that loading the engine does not stall it. */
  readonly #ahead = deferred();
  /** Set once a player has requested video. Resolves when its first segment has shown the bandwidth. */
  #measured: ReturnType<typeof deferred> | undefined;
  /** The page has wanted its engine, and then found no bandwidth for it. */
  readonly #rested = deferred();
  /** How long its scripts would take at the segments' rate. Another host may share their bottleneck. */
  #engineLoadMs = 0;
  /** The page has no player, no slow download, and nothing to prefetch yet. So it loads the engine only if a peer asks. */
  #isIdle = false;
  /** The visitor has been on the site before, and has its files. */
  declare readonly isReturn: boolean | undefined;
  /** Rejects where the browser or the options let the page share nothing. */
  #checked: Promise<unknown> | undefined;
  readonly #explained = new Set<BlockingCause["is"]>();
  /** Resolves when the page has loaded more than its first script. */
  readonly awake: Promise<AwakePage> = this.#started.promise.then(async () => {
    await this.#checked;
    await this.#woken.promise;
    return this.open();
  });

  /** Loads and starts the engine. */
  protected abstract open(): Promise<AwakePage>;
  /** Undefined for an instance that shares no engine with other tabs. */
  protected abstract readonly waitingSite: WaitingSite | undefined;

  /** How long requests wait for the engine, from when it began to load. */
  protected get startTimeoutMs(): number {
    return startTimeoutMs(this.options);
  }

  get pageUrl(): string {
    return pageUrl();
  }

  /**
   * Call it with the visitor's consent.
   * @param looksValid false loads the rules for options, which the engine otherwise applies when it starts.
   */
  start(given: GivenOptions, looksValid: boolean): void {
    const canShare = globalThis.crypto?.subtle && webRtcSupported();
    if (!canShare || !looksValid)
      this.#checked = this.scripts.load("diagnosis").then(({ checkPage }) => checkPage(given, this.base));
    this.allow();
    this.isOriginOnly = !canShare;
    if (!canShare) return;
    this.adviceTrigger = new AdviceTrigger(this.#rivulet, this, {
      ...this.page,
      load: () => this.scripts.load("advice"),
    });
    if (Number(pageStorage.read("segments")) > Date.now())
      this.scripts.load("stored").then(
        ({ serveStored }) => serveStored(this),
        () => undefined,
      );
    this.#awaitFirstRequest();
    // A video's start from before the visitor's consent is never reported.
    for (const start of this.media.seen.values()) if (start.playingMs) delete start.sinceMs;
    if (this.isWanted || this.page.signal.aborted) return;
    if (this.#hasWorkAlone) this.#wakeAfterFirstFrame();
    else this.#wait();
  }

  /** `start` without its checks, and without waiting for peers. */
  allow(): void {
    this.hasConsent = true;
    this.#started.resolve();
    if (this.isWanted) this.wake();
  }

  wake(): void {
    this.isWanted = true;
    this.#begun.resolve();
    if (!this.hasConsent || this.page.signal.aborted) return;
    this.wokenAt ||= performance.now();
    this.#woken.resolve();
  }

  join(page: PageParts, rivulet: BaseRivulet): Promise<AwakePage> {
    this.#rivulet = rivulet;
    this.page = page;
    return this.awake;
  }

  /** The other rules come with the engine. */
  mayServe(input: Request | string, init: RequestInit | undefined): boolean {
    return /^get$/i.test(init?.method ?? (input as Request).method ?? "GET");
  }

  async waitFor(url: string, segment: RivuletRequestInit): Promise<boolean> {
    const { playback } = segment;
    const waitMs = playback ? setupWaitMs(playback) : Number.POSITIVE_INFINITY;
    const timeoutAt = performance.now() + waitMs;
    if (playback) {
      // In a later task, when the request has been sent.
      void sleep(1).then(this.#needPeers);
      this.waiting?.played(url, segment);
      this.adviceTrigger?.lookSoon();
      this.hasPlayer = true;
      if (isVideoSegment(playback)) this.#measured ??= deferred();
      // An engine that is only starting has no peers, so nothing that playback waits for waits for it.
      if (this.#isLazy && playback.dueInMs <= engineBufferMs(this.#engineLoadMs, playback, this.#members))
        return false;
      this.#ahead.resolve();
      if (!(await this.#wantsEngine(waitMs / 2))) return false;
      if (!this.wokenAt && !(await resultWithin(timeoutAt - performance.now(), this.#firstFrame())))
        return false;
      if (!this.isWanted) return false;
    }
    // A cost that both groups pay would not show in the verdict.
    if (this.waiting?.presence.group === "control") return false;
    this.wake();
    await this.#whenAwake(Math.min(timeoutAt, this.wokenAt + this.startTimeoutMs));
    return true;
  }

  /** Settles when the page turns out to be alone or is awake, and at this time at the latest. */
  async settled(timeoutAt: number): Promise<void> {
    if (!(await this.hasPeers(timeoutAt))) return;
    this.wake();
    await this.#whenAwake(timeoutAt);
  }

  /** Whether the signaling server has named another visitor by this time, or the page wants its engine anyway. */
  async hasPeers(timeoutAt: number): Promise<boolean> {
    this.#needPeers();
    return this.hasConsent && this.#wantsEngine(timeoutAt - performance.now());
  }

  /** A segment's timing shows the bandwidth, and how long the engine's scripts would take. */
  override hold(url: string, bytes: Uint8Array, details: SegmentDetails): void {
    const { playback, timing } = details;
    if (this.hasConsent && !this.isOriginOnly) {
      if (playback && timing && !this.wokenAt)
        this.waiting?.presence.measured({ ...playback, lengthBytes: bytes.byteLength }, timing.bodyMs);
      if (playback && isVideoSegment(playback)) this.#measured?.resolve();
      this.#engineLoadMs = engineLoadMs(bytes.byteLength, timing?.bodyMs ?? 0);
    }
    super.hold(url, bytes, details);
  }

  measure(media: HTMLMediaElement, player: PlayerState = {}): void {
    this.hasPlayer = true;
    this.adviceTrigger?.lookSoon();
    this.quality.measure(media, player);
  }

  setSwitches(switches: SwitchOptions): void {
    Object.assign(this.options, switches);
    this.waiting?.presence.announceAll();
  }

  stopSeeding(playlist: string): void {
    removeFromWatchList(pageStorage, playlist);
    this.waiting?.stopSeeding(playlist);
  }

  close(): void {
    this.#begun.resolve();
    this.waiting?.stop();
    this.held.take();
    for (const plugin of this.plugins.splice(0)) plugin.close();
  }

  fail(error: RivuletError): void {
    const held = [...this.held.latest];
    this.close();
    if (!this.hasConsent) return;
    this.isOriginOnly = true;
    this.onHeld = undefined;
    for (const { url, sizeBytes, details } of held)
      this.countSegment(url, details.isCounted ? 0 : sizeBytes, details);
    // The console has the error, and a script that does not load is most likely its cause.
    this.scripts
      .load("diagnosis")
      .then(({ reportOriginOnly }) =>
        reportOriginOnly(this, { error, signal: this.page.signal, WaitingPage }),
      )
      .catch(() => undefined);
  }

  /** Tells the site's owner why the page cannot share, once for each kind of cause. */
  explain(cause: BlockingCause): void {
    if (!this.hasConsent || this.#explained.has(cause.is)) return;
    this.#explained.add(cause.is);
    this.scripts.load("diagnosis").then(({ explain }) => explain(cause, this), warnInConsole);
  }

  /** The engine has other ways to find a peer, or requests that wait for one. */
  get #hasWorkAlone(): boolean {
    const { options, siteOptions } = this;
    if (siteOptions.engineStart === "eager" || siteOptions.panel || debugSetting(options.debug)) return true;
    return Boolean(
      options.authHeaders || options.superPeers?.length || options.gateways?.length || fixedWaitMs(options),
    );
  }

  get #members(): number {
    return Math.max(...(this.waiting?.presence.swarms.values() ?? []));
  }

  get #isLazy(): boolean {
    return this.siteOptions.engineStart === "lazy" || this.waiting !== undefined;
  }

  /** `waitFor` gets that of a player's library. A page with files has no such request to wait for. */
  #awaitFirstRequest(): void {
    const { options, siteOptions, isReturn } = this;
    const { resolve } = this.#begun;
    const { signal } = this.page;
    const onLoadStart = () => {
      for (const { currentSrc } of document.querySelectorAll("video"))
        if (currentSrc.startsWith("http")) this.#needPeers();
    };
    this.#isIdle = this.hasServiceWorker;
    listen(globalThis, "loadstart", onLoadStart, { capture: true, until: signal });
    onLoadStart();
    if (!options.manifest && !siteOptions.worker) return void setTimeout(resolve, BEGIN_MS);
    if (isReturn)
      signal.addEventListener("abort", onLargeDownload(this.#needPeers, this.waitingSite?.serviceWorker));
    else resolve();
    void pageQuiet(isReturn ? BEGIN_MS : FIRST_PAGE_QUIET_MS).then(
      options.prefetchBytes === 0 ? resolve : this.#needPeers,
    );
  }

  readonly #needPeers = (): void => {
    this.#begun.resolve();
    if (this.#isIdle) this.waiting?.presence.announceAll();
    this.#isIdle = false;
  };

  protected get hasServiceWorker(): boolean {
    return (this.siteOptions.worker ?? "off") !== "off";
  }

  #wait(): void {
    const wake = () => this.#wakeAfterFirstFrame();
    const explain = (cause: BlockingCause) => this.explain(cause);
    const rest = () => {
      if (this.wokenAt) return;
      this.isWanted = false;
      this.#rested.resolve();
    };
    const mayConnect = Promise.all([this.#checked, this.#begun.promise]);
    const waiting = new WaitingPage(
      this.options,
      { wake, rest, explain, isIdle: () => this.#isIdle, needPeers: this.#needPeers },
      { mayConnect, site: this.waitingSite },
    );
    this.waiting = waiting;
    const startPlugin = async (name: "waiting-reports" | "watched") => {
      await this.#begun.promise;
      await this.#firstFrame();
      if (this.isWanted) await this.#rested.promise;
      if (this.isWanted || waiting.isStopped) return;
      const { start } = await this.scripts.load(name);
      if (!this.isWanted && !waiting.isStopped) this.plugins.push(start(this, waiting));
    };
    const startPlugins = () => {
      startPlugin("waiting-reports").catch(wake);
      if (this.options.seedWatched) startPlugin("watched").catch(warnInConsole);
    };
    void pageLoaded().then(startPlugins);
  }

  #wakeAfterFirstFrame(): void {
    this.isWanted = true;
    void this.#firstFrame().then(() => this.isWanted && this.wake());
  }

  /** Resolves when further scripts delay no video's start, and no player's next segment. */
  async #firstFrame(): Promise<true> {
    const settle = async () => {
      if (this.hasPlayer || this.siteOptions.engineStart === "lazy") await this.#ahead.promise;
      await firstFrames(new Set([...this.media.seen.keys(), ...document.querySelectorAll("video")]));
      return true;
    };
    if (!this.#isLazy || (await resultWithin(LAZY_START_MS, settle()))) return true;
    if (this.waiting && this.#measured) await within(FIRST_SEGMENT_MS, this.#measured.promise);
    return true;
  }

  async #wantsEngine(timeoutMs: number): Promise<boolean> {
    if (!this.isWanted) await this.waiting?.responded(timeoutMs);
    return this.isWanted;
  }

  #whenAwake(timeoutAt: number): Promise<void> {
    return within(
      timeoutAt - performance.now(),
      this.awake.catch(() => undefined),
    );
  }
}
