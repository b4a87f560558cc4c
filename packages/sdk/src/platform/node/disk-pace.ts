import { attempt } from "../../base/attempt.ts";

/** A call that takes longer has waited for a disk or a network, ms. */
const SLOW_CALL_MS = 0.1;
/** One slow call may only mean that another process had the CPU. */
const SLOW_CALLS_IN_A_ROW = 3;
/** After slow calls, this many are made asynchronously before the next trial. */
const ASYNC_CALLS = 256;

/**
 * Chooses between the two ways to call the file system. From the kernel's cache a synchronous `stat` is ten times as fast
 * as an asynchronous one. From a cold or remote disk it is the other way round, because asynchronous calls overlap.
 */
export class DiskPace {
  #slowCalls = 0;
  #asyncCalls = 0;

  get isFast(): boolean {
    return this.#asyncCalls === 0;
  }

  /** Undefined if the caller is to make the call asynchronously, which also reports its errors. */
  trySync<T>(call: () => T): T | undefined {
    if (this.#asyncCalls > 0) {
      this.#asyncCalls--;
      return undefined;
    }
    const startMs = performance.now();
    const result = attempt(call);
    this.#slowCalls = performance.now() - startMs > SLOW_CALL_MS ? this.#slowCalls + 1 : 0;
    if (this.#slowCalls >= SLOW_CALLS_IN_A_ROW) this.#asyncCalls = ASYNC_CALLS;
    return result;
  }
}
