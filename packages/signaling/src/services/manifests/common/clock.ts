/** The manifest service's clock, which tests replace. */
export interface Clock {
  /** Milliseconds on a clock that never goes back. */
  now(): number;
  /** Returns a function that cancels the call. The timer does not keep the process alive. */
  after(delayMs: number, callback: () => void): () => void;
}

export const nodeClock: Clock = {
  now: () => performance.now(),
  after(delayMs, callback) {
    const timer = setTimeout(callback, delayMs);
    timer.unref();
    return () => clearTimeout(timer);
  },
};

/** Undefined if the work takes longer. It then continues, and later requests get its result from a cache. */
export function within<Result>(clock: Clock, ms: number, work: Promise<Result>): Promise<Result | undefined> {
  return new Promise((resolve, reject) => {
    const cancel = clock.after(ms, () => resolve(undefined));
    work.then(resolve, reject).finally(cancel);
  });
}
