import { Emitter } from "../base/emitter.ts";
import { RivuletError } from "../base/errors.ts";
import { second } from "../base/time.ts";
import { reportListenerError } from "../platform/console.ts";
import { checkNames, checkRules, type OptionRule } from "../platform/option-rules.ts";
import { utf8 } from "../platform/secure/keys.ts";
import { abortable } from "../platform/timers.ts";
import type { StartTimer } from "../platform/tracker/connection.ts";
import type { AskOptions, MemberId, MessageOptions, Topic } from "./api.ts";
import { type Frame, readJson } from "./mesh/frames.ts";
import { memberLeft } from "./mesh/unicast.ts";
import { Inbox, MAX_MESSAGE_BYTES, type Message, Outbox, type PartSink } from "./parts.ts";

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
  /** By event and topic. */
  readonly #listeners = new Emitter<Record<string, readonly [value: unknown, about: object]>>(
    reportListenerError,
  );
  readonly #handlers = new Map<string, Handler>();
  readonly #tasks = new Map<number, Task>();
  readonly #sending = new Set<Promise<void>>();
  /** Until `release`: by name, what has come before its listener or handler. */
  #held: Map<string, (() => void)[]> | undefined = new Map();
  #lastTask = 0;
  #isClosed = false;

  constructor(sink: PartSink, startTimer: StartTimer) {
    this.#outbox = new Outbox(sink);
    this.#startTimer = startTimer;
  }

  topic<Value>(name: string): Topic<Value> {
    checkRules({ name }, [NAME]);
    return {
      send: async (value, options = {}) => {
        checkNames(options, ["to", "onProgress", "signal"]);
        if (options.to !== undefined) checkRules(options, [TO]);
        return this.#send({ kind: TOPIC, request: 0, name, ...encode(value) }, options);
      },
      on: (event: string, listener: (value: never, about: never) => void) => {
        checkListener(event, listener, ["message", "progress"]);
        return this.#listeners.on(`${event} ${name}`, ([value, about]) =>
          listener(value as never, about as never),
        );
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
    const encoded = encode(value);
    return this.#run({ ...options, to }, (task, request) => {
      const { controller } = task;
      const { signal } = controller;
      const late = `"${name}" got no response within ${timeoutMs} ms. Retry, or raise \`timeoutMs\`.`;
      const stopTimer = this.#startTimer(
        () => controller.abort(new RivuletError("request-timeout", late)),
        timeoutMs,
      );
      const response = new Promise((resolve, reject) => {
        task.onResponse = resolve;
        this.#outbox.send({ kind: REQUEST, request, name, ...encoded }, { to, signal }).catch(reject);
      });
      return abortable(response, signal).finally(stopTimer);
    });
  }

  receive(
    part: Frame<"part">,
    about: { readonly from: MemberId; readonly private: boolean },
    now: number,
  ): void {
    const { kind, name, request, offset, total } = part;
    const { from } = about;
    const isAwaited =
      kind === TOPIC ? this.#listeners.has(`message ${name}`) : kind !== REQUEST || this.#handlers.has(name);
    if (!isAwaited && !this.#held?.has(name)) this.#held?.set(name, []);
    if (this.#held?.get(name)?.push(() => this.receive(part, about, now))) return;
    const body = this.inbox.add(`${from} ${about.private}`, part, now);
    if (body === "ignored") return;
    if (kind === TOPIC)
      this.#listeners.emit(`progress ${name}`, [
        { doneBytes: offset + part.body.length, totalBytes: total },
        about,
      ]);
    if (body === "more") return;
    const value = part.isJson ? readJson(body) : body;
    if (value === undefined && total > 0) return;
    if (kind === TOPIC) return this.#listeners.emit(`message ${name}`, [value, about]);
    if (kind === REQUEST) return void this.#track(this.#respond(part, from, value));
    const task = this.#tasks.get(request);
    if (task?.to !== from || !task.onResponse) return;
    if (kind === RESPONSE) task.onResponse(value);
    else
      task.controller.abort(
        new RivuletError(
          "request-failed",
          `"${name}" failed at the other member: ${typeof value === "string" ? value : ""}`,
        ),
      );
  }

  /** Members send to a newcomer immediately, while its page adds listeners only after `await room.ready`. */
  release(): void {
    const held = [...(this.#held?.values() ?? [])].flat();
    this.#held = undefined;
    for (const receive of held) receive();
  }

  left(id: MemberId): void {
    // Other tasks learn it from their parts, which may all have arrived.
    for (const { to, onResponse, controller } of this.#tasks.values())
      if (to === id && onResponse) controller.abort(memberLeft());
  }

  /** Settles with the messages and responses that are being sent now. */
  async sent(): Promise<void> {
    await Promise.allSettled(this.#sending);
  }

  close(): void {
    this.#isClosed = true;
    for (const { controller } of this.#tasks.values()) controller.abort(roomLeft());
    this.#listeners.clear();
    this.inbox.expire(Number.POSITIVE_INFINITY);
  }

  async #respond({ name, request }: Frame<"part">, from: MemberId, value: unknown): Promise<void> {
    const reply = (kind: number, result: unknown) =>
      this.#send({ kind, request, name, ...encode(result) }, { to: from });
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

  #send(message: Message, options: MessageOptions): Promise<void> {
    return this.#track(
      this.#run(options, ({ controller: { signal } }) => this.#outbox.send(message, { ...options, signal })),
    );
  }

  #track(sending: Promise<void>): Promise<void> {
    this.#sending.add(sending);
    return sending.finally(() => this.#sending.delete(sending));
  }

  async #run<Result>(
    { to, signal }: MessageOptions,
    work: (task: Task, id: number) => Promise<Result>,
  ): Promise<Result> {
    const aborted = () => new RivuletError("aborted", "The message was aborted.", { cause: signal?.reason });
    if (this.#isClosed) throw roomLeft();
    if (signal?.aborted) throw aborted();
    const id = ++this.#lastTask;
    const task: Task = { to, controller: new AbortController() };
    const abort = () => task.controller.abort(aborted());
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

/** Bytes are copied, so that the caller may keep using them. */
function encode(value: unknown): Pick<Message, "isJson" | "body"> {
  const view = value instanceof ArrayBuffer ? new Uint8Array(value) : value;
  const isBytes = ArrayBuffer.isView(view);
  const body = isBytes ? new Uint8Array(view.buffer, view.byteOffset, view.byteLength) : writeJson(value);
  if (body.length > MAX_MESSAGE_BYTES)
    throw new RivuletError(
      "message-too-large",
      `A message has at most 16 MiB, not ${body.length} bytes. Send files with \`share()\` and \`room.library\`.`,
    );
  return isBytes ? { isJson: 0, body: body.slice() } : { isJson: 1, body };
}

/**
 * No bytes for `undefined`.
 * @throws RivuletError `bad-option`, also for what JSON would silently spoil.
 */
export function writeJson(value: unknown): Uint8Array {
  try {
    const text = JSON.stringify(value, (_, inner: unknown) => {
      if (ArrayBuffer.isView(inner) || [ArrayBuffer, Blob, Map, Set].some((type) => inner instanceof type))
        throw new Error(`it contains a ${(inner as object).constructor.name}`);
      return inner;
    });
    return utf8(text ?? "");
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : cause;
    throw new RivuletError(
      "bad-option",
      `The value cannot be serialized as JSON: ${why}. Send bytes as a Uint8Array in a separate message.`,
      { cause },
    );
  }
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
