import { MIB } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { elementTimeoutMs } from "../../client/deadlines.ts";
import { lengthOf } from "../../client/http.ts";
import { warnInConsole } from "../../platform/console.ts";
import { preflightsRanges } from "../../platform/origin/range-preflight.ts";
import { within } from "../../platform/timers.ts";
import { isIpfs } from "../../platform/urls.ts";
import { isPlaylist, isWholeMedia } from "../media-urls.ts";

/** What elements with `data-rivulet` need of Rivulet. */
export interface AssetSource {
  /** Since when elements wait, by `performance.now()`. Default: now. */
  readonly startedAt?: number;
  readonly ready: Promise<void>;
  /** True once a Service Worker handles the requests of this page's elements; false when none will. */
  readonly controlled: Promise<boolean>;
  /** How long a file may wait for peers, ms, if the site's owner sets it. */
  readonly patienceMs?: number | undefined;
  /** The engine has to be downloaded first, and nothing is stored. */
  readonly isFirstVisit?: boolean;
  fetch(url: string): Promise<Response>;
  sizeOf(url: string): number | undefined;
  /** Loads the part of a split manifest that can list the URL. */
  lookUp?(url: string): Promise<unknown>;
  /** The Service Worker serves the page's own host without the engine. */
  servesAtOnce?(): boolean;
  /** Tells the Service Worker that these URLs have `data-rivulet`. Settles when it has confirmed. */
  mark?(urls: readonly string[]): Promise<void>;
  /** As `mark`, for a `<video>` or `<audio>`. */
  markPlayer?(player: HTMLMediaElement, url: string): Promise<void>;
  /** Rivulet's Service Worker, while it controls this page. */
  serviceWorker?(): ServiceWorker | null | undefined;
  /** The size limit of the store. */
  readonly storeBytes?: number;
}

const EARLY_IMAGES = 2;

/** Larger media is left to the origin: a Blob can only be played once it is complete. */
const MAX_BLOB_BYTES = 64 * MIB;

/** The parameter tells these URLs from the page's own. */
export const SVG_DATA = "data:image/svg+xml;rivulet,";

/** The files of a page's elements with `data-rivulet`, and who loads each. All URLs are absolute. */
export class Files {
  readonly #source: AssetSource;
  /** Settles when the Service Worker or the engine is ready, or on timeout. A late engine serves later elements. */
  readonly ready: Promise<void>;
  #isControlled = false;
  #isEngineReady = false;
  /** Each settles when an image that was left to the browser during the start has loaded. */
  readonly #earlyImages: Promise<unknown>[] = [];
  readonly #marks: string[] = [];
  #marking: Promise<void> | undefined;
  /** Whether CORS allows reading another origin's files. */
  readonly #readable = new Map<string, Promise<boolean>>();

  constructor(source: AssetSource) {
    this.#source = source;
    const waitedMs = source.startedAt ? performance.now() - source.startedAt : 0;
    this.ready = within(elementTimeoutMs(source) - waitedMs, this.#start());
  }

  async #start(): Promise<void> {
    // After a failure nothing is listed, unless the manifest comes late.
    const ready = this.#source.ready
      .catch(() => undefined)
      .then(() => {
        this.#isEngineReady = true;
      });
    this.#isControlled = await this.#source.controlled.catch(() => false);
    if (!this.#isControlled) await ready;
  }

  /**
   * As `ready`, but true when the browser is to load this image before that. So the origin does not idle during a slow
   * start. It gets `EARLY_IMAGES` at a time, and the others are left for peers.
   */
  isEarly(image: HTMLImageElement): Promise<boolean> {
    const ready = this.ready.then(() => false);
    if (!this.#source.isFirstVisit || this.#source.patienceMs !== undefined) return ready;
    const turn = Promise.resolve(this.#earlyImages.length >= EARLY_IMAGES && this.#earlyImages.shift());
    const loaded = () =>
      new Promise((resolve) => {
        for (const name of ["load", "error"]) image.addEventListener(name, resolve, { once: true });
      });
    this.#earlyImages.push(Promise.race([ready, turn.then(loaded)]));
    return Promise.race([ready, turn.then(() => true)]);
  }

  /** True when these files need not wait for an engine that is still starting. */
  areServedAtOnce(urls: readonly string[]): boolean {
    const isOwn = (url: string) => url.startsWith(`${location.origin}/`);
    return !this.#isEngineReady && urls.every(isOwn) && (this.#source.servesAtOnce?.() ?? false);
  }

  /** Settles when it is known whether the manifest lists these URLs; undefined when there is nothing to wait for. */
  lookUp(urls: readonly string[]): Promise<unknown> | undefined {
    const unknown = urls.filter((url) => !isIpfs(url) && this.#source.sizeOf(url) === undefined);
    if (!this.#isEngineReady || unknown.length === 0) return undefined;
    return Promise.all(unknown.map((url) => this.#source.lookUp?.(url)));
  }

  /**
   * Who loads a file. `service-worker`: the browser requests it, and the Service Worker responds. `engine`: `fetch` loads
   * it. `origin`: the browser loads it without Rivulet.
   */
  loaderOf(url: string): "service-worker" | "engine" | "origin" {
    if (isIpfs(url)) return "engine";
    const sizeBytes = this.#source.sizeOf(url);
    // The relative URLs of a playlist mean nothing in a Blob.
    if (sizeBytes === undefined || isPlaylist(url)) return "origin";
    const isReached = otherOrigin(url) === "" || isWholeMedia(url, undefined);
    if (this.#isControlled && isReached) return "service-worker";
    return this.#isEngineReady && sizeBytes <= MAX_BLOB_BYTES ? "engine" : "origin";
  }

  /** Elements that are found together are reported in one message. */
  async mark(urls: readonly string[], element?: Element): Promise<void> {
    const player = element?.closest<HTMLMediaElement>("video, audio");
    if (player && urls[0]) await this.#source.markPlayer?.(player, urls[0]);
    const marks = this.#marks;
    marks.push(...urls);
    this.#marking ??= Promise.resolve().then(() => {
      this.#marking = undefined;
      return this.#source.mark?.(marks.splice(0));
    });
    await this.#marking;
  }

  /** The file, or a `data:` URL of it; undefined for what only the browser can load. */
  async fetch(url: string): Promise<Blob | string | undefined> {
    const origin = otherOrigin(url);
    const readable = this.#readable.get(origin) ?? this.#checkReadable(origin, url);
    this.#readable.set(origin, readable);
    try {
      if (!(await readable)) return undefined;
      const response = await this.#source.fetch(url);
      if (!response.ok) return undefined;
      if (!isIpfs(url)) return await response.blob();
      // Anybody can make a CID, and a Blob that is opened in a tab runs its scripts as this site.
      if (!this.#source.sizeOf(url) && lengthOf(response) > MAX_BLOB_BYTES) return undefined;
      const blob = await response.blob();
      if (blob.type.startsWith("image/svg")) return SVG_DATA + encodeURIComponent(await blob.text());
      const type = /^(video|audio)/.test(blob.type) ? blob.type : "application/octet-stream";
      return new Blob([blob], { type });
    } catch {
      // A host may let scripts read some of its files only.
      if (origin !== "") this.#readable.set(origin, Promise.resolve(false));
      return undefined;
    }
  }

  /** Requests one byte, or none. To the engine a CORS failure looks like a network error, which it would retry. */
  async #checkReadable(origin: string, url: string): Promise<boolean> {
    const abort = new AbortController();
    try {
      const probe = preflightsRanges() ? { method: "HEAD" } : { headers: { range: "bytes=0-0" } };
      if (origin !== "") await fetch(url, { ...probe, cache: "no-store", signal: abort.signal });
      abort.abort();
      return true;
    } catch (cause) {
      const message = `CORS blocks the files of ${origin}, so they load without peers: serve them with Access-Control-Allow-Origin.`;
      warnInConsole(new RivuletError("origin-failed", message, { cause }));
      return false;
    }
  }
}

export function urlOf(file: Blob | string): string {
  return typeof file === "string" ? file : URL.createObjectURL(file);
}

/** The origin of a URL if it is not the page's own; empty for the page's own, and for URLs such as `data:`. */
function otherOrigin(url: string): string {
  const { origin, protocol } = new URL(url);
  return protocol.startsWith("http") && origin !== location.origin ? origin : "";
}
