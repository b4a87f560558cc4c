import { RivuletError } from "../base/errors.ts";
import { second } from "../base/time.ts";
import { abortReason, abortWith } from "../platform/abort.ts";
import { checkNames, checkRules, type OptionRule } from "../platform/option-rules.ts";
import { utf8 } from "../platform/secure/keys.ts";
import { abortable } from "../platform/timers.ts";
import type { StartTimer } from "../platform/tracker/connection.ts";
import type { AskOptions, MemberId, MessageInfo, MessageOptions, Topic } from "./api.ts";
import type { Frame } from "./mesh/frames.ts";
import { memberLeft } from "./mesh/unicast.ts";
import { type Delivery, Inbox, type Message, Outbox, type PartSink } from "./parts.ts";
import { readMetadata, readValue, writePayload } from "./payload.ts";
import { Topics } from "./topics.ts";

/** The `kind` of a part. */
const TOPIC = 0;
const REQUEST = 1;
const RESPONSE = 2;
const FAILURE = 3;

const ASK_TIMEOUT_MS = 30 * second;

type Handler = (value: never, about: { readonly from: MemberId }) => unknown;

/** A `send` or an `ask` that has not settled. */
interface Task {
  readonly to: MemberId | undefined;
  readonly controller: AbortController;
  onResponse?: (value: unknown) => void;
}

const NAME: OptionRule<"name"> = [
  "name",
  (given) => typeof given === "string" && given !== "" && utf8(given).length <= 64,
  "a string of 1 to 64 bytes",
];
const TO: OptionRule<"to"> = ["to", (given) => typeof given === "string", "the `id` of a member"];
const TIMEOUT: OptionRule<"timeoutMs"> = [
  "timeoutMs",
  // Timers fire immediately beyond that.
  (given) => typeof given === "number" && given > 0 && given < 2 ** 31,
  "a number from 1 to 2147483647",
];

/** Topics and requests. */
export class Messages {
  readonly inbox = new Inbox();
  readonly #outbox: Outbox;
  readonly #startTimer: StartTimer;
  readonly #topics: Topics;
  readonly #handlers = new Map<string, Handler>();
  readonly #tasks = new Map<number, Task>();
  readonly #sending = new Set<Promise<void>>();
  /** Until `release`: by name, the parts of requests that have come before their handler. */
  #held: Map<string, (() => void)[]> | undefined = new Map();
  #lastTask = 0;
  #lastHeader = 0;
  #isClosed = false;

  constructor(sink: PartSink, startTimer: StartTimer, onProblem: (error: RivuletError) => void) {
    this.#topics = new Topics(onProblem);
    this.#outbox = new Outbox(sink);
    this.#startTimer = startTimer;
  }

  topic<Value>(name: string): Topic<Value> {
    checkRules({ name }, [NAME]);
    return {
      send: async (value, options = {}) => {
        checkNames(options, ["to", "metadata", "onProgress", "signal"]);
        const recipients = recipientsOf(options.to);
        const payload = writePayload(value, options.metadata);
        const request = payload.header ? ++this.#lastHeader : 0;
        return this.#sendToEach({ kind: TOPIC, request, name, ...payload }, recipients, options);
      },
      on: (event: string, listener: (value: never, about: never) => void) => {
        checkListener(event, listener, ["message", "progress"]);
        return this.#topics.on(event, name, listener);
      },
    };
  }

  answer(name: string, handler: Handler): () => void {
    checkRules({ name }, [NAME]);
    this.#handlers.set(name, handler);
    return () => void (this.#handlers.get(name) === handler && this.#handlers.delete(name));
  }

  async ask(
    { to, name, value }: { readonly to: MemberId; readonly name: string; readonly value: unknown },
    options: AskOptions = {},
  ): Promise<unknown> {
    const { timeoutMs = ASK_TIMEOUT_MS } = options;
    checkNames(options, ["timeoutMs", "signal"]);
    checkRules({ to, name, timeoutMs }, [TO, NAME, TIMEOUT]);
    const payload = writePayload(value);
    return this.#run({ ...options, to }, (task, request) => {
      const { controller } = task;
      const { signal } = controller;
      const late = `"${name}" got no response within ${timeoutMs} ms. Retry, or raise \`timeoutMs\`.`;
      const stopTimer = this.#startTimer(
        () => abortWith(controller, new RivuletError("request-timeout", late)),
        timeoutMs,
      );
      const response = new Promise((resolve, reject) => {
        task.onResponse = resolve;
        this.#outbox.send({ kind: REQUEST, request, name, ...payload }, { to, signal }).catch(reject);
      });
      return abortable(response, signal).finally(stopTimer);
    });
  }

  receive(part: Frame<"part">, sender: MessageInfo, now: number): void {
    const { kind, name, request, offset, total } = part;
    const { from } = sender;
    if (kind === REQUEST) {
      if (!this.#handlers.has(name) && !this.#held?.has(name)) this.#held?.set(name, []);
      if (this.#held?.get(name)?.push(() => this.receive(part, sender, now))) return;
    }
    const received = this.inbox.add(`${from} ${sender.private}`, part, now);
    // A topic's message has a number only with a header, which a newcomer may have missed.
    if (!received || (kind === TOPIC && request > 0 && !received.header)) return;
    const { header, body } = received;
    const about = { ...sender, ...readMetadata(header) };
    if (kind === TOPIC)
      this.#topics.progress(name, { doneBytes: offset + part.body.length, totalBytes: total }, about);
    if (!body) return;
    const value = readValue(part.isJson, body, header);
    if (value === undefined && total > 0) return;
    if (kind === TOPIC)
      return this.#topics.message(name, { value, sizeBytes: total + (header?.length ?? 0) }, about);
    if (kind === REQUEST) return void this.#track(this.#respond(part, from, value));
    const task = this.#tasks.get(request);
    if (task?.to !== from || !task.onResponse) return;
    if (kind === RESPONSE) task.onResponse(value);
    else
      abortWith(
        task.controller,
        new RivuletError(
          "request-failed",
          `"${name}" failed at the other member: ${typeof value === "string" ? value : ""}`,
        ),
      );
  }

  /** Members may call a newcomer immediately, while its page sets handlers only after `await room.ready`. */
  release(): void {
    const held = [...(this.#held?.values() ?? [])].flat();
    this.#held = undefined;
    for (const receive of held) receive();
  }

  left(id: MemberId): void {
    // Other tasks learn it from their parts, which may all have arrived.
    for (const { to, onResponse, controller } of this.#tasks.values())
      if (to === id && onResponse) abortWith(controller, memberLeft(id));
  }

  /** Settles with the messages and responses that are being sent now. */
  async sent(): Promise<void> {
    await Promise.allSettled(this.#sending);
  }

  close(): void {
    this.#isClosed = true;
    for (const { controller } of this.#tasks.values()) abortWith(controller, roomLeft());
    this.#topics.close();
    this.inbox.expire(Number.POSITIVE_INFINITY);
  }

  async #respond({ name, request }: Frame<"part">, from: MemberId, value: unknown): Promise<void> {
    const reply = (kind: number, result: unknown) =>
      this.#send({ kind, request, name, ...writePayload(result) }, { to: from });
    try {
      const handler = this.#handlers.get(name);
      if (!handler) throw new Error("It has no handler of that name; `room.answer` adds one.");
      await reply(RESPONSE, await handler(value as never, { from }));
    } catch (error) {
      // Fails in turn when the caller has left.
      await reply(FAILURE, String(error instanceof Error ? error.message : error).slice(0, 1000)).catch(
        () => undefined,
      );
    }
  }

  /** One recipient's failure costs the others nothing. Progress is the mean of all. */
  async #sendToEach(
    message: Message,
    recipients: readonly (MemberId | undefined)[],
    { signal, onProgress }: MessageOptions,
  ): Promise<void> {
    let sum = 0;
    // Node.js warns of more than ten listeners on one signal.
    const controllers = recipients.map(() => new AbortController());
    const abort = () => {
      for (const controller of controllers) abortWith(controller, abortReason(signal));
    };
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);
    const sending = recipients.map((to, at) => {
      let counted = 0;
      return this.#send(message, {
        to,
        signal: controllers[at]?.signal,
        onProgress: ({ doneBytes, totalBytes }) => {
          sum += doneBytes - counted;
          counted = doneBytes;
          onProgress?.({ doneBytes: Math.floor(sum / recipients.length), totalBytes });
        },
      });
    });
    const results = await Promise.allSettled(sending);
    signal?.removeEventListener("abort", abort);
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  #send(message: Message, options: Delivery): Promise<void> {
    return this.#track(
      this.#run(options, ({ controller: { signal } }) => this.#outbox.send(message, { ...options, signal })),
    );
  }

  #track(sending: Promise<void>): Promise<void> {
    this.#sending.add(sending);
    return sending.finally(() => this.#sending.delete(sending));
  }

  async #run<Result>(
    { to, signal }: Delivery,
    work: (task: Task, id: number) => Promise<Result>,
  ): Promise<Result> {
    const aborted = () =>
      new RivuletError("aborted", "The message was aborted.", { cause: abortReason(signal) });
    if (this.#isClosed) throw roomLeft();
    if (signal?.aborted) throw aborted();
    const id = ++this.#lastTask;
    const task: Task = { to, controller: new AbortController() };
    const abort = () => abortWith(task.controller, aborted());
    signal?.addEventListener("abort", abort);
    this.#tasks.set(id, task);
    try {
      return await work(task, id);
    } finally {
      this.#tasks.delete(id);
      signal?.removeEventListener("abort", abort);
    }
  }
}

/** `undefined` stands for all. An empty list is nobody: it must not become a broadcast. */
function recipientsOf(to: MessageOptions["to"]): (MemberId | undefined)[] {
  if (to === undefined) return [undefined];
  const ids = typeof to === "object" && to && Symbol.iterator in to ? [...new Set(to)] : [to];
  for (const id of ids) checkRules({ to: id }, [TO]);
  return ids;
}

export function roomLeft(): RivuletError {
  return new RivuletError("destroyed", "This member has left the room. `joinRoom` joins it again.");
}

/** @throws RivuletError `bad-option`: a mistyped event would just never come. */
export function checkListener(event: string, listener: unknown, events: readonly string[]): void {
  checkRules({ event, listener }, [
    ["event", () => events.includes(event), `one of ${events.join(", ")}`],
    ["listener", (given) => typeof given === "function", "a function"],
  ]);
}
