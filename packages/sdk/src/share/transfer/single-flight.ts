/** Concurrent calls with the same key share one run of `load`. */
export function singleFlight<T>(load: (key: number) => Promise<T>): (key: number) => Promise<T> {
  const running = new Map<number, Promise<T>>();
  return (key) => {
    const result = running.get(key) ?? load(key).finally(() => running.delete(key));
    running.set(key, result);
    return result;
  };
}
