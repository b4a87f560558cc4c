import { CountMap } from "../../../maps.ts";
import { type Failure, QUEUE_FULL } from "../common/failure.ts";

/** Whose work it is. */
export interface Claim {
  /** The addresses that wait for it, the one that caused it first. Others may join while it is queued. */
  readonly addresses: ReadonlySet<string>;
  /** Such as a title. */
  readonly lane: string;
  readonly isUrgent?: boolean | undefined;
  /** The origin has served other files of its folder. In a full queue it displaces work for which that is not so. */
  readonly isKnown?: boolean | undefined;
}

interface Waiting extends Claim {
  readonly owner: string;
  /** With the address on whose share it runs; undefined drops it. */
  readonly start: (address: string | undefined) => void;
}

/**
 * Limits how many fetches run and wait at a time. One address leaves half of the slots to the others, and one lane a quarter.
 * The address with the least work goes first, and the one with the most loses its place in a full queue.
 */
export class FetchSlots {
  readonly #concurrent: number;
  readonly #queued: number;
  /** In the order of arrival. */
  readonly #queue: Waiting[] = [];
  readonly #byLane = new CountMap();
  readonly #byAddress = new CountMap();
  readonly #waitingByAddress = new CountMap();
  #running = 0;

  constructor(limits: { readonly concurrent: number; readonly queued: number }) {
    this.#concurrent = limits.concurrent;
    this.#queued = limits.queued;
  }

  get running(): number {
    return this.#running;
  }

  get waiting(): number {
    return this.#queue.length;
  }

  /** Runs the work when there is a free slot. `QUEUE_FULL` if the queue has no room for it. */
  async run<T>(work: () => Promise<T>, claim: Claim): Promise<T | Failure> {
    const address = this.#addressFor(claim);
    if (address !== undefined) return this.#start(work, claim.lane, address);
    const [owner = ""] = claim.addresses;
    if (this.waiting >= this.#queued && !this.#dropFor(owner) && !(claim.isKnown && this.#dropUnknown()))
      return QUEUE_FULL;
    return new Promise((resolve) => {
      const start: Waiting["start"] = (as) =>
        resolve(as === undefined ? QUEUE_FULL : this.#start(work, claim.lane, as));
      this.#queue.push({ ...claim, owner, start });
      this.#waitingByAddress.add(owner);
    });
  }

  /** Starts the next work that may run. To be called when an address has joined a claim. */
  advance(): void {
    if (this.#running >= this.#concurrent) return;
    let next: { readonly at: number; readonly address: string; readonly rank: number } | undefined;
    for (const [at, waiting] of this.#queue.entries()) {
      const address = this.#addressFor(waiting);
      if (address === undefined) continue;
      const rank = 2 * this.#loadOf(address) + Number(!waiting.isUrgent);
      if (!next || rank < next.rank) next = { at, address, rank };
    }
    if (next) this.#remove(next.at)?.start(next.address);
  }

  /** The least busy of its addresses that may have a slot now. */
  #addressFor({ addresses, lane }: Claim): string | undefined {
    const slots = this.#concurrent;
    if (this.#running >= slots || this.#byLane.of(lane) >= Math.ceil((3 * slots) / 4)) return undefined;
    let best: string | undefined;
    for (const address of addresses) {
      const isBetter = best === undefined || this.#loadOf(address) < this.#loadOf(best);
      if (isBetter && this.#byAddress.of(address) < slots / 2) best = address;
    }
    return best;
  }

  #loadOf(address: string): number {
    return this.#byAddress.of(address) + this.#waitingByAddress.of(address);
  }

  /** Drops the newest work of the address that has most, if that is more than this one would have. */
  #dropFor(address: string): boolean {
    let [greediest, most] = ["", this.#waitingByAddress.of(address) + 1];
    for (const [other, count] of this.#waitingByAddress) if (count > most) [greediest, most] = [other, count];
    return this.#dropNewest(({ owner }) => owner === greediest);
  }

  #dropUnknown(): boolean {
    return this.#dropNewest(({ isKnown }) => !isKnown);
  }

  /** Work that several addresses wait for stays. */
  #dropNewest(mayDrop: (waiting: Waiting) => boolean): boolean {
    const at = this.#queue
      .map((waiting) => waiting.addresses.size === 1 && mayDrop(waiting))
      .lastIndexOf(true);
    if (at >= 0) this.#remove(at)?.start(undefined);
    return at >= 0;
  }

  #remove(at: number): Waiting | undefined {
    const [waiting] = this.#queue.splice(at, 1);
    if (waiting) this.#waitingByAddress.add(waiting.owner, -1);
    return waiting;
  }

  async #start<T>(work: () => Promise<T>, lane: string, address: string): Promise<T> {
    this.#running++;
    this.#byLane.add(lane);
    this.#byAddress.add(address);
    try {
      return await work();
    } finally {
      this.#running--;
      this.#byLane.add(lane, -1);
      this.#byAddress.add(address, -1);
      this.advance();
    }
  }
}

/** Slots for each source, so that a slow host or folder holds up no other. The allowlist bounds their number. */
export class OriginSlots {
  readonly #limits: ConstructorParameters<typeof FetchSlots>[0];
  readonly #bySource = new Map<string, FetchSlots>();

  constructor(limits: ConstructorParameters<typeof FetchSlots>[0]) {
    this.#limits = limits;
  }

  get all(): FetchSlots[] {
    return [...this.#bySource.values()];
  }

  get running(): number {
    return this.all.reduce((sum, { running }) => sum + running, 0);
  }

  get waiting(): number {
    return this.all.reduce((sum, { waiting }) => sum + waiting, 0);
  }

  /** `source`: see `AllowedOrigins.sourceOf`. `isReserved`: see `Turn`. */
  of(source: string, isReserved = false): FetchSlots {
    return this.#bySource.getOrInsertComputed(`${isReserved} ${source}`, () => new FetchSlots(this.#limits));
  }
}
