/** More would not get a queued fetch its slot any sooner. */
const MAX_ADDRESSES = 4;
/** How often a lookup waits for another's work. It then does its own, which takes its turn among its address's fetches. */
export const MAX_JOINS = 3;

/** The addresses that wait for one lookup. Its fetches run on the share of the least busy one; see `FetchSlots`. */
export class Waiters {
  readonly addresses = new Set<string>();
  /** The lookup whose work this one waits for. */
  #awaited: Waiters | undefined;

  constructor(address: string) {
    this.addresses.add(address);
  }

  /** True if the other lookup has gained an address. */
  waitFor(other: Waiters | undefined): boolean {
    this.#awaited = other;
    if (!other) return false;
    return [...this.addresses].filter((address) => other.#add(address)).length > 0;
  }

  #add(address: string): boolean {
    if (this.addresses.has(address) || this.addresses.size >= MAX_ADDRESSES) return false;
    this.addresses.add(address);
    if (this.#awaited) this.#awaited.#add(address);
    return true;
  }
}

/** Work in progress by key, which other lookups wait for instead of repeating it. */
export class SharedWork<Result> {
  readonly #running = new Map<string, { readonly result: Promise<Result>; readonly waiters: Waiters }>();
  readonly #onJoined: () => void;

  constructor(onJoined: () => void) {
    this.#onJoined = onJoined;
  }

  has(key: string): boolean {
    return this.#running.has(key);
  }

  /** Undefined if nothing runs. */
  join(key: string, waiters: Waiters): Promise<Result> | undefined {
    const running = this.#running.get(key);
    if (waiters.waitFor(running?.waiters)) this.#onJoined();
    return running?.result;
  }

  run(key: string, waiters: Waiters, work: () => Promise<Result>): Promise<Result> {
    waiters.waitFor(undefined);
    if (this.#running.has(key)) return work();
    const result = work().finally(() => this.#running.delete(key));
    this.#running.set(key, { result, waiters });
    return result;
  }
}
