import { CountMap, ensure } from "../../maps.ts";

interface Waiting {
  readonly lane: string;
  readonly start: () => void;
}

/**
 * Limits how many fetches run and wait at a time. Urgent ones go first, otherwise they run in order. One lane, such as a
 * title, leaves a quarter of the slots to the others.
 */
export class FetchSlots {
  readonly #concurrent: number;
  readonly #queued: number;
  readonly #urgent: Waiting[] = [];
  readonly #others: Waiting[] = [];
  readonly #byLane = new CountMap();
  #running = 0;

  constructor(limits: { readonly concurrent: number; readonly queued: number }) {
    this.#concurrent = limits.concurrent;
    this.#queued = limits.queued;
  }

  get running(): number {
    return this.#running;
  }

  get waiting(): number {
    return this.#urgent.length + this.#others.length;
  }

  /** Runs the work when there is a free slot; undefined when too much work is waiting. */
  run<T>(work: () => Promise<T>, isUrgent = false, lane = ""): Promise<T> | undefined {
    if (this.#hasRoom(lane)) return this.#start(work, lane);
    if (this.waiting >= this.#queued) return undefined;
    return new Promise((resolve, reject) => {
      const queue = isUrgent ? this.#urgent : this.#others;
      queue.push({ lane, start: () => this.#start(work, lane).then(resolve, reject) });
    });
  }

  #hasRoom(lane: string): boolean {
    const perLane = Math.ceil((this.#concurrent * 3) / 4);
    return this.#running < this.#concurrent && this.#byLane.of(lane) < perLane;
  }

  async #start<T>(work: () => Promise<T>, lane: string): Promise<T> {
    this.#running++;
    this.#byLane.add(lane);
    try {
      return await work();
    } finally {
      this.#running--;
      this.#byLane.add(lane, -1);
      (this.#take(this.#urgent) ?? this.#take(this.#others))?.start();
    }
  }

  #take(queue: Waiting[]): Waiting | undefined {
    const at = queue.findIndex(({ lane }) => this.#hasRoom(lane));
    return at < 0 ? undefined : queue.splice(at, 1)[0];
  }
}

/** Slots for each origin, so that a slow host holds up no other. The allowlist bounds their number. */
export class OriginSlots {
  readonly #limits: ConstructorParameters<typeof FetchSlots>[0];
  readonly #byOrigin = new Map<string, FetchSlots>();

  constructor(limits: ConstructorParameters<typeof FetchSlots>[0]) {
    this.#limits = limits;
  }

  get all(): FetchSlots[] {
    return [...this.#byOrigin.values()];
  }

  of({ origin }: URL): FetchSlots {
    return ensure(this.#byOrigin, origin, () => new FetchSlots(this.#limits));
  }
}
