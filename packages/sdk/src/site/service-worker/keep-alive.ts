import { minute, second } from "../../base/time.ts";
import type { Pages } from "./leaders.ts";

/** Firefox ends a worker that has received nothing for 30 s, and its answers break off without an error. */
const WAKE_EVERY_MS = 10 * second;
/** The slowest line on which an answer still arrives as a whole. */
const SLOWEST_BYTES_PER_SECOND = 5_000;
/** A network's answer may have ended long ago, so it keeps the worker alive no longer than this. */
const MAX_AWAKE_MS = 30 * minute;

/** Keeps the worker alive while it has answers under way: it asks pages to send it messages. */
export class KeepAlive {
  readonly #pages: Pick<Pages, "matchAll">;
  #openBodies = 0;
  #untilMs = 0;
  #timer: ReturnType<typeof setInterval> | undefined;

  constructor(pages: Pick<Pages, "matchAll">) {
    this.#pages = pages;
  }

  /** The worker starts to send a body of its own. Returns what to call when that has ended. */
  begin(): () => void {
    this.#openBodies++;
    this.#start();
    return () => {
      this.#openBodies--;
    };
  }

  /** A network's answer with about this many bytes was passed on. Browsers do not say when it has ended. */
  passedOn(bytes: number): void {
    const ms = Math.min(MAX_AWAKE_MS, (bytes / SLOWEST_BYTES_PER_SECOND) * second);
    this.#untilMs = Math.max(this.#untilMs, Date.now() + ms);
    this.#start();
  }

  #start(): void {
    this.#timer ??= setInterval(async () => {
      if (this.#openBodies > 0 || Date.now() < this.#untilMs) {
        for (const page of await this.#pages.matchAll({ type: "window", includeUncontrolled: false }))
          page.postMessage({ rivulet: "wake" });
        return;
      }
      clearInterval(this.#timer);
      this.#timer = undefined;
    }, WAKE_EVERY_MS);
  }
}
