import { Emitter } from "../base/emitter.ts";
import type { RivuletError } from "../base/errors.ts";
import { reportListenerError } from "../platform/console.ts";
import type { MessageInfo, MessageProgress } from "./api.ts";
import { Backlog } from "./backlog.ts";

/** Hands a topic's messages to its listeners, and keeps them while it has none. */
export class Topics {
  /** By event and topic. */
  readonly #listeners = new Emitter<Record<string, readonly [value: unknown, about: MessageInfo]>>(
    reportListenerError,
  );
  readonly #backlog: Backlog;
  /** Topics whose first listener has come. A page that has unsubscribed since does not want their broadcasts. */
  readonly #subscribed = new Set<string>();

  constructor(onLoss: (error: RivuletError) => void) {
    this.#backlog = new Backlog(onLoss);
  }

  on(event: string, topic: string, listener: (value: never, about: never) => void): () => void {
    if (event === "message") {
      this.#subscribed.add(topic);
      // The page may add further listeners now, and those of `join` are called in the next microtask.
      queueMicrotask(() => queueMicrotask(() => this.#backlog.drain(topic, () => this.#hasListener(topic))));
    }
    return this.#listeners.on(`${event} ${topic}`, ([value, about]) =>
      listener(value as never, about as never),
    );
  }

  progress(topic: string, progress: MessageProgress, about: MessageInfo): void {
    this.#listeners.emit(`progress ${topic}`, [progress, about]);
  }

  message(
    topic: string,
    { value, sizeBytes }: { value: unknown; sizeBytes: number },
    about: MessageInfo,
  ): void {
    const deliver = () => this.#listeners.emit(`message ${topic}`, [value, about]);
    // A call's signaling is outdated by the time that this member joins the call.
    const isWanted = !topic.startsWith("rivulet:") && (about.private || !this.#subscribed.has(topic));
    if (this.#hasListener(topic) ? this.#backlog.has(topic) : isWanted)
      this.#backlog.add({ topic, sizeBytes, isPrivate: about.private, deliver });
    else deliver();
  }

  close(): void {
    this.#listeners.clear();
    this.#backlog.clear();
  }

  #hasListener(topic: string): boolean {
    return this.#listeners.has(`message ${topic}`);
  }
}
