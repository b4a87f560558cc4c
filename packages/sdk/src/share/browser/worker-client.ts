import { RivuletError } from "../../base/errors.ts";
import { warnOfOtherVersion } from "../../platform/console.ts";
import { trustedUrl } from "../../platform/trusted-url.ts";
import {
  type Answers,
  buffersOf,
  type FromShareWorker,
  type HashedBlock,
  type QuestionName,
  type Questions,
  type ToShareWorker,
  workerError,
} from "./worker-messages.ts";

/** The handlers of a question that the worker has not answered yet. */
interface PendingQuestion {
  readonly onPart: (part: unknown) => void;
  readonly resolve: (answer: unknown) => void;
  readonly reject: (error: RivuletError) => void;
}

/** The page's side of `rivulet-share-worker.js`, which hashes and writes files. The worker starts with the first question. */
export class ShareWorker {
  readonly #url: string | URL;
  readonly #pending = new Map<number, PendingQuestion>();
  #lastId = 0;
  #worker: Worker | undefined;
  #isReady = false;
  #failure: RivuletError | undefined;
  #blobUrl: string | undefined;
  /** The worker's code, and what it is to be sent, as long as the script at the URL may still turn out to be missing. */
  #fallback: { readonly code: string; readonly messages: ToShareWorker[] } | undefined;

  /** `code` runs if there is no worker at `url`. */
  constructor(url: string | URL, code?: string) {
    this.#url = url;
    this.#fallback = code === undefined ? undefined : { code, messages: [] };
  }

  /**
   * Bytes in the question are transferred, with their whole buffer.
   * @throws RivuletError the worker's own error; `worker-unavailable` when it does not run.
   */
  ask<Name extends QuestionName>(name: Name, question: Questions[Name]): Promise<Answers[Name]> {
    return this.#ask(name, question, () => undefined).answer;
  }

  /** Returns the hashes of the pieces in batches. The worker stops when the caller stops iterating. */
  async *hash(
    question: Questions["hash"],
    { signal, onBlock }: { readonly signal: AbortSignal; readonly onBlock: (block: HashedBlock) => void },
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const batches: Uint8Array[] = [];
    let wake: () => void = () => undefined;
    let isOver = false;
    const { id, answer } = this.#ask("hash", question, (part) => {
      if (part instanceof Uint8Array) batches.push(part);
      else onBlock(part as HashedBlock);
      wake();
    });
    const ended = answer.finally(() => {
      isOver = true;
      wake();
    });
    // An error is thrown below, after the batches before it; until then it must not count as unhandled.
    ended.catch(() => undefined);
    const cancel = () => this.#cancel(id);
    signal.addEventListener("abort", cancel, { once: true });
    try {
      if (signal.aborted) cancel();
      while (!isOver || batches.length > 0) {
        const batch = batches.shift();
        if (batch) yield batch;
        else
          await new Promise<void>((resolve) => {
            wake = resolve;
          });
      }
      await ended;
    } finally {
      signal.removeEventListener("abort", cancel);
      if (!isOver) cancel();
    }
  }

  /** Ends the worker. Pending questions fail with `aborted`; what is on disk stays, and other tabs can open it. */
  close(): void {
    this.#fail(new RivuletError("aborted", "The share's worker was closed."));
  }

  #ask<Name extends QuestionName>(
    name: Name,
    question: Questions[Name],
    onPart: PendingQuestion["onPart"],
  ): { readonly id: number; readonly answer: Promise<Answers[Name]> } {
    const id = ++this.#lastId;
    const answer = new Promise<unknown>((resolve, reject) => {
      if (!this.#worker && !this.#failure) this.#start(this.#url);
      if (this.#failure) throw this.#failure;
      const bytes = "bytes" in question ? question.bytes : "parts" in question ? question.parts : undefined;
      this.#post({ id, ask: name, question } as ToShareWorker, buffersOf(bytes));
      this.#pending.set(id, { onPart, resolve, reject });
    });
    return { id, answer: answer as Promise<Answers[Name]> };
  }

  #cancel(id: number): void {
    const pending = this.#pending.get(id);
    this.#pending.delete(id);
    this.#post({ id, ask: "cancel" });
    pending?.reject(new RivuletError("aborted", "It was stopped."));
  }

  #post(message: ToShareWorker, transfer: Transferable[] = []): void {
    this.#worker?.postMessage(message, this.#fallback ? [] : transfer);
    this.#fallback?.messages.push(message);
  }

  #start(url: string | URL): void {
    try {
      this.#worker = new Worker(trustedUrl(url), { type: "module", name: "rivulet-share" });
    } catch (cause) {
      return this.#fallBack("the browser refuses it", cause);
    }
    this.#worker.addEventListener("message", ({ data }) => this.#receive(data as FromShareWorker));
    this.#worker.addEventListener("error", (event) => {
      event.preventDefault();
      this.#fallBack(this.#isReady ? `it failed: ${event.message}` : "it could not be loaded", event.error);
    });
  }

  #fallBack(why: string, cause: unknown): void {
    if (!this.#fallback || this.#failure) return this.#fail(this.#unavailable(why, cause));
    const { code, messages } = this.#fallback;
    this.#fallback = undefined;
    this.#worker?.terminate();
    this.#blobUrl = URL.createObjectURL(new Blob([code], { type: "text/javascript" }));
    this.#start(this.#blobUrl);
    for (const message of messages) this.#post(message);
  }

  #receive(message: FromShareWorker): void {
    if ("ready" in message) {
      this.#isReady = true;
      this.#fallback = undefined;
      return warnOfOtherVersion("rivulet-share-worker.js", message.version);
    }
    const pending = this.#pending.get(message.id);
    if ("part" in message) return pending?.onPart(message.part);
    this.#pending.delete(message.id);
    if ("answer" in message) pending?.resolve(message.answer);
    else pending?.reject(workerError(message.code, message.message));
  }

  #fail(error: RivuletError): void {
    this.#failure ??= error;
    this.#worker?.terminate();
    this.#worker = undefined;
    if (this.#blobUrl) URL.revokeObjectURL(this.#blobUrl);
    for (const { reject } of this.#pending.values()) reject(this.#failure);
    this.#pending.clear();
  }

  #unavailable(why: string, cause?: unknown): RivuletError {
    return new RivuletError(
      "worker-unavailable",
      `The worker script ${this.#url} does not run: ${why}. Serve @rivulet/sdk/dist/rivulet-share-worker.js from the page's own origin as text/javascript, write \`workerUrl: "/rivulet-share-worker.js"\`, and let a Content-Security-Policy allow it in worker-src, and \`rivulet\` in trusted-types.`,
      { cause },
    );
  }
}
