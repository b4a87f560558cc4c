import { MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import { reportLargeLoad } from "../../page/large-loads.ts";
import type { Download } from "./download.ts";

/** A page without an engine keeps this much for a peer that may come. With more, it starts its engine, which has a store. */
const MAX_KEPT_BYTES = 24 * MIB;
const REVIEW_EVERY_MS = second / 4;
/** An engine that takes longer is taken not to come: the page does not seed, or has no `rivulet.js`. */
const ENGINE_TIMEOUT_MS = 15 * second;

/** The downloads of a page that runs no engine. The HTTP cache keeps no very large file, and gives back none of another origin. */
export class WaitingDownloads {
  #downloads: Download[] = [];
  readonly #reported = new WeakSet<Download>();
  #fullSince: number | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  add(download: Download): void {
    this.#downloads.push(download);
    this.#review();
  }

  /** For the engine. */
  take(): Download[] {
    clearTimeout(this.#timer);
    return this.#downloads.splice(0).filter(({ copy }) => copy);
  }

  #review(): void {
    clearTimeout(this.#timer);
    this.#downloads = this.#downloads.filter(({ copy }) => copy);
    const downloads = this.#downloads;
    const isFull = downloads.reduce((sum, one) => sum + one.expectedBytes, 0) > MAX_KEPT_BYTES;
    if (isFull) this.#fullSince ??= performance.now();
    for (const download of isFull ? downloads : []) {
      if (!this.#reported.has(download)) reportLargeLoad(download.request.url, true);
      this.#reported.add(download);
      // One that is open may still be continued by peers.
      const isTimedOut = performance.now() > (this.#fullSince ?? 0) + ENGINE_TIMEOUT_MS;
      if (isTimedOut && !download.isOpen) download.close();
    }
    if (isFull || downloads.some(({ isOpen }) => isOpen))
      this.#timer = setTimeout(() => this.#review(), REVIEW_EVERY_MS);
  }
}
