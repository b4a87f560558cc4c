import { MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import { fixedWaitMs } from "../../client/deadlines.ts";
import { servedResources } from "../../client/manifest/served-resources.ts";
import type { GivenOptions } from "../../client/options.ts";
import { pageNotes, playsExcluded } from "../../client/page-notes.ts";
import { listen } from "../../platform/abort.ts";
import { observeTimings } from "../../platform/loads.ts";
import { isMarked } from "../../platform/origin/mark.ts";
import type { Versioned } from "../../platform/other-release.ts";
import { SHARED } from "../../platform/page-shared.ts";
import type { Advice } from "../../protocol/advice/causes.ts";
import type { Problem } from "../../protocol/advice/problems.ts";
import type { BaseRivulet } from "../base-rivulet.ts";
import { watchLargeLoads } from "../large-loads.ts";

/** Under this key an instance has its `AdviceTrigger`, for the debug panel. */
export const ADVICE_TRIGGER = Symbol.for(`${SHARED}advice trigger`);

const LOOK_AFTER_MS = 5 * second;
/** As for `rivulet prepare`. */
const LARGE_BYTES = 4 * MIB;
/** A page that lets its files wait for peers expects savings on less. */
const PATIENT_BYTES = 1 * MIB;
/** An advert or a teaser is no longer than this, s. */
const MAX_ADVERT = 60;
/** Peers that were connected at so many looks have had time to deliver. */
export const LOOKS_FOR_PEERS = 3;

/** Only a website's page has these, so that a viewer's scripts need not have their words. */
export interface FileAdvisor {
  adviceOnFiles?(): Advice | undefined;
  /** A sentence that names it, after a space. */
  largestFile?(): string;
}

/** What is observed besides the instance. A `Visit` is one. */
export interface ObservedPage extends Versioned {
  readonly options: GivenOptions;
  readonly hasPlayer: boolean;
  /** Only a script tag observes the page's requests. */
  readonly requests?: { readonly personal?: ReadonlyMap<string, string> };
  /** Set once a website's page runs an engine. */
  readonly tabPage?: FileAdvisor | undefined;
  readonly waiting?:
    | {
        readonly presence: {
          readonly state: string;
          readonly hasOwnTab?: boolean;
          readonly swarms: ReadonlyMap<unknown, number>;
        };
        readonly swarms: { lists(url: string): boolean };
      }
    | undefined;
}

/** `rivulet-advice.js`. */
export interface AdviceScript {
  advise(trigger: AdviceTrigger): Promise<Advice[]>;
}

/**
 * Notices that a page has played video or loaded a large file, and has saved nothing although it could have. Only then does it
 * load the script that finds the cause.
 */
export class AdviceTrigger {
  declare readonly rivulet: Pick<BaseRivulet, "stats" | "error" | "lists" | "lookUp" | "on">;
  declare readonly page: ObservedPage;
  readonly problems: Problem[] = [];
  declare file: { readonly url: string; readonly isVideo?: boolean; readonly isShort?: boolean } | undefined;
  /** A request of a script has failed without a status. */
  declare hasFailure: boolean | undefined;
  looksWithPeers = 0;
  readonly #load: () => Promise<AdviceScript>;
  readonly #signal: AbortSignal;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Weak, because the element's listeners would keep a destroyed player in memory. */
  #video: WeakRef<HTMLVideoElement> | undefined;

  constructor(
    rivulet: AdviceTrigger["rivulet"],
    page: ObservedPage,
    parts: { load(): Promise<AdviceScript>; readonly signal: AbortSignal },
  ) {
    const { signal } = parts;
    this.rivulet = Object.assign(rivulet, { [ADVICE_TRIGGER]: this });
    this.page = page;
    this.#load = parts.load;
    this.#signal = signal;
    rivulet.on("problem", (problem) => {
      if (!this.problems.some(({ code }) => code === problem.code)) this.problems.push(problem);
      this.lookSoon();
    });
    rivulet.on("recovered", () => this.problems.splice(0));
    rivulet.on("peer-connected", () => this.lookSoon());
    const stop = observeTimings(
      ({ name: url, initiatorType, encodedBodySize = 0, responseStatus }) => {
        if (responseStatus === 0 && /fetch|xml/.test(initiatorType)) this.hasFailure = true;
        else if (encodedBodySize >= LARGE_BYTES && initiatorType !== "video" && !isMarked(url))
          this.file ??= { url };
        else return;
        this.lookSoon();
      },
      { buffered: true },
    );
    signal.addEventListener("abort", stop);
    const stopWatching = watchLargeLoads(() => this.lookSoon());
    signal.addEventListener("abort", stopWatching);
    listen(globalThis, "playing", ({ target }) => this.played(target as HTMLVideoElement), {
      capture: true,
      until: signal,
    });
    for (const video of document.querySelectorAll("video")) this.played(video);
  }

  played(video: HTMLVideoElement): void {
    const { currentSrc: url } = video;
    if (video.paused || !video.videoWidth || isBackground(video)) return;
    if (url.startsWith("blob:")) this.#video = new WeakRef(video);
    else if (url.startsWith("http") && !isClip(video))
      this.file = { url, isVideo: true, isShort: video.duration <= MAX_ADVERT };
    this.lookSoon();
  }

  lookSoon(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      if (this.rivulet.stats.peers.length > 0 && ++this.looksWithPeers < LOOKS_FOR_PEERS) this.lookSoon();
      void this.look();
    }, LOOK_AFTER_MS);
  }

  /** Resolves with the mistakes that were found. The console gets the first of them. */
  async look(): Promise<Advice[]> {
    // A teaser can start before the adapter's script has run.
    if (this.file?.isShort && pageNotes().hlsAt !== undefined) this.file = undefined;
    if (this.#signal.aborted || !this.#needsAdvice) {
      pageNotes().cause = undefined;
      return [];
    }
    // The browser has logged a script that is missing.
    return this.#load()
      .then((script) => script.advise(this))
      .catch(() => []);
  }

  /** The latest one that has played from a `MediaSource`. */
  get video(): HTMLVideoElement | undefined {
    return this.#video?.deref();
  }

  /** The large file, unless it has hashes or is excluded. Beside a player, it is a poster or an advert. */
  get unlistedFile(): AdviceTrigger["file"] {
    const { file, page } = this;
    if (!file || page.hasPlayer || !servedResources(page.options)(file.url)) return undefined;
    return (page.waiting?.swarms ?? this.rivulet).lists(file.url) ? undefined : file;
  }

  /** The header that has kept the large file from peers. With `authHeaders`, the owner knows. */
  get personalHeader(): string | undefined {
    const { file, page } = this;
    if (!file || page.options.authHeaders || !servedResources(page.options)(file.url)) return undefined;
    return page.requests?.personal?.get(file.url);
  }

  /** A WebSocket that a CSP or a firewall blocks never closes. */
  get isOffline(): boolean {
    const { tracker } = this.rivulet.stats;
    return tracker === "down" || (tracker === "connecting" && this.page.waiting?.presence.state === tracker);
  }

  get #needsAdvice(): unknown {
    const { stats, error } = this.rivulet;
    const { originBytes, originReasons } = stats;
    const { segment, advice, bypassed } = pageNotes();
    // An error is on the console already.
    if (isSharing(stats) || error || playsExcluded()) return false;
    if (advice || bypassed || (this.video && !segment) || this.unlistedFile || this.personalHeader)
      return true;
    if (this.page.tabPage?.adviceOnFiles?.()) return true;
    if (this.hasFailure && this.page.hasPlayer && originBytes === 0) return true;
    const expectsSavingsFrom = fixedWaitMs(this.page.options) ? PATIENT_BYTES : LARGE_BYTES;
    if (!segment && !this.file && originBytes < expectsSavingsFrom) return false;
    if (originReasons["low-bandwidth"]) return true;
    const hasIdlePeers = this.looksWithPeers > 1 && originBytes > 2 * originReasons.alone;
    return hasIdlePeers || this.isOffline || this.problems[0] || this.page.waiting?.presence.hasOwnTab;
  }
}

/** One lucky segment must not hide a mistake for the rest of the visit. */
export function isSharing({ peerBytes, uploadedBytes, originBytes }: BaseRivulet["stats"]): boolean {
  return peerBytes + uploadedBytes > originBytes / 10;
}

/** A short file is a page's main video only if it has controls, plays once, and the page awaits no stream. */
function isClip({ duration, controls, loop }: HTMLVideoElement): boolean {
  return duration <= MAX_ADVERT && (!controls || loop || pageNotes().hlsAt !== undefined);
}

export function isBackground({ loop, controls }: HTMLVideoElement): boolean {
  return loop && !controls;
}
