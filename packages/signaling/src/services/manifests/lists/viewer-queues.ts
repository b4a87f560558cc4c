/** Video and audio. */
const MAX_RUNNING = 2;

interface Queue {
  running: number;
  /** Starts the waiting lookup, or with false drops it. */
  next?: ((mayRun: boolean) => void) | undefined;
}

/**
 * A player that waits for hashes in vain loads from the origin, and names its next segment. While the origin is slow, each of those
 * would start a download that comes too late. So a viewer's further lookups wait for its earlier ones, and only the latest remains.
 */
export class ViewerQueues {
  readonly #queues = new Map<string, Queue>();

  /** Undefined if a later lookup has replaced this one. */
  async run<Result>(viewer: string, work: () => Promise<Result>): Promise<Result | undefined> {
    const queue = this.#queues.getOrInsertComputed(viewer, () => ({ running: 0 }));
    if (queue.running < MAX_RUNNING) queue.running++;
    else {
      queue.next?.(false);
      const mayRun = await new Promise<boolean>((resolve) => {
        queue.next = resolve;
      });
      if (!mayRun) return undefined;
    }
    try {
      return await work();
    } finally {
      const { next } = queue;
      queue.next = undefined;
      if (next) next(true);
      else if (--queue.running === 0) this.#queues.delete(viewer);
    }
  }
}
