/**
 * Runs `work` for each item, at most `limit` concurrently. After a failure it starts no more, and rejects once all
 * running work has ended.
 */
export async function forEachConcurrently<T>(
  items: readonly T[],
  limit: number,
  work: (item: T, index: number) => Promise<void>,
): Promise<void> {
  let next = 0;
  let failure: { readonly error: unknown } | undefined;
  const worker = async (): Promise<void> => {
    while (next < items.length && !failure) {
      const index = next++;
      await work(items[index] as T, index).catch((error: unknown) => {
        failure ??= { error };
      });
    }
  };
  await Promise.all(Array.from({ length: Math.min(limit, items.length) }, worker));
  if (failure) throw failure.error;
}

/** Returns a function that runs tasks one after another. One that fails holds nothing up. */
export function sequence(): (task: () => Promise<void>) => Promise<void> {
  let last = Promise.resolve();
  return (task) => {
    const result = last.then(task);
    last = result.catch(() => undefined);
    // A promise of its own, so that a failure that the caller ignores is reported as unhandled.
    return result.then();
  };
}
