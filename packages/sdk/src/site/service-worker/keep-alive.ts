import { minute, second } from "../../base/time.ts";
import type { Pages } from "./leaders.ts";

/** Firefox terminates a Service Worker that has received nothing for 30 s, and silently truncates its responses. */
const WAKE_EVERY_MS = 10 * second;
/** The lowest bandwidth at which a response still completes. */
const SLOWEST_BYTES_PER_SECOND = 5_000;
/** A network response may have ended long ago, so it keeps the Service Worker alive no longer than this. */
const MAX_AWAKE_MS = 30 * minute;

/** Keeps the Service Worker alive while responses are in flight, by having pages send it messages. */
export class KeepAlive {
  readonly #pages: Pick<Pages, "matchAll">;
  #openBodies = 0;
  #untilMs = 0;
  #timer: ReturnType<typeof setInterval> | undefined;

  constructor(pages: Pick<Pages, "matchAll">) {
    this.#pages = pages;
  }

  /** A synthetic response's body starts. Returns what to call when that has ended. */
  begin(): () => void {
    this.#openBodies++;
    this.#start();
    return () => {
      this.#openBodies--;
    };
  }

  /** A network response of about this size was passed through. Browsers do not say when it has ended. */
  passedThrough(bytes: number): void {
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
