import { second } from "../../base/time.ts";
import { deferred, within } from "../../platform/timers.ts";
import type { KeepAlive } from "./keep-alive.ts";
import { type Leaders, MAX_QUEUED_BYTES } from "./leaders.ts";
import { wakePages } from "./wake.ts";

/** A page's first request may come before `rivulet.js` listens. */
const WAKE_ATTEMPTS = 10;
const WAKE_EVERY_MS = second / 2;

/** What the network has brought while no page runs an engine waits in memory (`Leaders`). This keeps it from being lost. */
export class QueuedCopies {
  readonly #leaders: Leaders;
  readonly #keepAlive: Pick<KeepAlive, "begin">;
  #isKeptAlive = false;
  /** Ms since 1970. */
  #lastDownloadAt = 0;
  #nextDownload = deferred();

  constructor(leaders: Leaders, keepAlive: Pick<KeepAlive, "begin">) {
    this.#leaders = leaders;
    this.#keepAlive = keepAlive;
  }

  /** Settles once a large download has begun after this time, in ms since 1970. */
  async downloadAfter(time: number): Promise<void> {
    if (this.#lastDownloadAt < time) await this.#nextDownload.promise;
  }

  /** A response of this size has begun to arrive, with a large file of this manifest. */
  async downloads(manifest: string, bytes: number): Promise<void> {
    const leaders = this.#leaders;
    this.#lastDownloadAt = Date.now();
    this.#nextDownload.resolve();
    this.#nextDownload = deferred();
    if (leaders.get(manifest)) return;
    this.#stayAlive();
    if (leaders.queuedBytes + bytes <= MAX_QUEUED_BYTES) return;
    for (let left = WAKE_ATTEMPTS; left > 0 && !leaders.get(manifest); left--) {
      wakePages(manifest);
      await within(WAKE_EVERY_MS, leaders.changed);
    }
  }

  /** An idle Service Worker is terminated, with what it has queued. */
  #stayAlive(): void {
    if (this.#isKeptAlive) return;
    const release = this.#keepAlive.begin();
    this.#isKeptAlive = true;
    void this.#leaders.changed.then(() => {
      this.#isKeptAlive = false;
      release();
    });
  }
}
