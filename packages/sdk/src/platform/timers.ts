import { abortReason } from "./abort.ts";

/** Settles as the promise, or rejects with the signal's reason as soon as it aborts. */
export function abortable<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (!signal) return promise;
  return new Promise((resolve, reject) => {
    const abort = () => reject(abortReason(signal));
    signal.addEventListener("abort", abort, { once: true });
    promise.then(resolve, reject).then(() => signal.removeEventListener("abort", abort));
  });
}

/** Settles after this time, ms; immediately when it is not positive. */
export function sleep(ms: number): Promise<void> {
  return ms > 0 ? new Promise((resolve) => setTimeout(resolve, ms)) : Promise.resolve();
}

/** Resolves after this time, ms, or as soon as the signal aborts. */
export async function sleepUnlessAborted(ms: number, signal: AbortSignal | undefined): Promise<void> {
  const end = deferred();
  if (!signal?.aborted)
    await within(
      ms,
      abortable(end.promise, signal).catch(() => undefined),
    );
  end.resolve();
}

/** Settles with the promise, or after this time, ms, whichever comes first. */
export async function within(ms: number, promise: Promise<unknown>): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<void>((resolve) => {
    timer = setTimeout(resolve, ms);
  });
  try {
    await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}

/** As `within`, with the promise's result; undefined if it is late. */
export function resultWithin<T>(ms: number, promise: Promise<T>): Promise<T | undefined> {
  return Promise.race([promise, within(ms, promise).then(() => undefined)]);
}

interface Deferred {
  readonly promise: Promise<void>;
  /** Settles the promise. */
  readonly resolve: () => void;
}

/** A promise that is settled from outside. */
export function deferred(): Deferred {
  let settle!: () => void;
  const promise = new Promise<void>((resolve) => {
    settle = resolve;
  });
  return { promise, resolve: settle };
}
