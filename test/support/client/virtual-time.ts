import { createHash } from "node:crypto";
import type { TestContext } from "node:test";
import { setTimeout as setRealTimeout } from "node:timers";
import { gunzipSync, gzipSync } from "node:zlib";
import { second } from "#sdk/base/time.ts";
import { replaceFor } from "./replace-for.ts";

/** Below the `patienceMs` of a patient visitor, so that a test fails if a request has sat that out. */
const LIMIT_MS = 50 * second;
/** A posted message is no active resource, and arrives within so many turns of the event loop. */
const IDLE_TURNS = 3;
/** Bytes in a socket are invisible too. Beside sockets, an idle real millisecond counts as at most this many. */
const SOCKET_STEP_MS = 4;
/** Scheduled work, and requests to the file system or the network stack. */
const BUSY_RESOURCE = /^(Immediate|FSReq|CloseReq|ConnectWrap|GetAddrInfo)/;

export interface VirtualTimeOptions {
  /** The test has real sockets, both of whose ends are in this process. */
  readonly hasSockets?: boolean;
}

/** The part of Node's `Timeout` that the sources use. */
class VirtualTimer {
  dueAt = 0;

  readonly run: () => void;
  readonly delayMs: number;
  readonly repeats: boolean;

  constructor(run: () => void, delayMs: number, repeats: boolean) {
    this.run = run;
    this.delayMs = delayMs;
    this.repeats = repeats;
  }

  unref(): this {
    return this;
  }
}

/** Stands still while the process has work, and then skips to the next timer. */
class VirtualClock {
  elapsedMs = 0;
  readonly #timers = new Set<VirtualTimer>();
  readonly #hasSockets: boolean;
  #threadPoolJobs = 0;
  #hasPosted = false;
  #isTicking = false;
  #isStopped = false;

  constructor({ hasSockets = false }: VirtualTimeOptions) {
    this.#hasSockets = hasSockets;
  }

  add(run: () => void, delayMs: number, repeats: boolean): VirtualTimer {
    // As in Node, a timer takes at least a millisecond.
    const timer = new VirtualTimer(run, Math.max(1, delayMs || 0), repeats);
    timer.dueAt = this.elapsedMs + timer.delayMs;
    this.#timers.add(timer);
    if (!this.#isTicking) this.#tickWhenIdle();
    return timer;
  }

  remove(timer: VirtualTimer): void {
    this.#timers.delete(timer);
  }

  holdFor<Result>(job: Promise<Result>): Promise<Result> {
    this.#threadPoolJobs++;
    return job.finally(() => this.#threadPoolJobs--);
  }

  posted(): void {
    this.#hasPosted = true;
  }

  stop(): void {
    this.#isStopped = true;
  }

  #tickWhenIdle(idleTurns = 0): void {
    this.#isTicking = !this.#isStopped && this.#timers.size > 0;
    if (!this.#isTicking) return;
    const check = () => {
      const hasPosted = this.#hasPosted;
      this.#hasPosted = false;
      if (hasPosted || this.#isBusy()) this.#tickWhenIdle();
      else if (idleTurns + 1 < IDLE_TURNS) this.#tickWhenIdle(idleTurns + 1);
      else this.#tick();
    };
    if (this.#hasSockets && idleTurns === 1) setRealTimeout(check, 1);
    else setImmediate(check);
  }

  #isBusy(): boolean {
    return (
      this.#threadPoolJobs > 0 || process.getActiveResourcesInfo().some((one) => BUSY_RESOURCE.test(one))
    );
  }

  #tick(): void {
    let next: VirtualTimer | undefined;
    for (const timer of this.#timers) if (!next || timer.dueAt < next.dueAt) next = timer;
    this.#tickWhenIdle();
    if (!next || this.#isStopped) return;
    this.elapsedMs = this.#hasSockets ? Math.min(next.dueAt, this.elapsedMs + SOCKET_STEP_MS) : next.dueAt;
    if (this.elapsedMs > LIMIT_MS) {
      this.stop();
      throw new Error(`The test is still waiting after ${LIMIT_MS / second} s of virtual time.`);
    }
    if (this.elapsedMs < next.dueAt) return;
    if (next.repeats) next.dueAt += next.delayMs;
    else this.#timers.delete(next);
    next.run();
  }
}

const running = new WeakSet<TestContext>();

/**
 * Runs the rest of a test in virtual time: timers, `performance.now` and `Date.now` advance only while the process has
 * nothing else to do. Work takes no time, so a busy machine changes no race, and `sleep` and `waitFor` cost none.
 */
export function useVirtualTime(t: TestContext, options: VirtualTimeOptions = {}): void {
  if (running.has(t)) return;
  running.add(t);
  const clock = new VirtualClock(options);
  t.signal.addEventListener("abort", () => clock.stop());
  replaceTimers(t, clock);
  replaceThreadPool(t, clock);
  watchMessages(t, clock);
}

function replaceTimers(t: TestContext, clock: VirtualClock): void {
  const start =
    (repeats: boolean) =>
    (run: (...given: unknown[]) => void, delayMs = 0, ...given: unknown[]) =>
      clock.add(() => run(...given), delayMs, repeats);
  const clearReal = clearTimeout;
  const clear = (timer?: VirtualTimer | NodeJS.Timeout) =>
    timer instanceof VirtualTimer ? clock.remove(timer) : clearReal(timer);
  replaceFor(t, globalThis, {
    setTimeout: start(false),
    setInterval: start(true),
    clearTimeout: clear,
    clearInterval: clear,
  });
  const startedAt = Date.now();
  replaceFor(t, Date, { now: () => startedAt + Math.floor(clock.elapsedMs) });
  replaceFor(t, performance, { now: () => clock.elapsedMs });
}

function watchMessages(t: TestContext, clock: VirtualClock): void {
  for (const { prototype } of [MessagePort, BroadcastChannel]) {
    const post = prototype.postMessage;
    replaceFor(t, prototype, {
      postMessage(...given: unknown[]) {
        clock.posted();
        return Reflect.apply(post, this, given);
      },
    });
  }
}

/** Jobs of the thread pool end in any order. Hashing and gzip run on this thread instead, and the clock waits for others. */
function replaceThreadPool(t: TestContext, clock: VirtualClock): void {
  const { subtle } = crypto;
  const keyJobs = ["importKey", "exportKey", "generateKey", "deriveBits"] as const;
  for (const name of [...keyJobs, "sign", "verify", "encrypt", "decrypt"] as const) {
    const real = subtle[name].bind(subtle) as (...given: unknown[]) => Promise<unknown>;
    replaceFor(t, subtle, { [name]: (...given: unknown[]) => clock.holdFor(real(...given)) });
  }
  const digest = async (algorithm: string, bytes: Uint8Array | ArrayBuffer) => {
    const hash = createHash(algorithm).update(bytes instanceof ArrayBuffer ? new Uint8Array(bytes) : bytes);
    return new Uint8Array(hash.digest()).buffer;
  };
  replaceFor(t, subtle, { digest });
  replaceFor(t, globalThis, {
    CompressionStream: transformingAtEnd(gzipSync),
    DecompressionStream: transformingAtEnd(gunzipSync),
  });
}

function transformingAtEnd(transform: (bytes: Uint8Array) => Uint8Array) {
  return class extends TransformStream<Uint8Array, Uint8Array> {
    constructor() {
      const parts: Uint8Array[] = [];
      super({
        transform: (part) => void parts.push(part),
        flush: (output) => output.enqueue(new Uint8Array(transform(Buffer.concat(parts)))),
      });
    }
  };
}
