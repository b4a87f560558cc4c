import { MIB } from "../../base/bytes.ts";
import { minute, second } from "../../base/time.ts";
import { reportLargeLoad } from "../../page/large-loads.ts";
import type { Download } from "./download.ts";
import type { Leading } from "./link.ts";

/** A page without an engine keeps this much for a peer that may come. With more, it starts its engine, which has a store. */
const MAX_KEPT_BYTES = 24 * MIB;
/** So much of downloads that have ended may wait for the engine. */
const MAX_ENDED_BYTES = 48 * MIB;
const REVIEW_EVERY_MS = second / 4;
/** An engine that takes longer is taken not to come: the page does not seed, or has no `rivulet.js`. */
const ENGINE_TIMEOUT_MS = 15 * second;
/** A page need not read a response. */
const IDLE_TIMEOUT_MS = 2 * minute;

/**
 * Keeps the copies of a page's downloads for its engine, within limits. The HTTP cache keeps no very large file, and gives back
 * none of another origin.
 */
export class KeptDownloads {
  /** The latest first. */
  #downloads: Download[] = [];
  readonly #reported = new WeakSet<Download>();
  #leading: Leading | undefined;
  #fullSince: number | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  add(download: Download): void {
    this.#downloads.unshift(download);
    this.#transfer(download);
    this.#review();
  }

  /** The page runs an engine. Another one that follows it gets only later downloads. */
  lead(leading: Leading): void {
    const waiting = this.#leading ? [] : this.#downloads.filter(({ copy }) => copy);
    this.#leading = leading;
    for (const download of waiting.reverse()) this.#transfer(download);
  }

  #transfer(download: Download): void {
    if (!this.#leading) return;
    void this.#leading
      .transfer(download)
      .catch(() => undefined)
      .then(() => download.close());
  }

  #review(): void {
    clearTimeout(this.#timer);
    let endedBytes = 0;
    for (const download of this.#downloads) {
      const { hasEnded, copy, idleMs } = download;
      if (hasEnded) endedBytes += copy?.byteLength ?? 0;
      if (hasEnded ? endedBytes > MAX_ENDED_BYTES : idleMs > IDLE_TIMEOUT_MS) download.close();
    }
    const downloads = this.#downloads.filter(({ copy }) => copy);
    this.#downloads = downloads;
    const needsEngine =
      !this.#leading && downloads.reduce((sum, one) => sum + one.expectedBytes, 0) > MAX_KEPT_BYTES;
    if (needsEngine) this.#awaitEngine();
    if (needsEngine || downloads.some(({ hasEnded }) => !hasEnded))
      this.#timer = setTimeout(() => this.#review(), REVIEW_EVERY_MS);
  }

  #awaitEngine(): void {
    this.#fullSince ??= performance.now();
    const isTimedOut = performance.now() > this.#fullSince + ENGINE_TIMEOUT_MS;
    for (const download of this.#downloads) {
      if (!this.#reported.has(download))
        reportLargeLoad(download.request.url, (bytes) => download.isSlow(bytes), true);
      this.#reported.add(download);
      // One that is open may still be continued by peers.
      if (isTimedOut && !download.isOpen) download.close();
    }
  }
}
