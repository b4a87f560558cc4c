import { setImmediate } from "node:timers/promises";
import { second } from "#sdk/base/time.ts";
import type { MemberId, Room, RoomOptions } from "#sdk/room/api.ts";
import type { RoomKeys } from "#sdk/room/keys.ts";
import { openRoom } from "#sdk/room/room.ts";
import { digest, realKeys, stubKeys } from "./keys.ts";
import { Device, RoomNetwork } from "./network.ts";

/** The SDK's room on a simulated device, and what it has reported. */
export class SimMember extends Device {
  readonly room: Room;
  keys!: RoomKeys;
  /** Of the topic `chat`. */
  readonly heard: { value: unknown; from: MemberId; at: number }[] = [];
  readonly joins: MemberId[] = [];
  readonly leaves: { id: MemberId; at: number }[] = [];
  readonly problems: string[] = [];
  /** While it sleeps: the timers that have become due. */
  #overdue: (() => void)[] | undefined;

  constructor(world: SimRoom, options: Partial<RoomOptions>) {
    const { queue, random, randomBytes } = world;
    super(10 + random.below(91));
    this.room = openRoom({ name: "simulated" }, { signal: "ws://signal.example", ...options }, () => ({
      now: () => queue.now,
      random,
      randomBytes,
      hasher: async (bytes) => digest(bytes),
      transport: () => world.transport(this),
      tracker: ({ peer, events }) => world.tracker(this, peer, events),
      createKeys: async (secret, key) => {
        this.keys = world.hasRealKeys
          ? await realKeys(world.pending, secret, key)
          : stubKeys(secret, randomBytes(130));
        return this.keys;
      },
      startTimer: (callback, delayMs) => {
        let isStopped = false;
        const fire = () => isStopped || callback();
        queue.after(delayMs, () => (this.#overdue ? this.#overdue.push(fire) : fire()));
        return () => {
          isStopped = true;
        };
      },
    }));
    this.room
      .topic("chat")
      .on("message", (value, { from }) => this.heard.push({ value, from, at: queue.now }));
    this.room.on("join", ({ id }) => this.joins.push(id));
    this.room.on("leave", ({ id }) => this.leaves.push({ id, at: queue.now }));
    this.room.on("problem", ({ error }) => this.problems.push(error.code));
  }

  get id(): MemberId {
    return this.room.self.id;
  }

  get values(): unknown[] {
    return this.heard.map(({ value }) => value);
  }

  say(value: unknown, to?: SimMember): Promise<void> {
    return this.room.topic("chat").send(value, { to: to?.id });
  }

  /** Suspends without `bye`. */
  sleep(): void {
    this.isOnline = false;
    this.#overdue = [];
  }

  wake(): void {
    const overdue = this.#overdue ?? [];
    this.isOnline = true;
    this.#overdue = undefined;
    for (const fire of overdue) fire();
  }
}

/** One room in virtual time. Members are 20 to 200 ms from each other, and send 10 Mbit/s. */
export class SimRoom extends RoomNetwork {
  readonly members: SimMember[] = [];
  readonly hasRealKeys: boolean;
  readonly pending = new Set<Promise<unknown>>();

  constructor({ seed = 1, hasRealKeys = false } = {}) {
    super(seed);
    this.hasRealKeys = hasRealKeys;
  }

  join(options: Partial<RoomOptions> = {}): SimMember {
    const member = new SimMember(this, options);
    this.members.push(member);
    return member;
  }

  /** Lets so many join, and waits until all have seen each other and their connections are made. */
  async gather(count: number, everyMs = 100) {
    for (let joined = 0; joined < count; joined++) {
      this.join();
      await this.run(everyMs);
    }
    await this.until(() => this.members.every(({ room }) => room.members.size === this.members.length - 1));
    await this.run(5 * second);
    return [...this.members] as [SimMember, SimMember, SimMember, SimMember, ...SimMember[]];
  }

  /** These pairs, given by their indices in `members`, cannot connect. */
  cut(pairs: readonly (readonly [number, number])[]): void {
    const names = new Set(pairs.flatMap(([one, other]) => [`${one},${other}`, `${other},${one}`]));
    this.canConnect = (...pair) =>
      !names.has(pair.map((one) => this.members.indexOf(one as SimMember)).join());
  }

  async run(ms: number): Promise<void> {
    const { queue, pending } = this;
    const end = queue.now + ms;
    for (let isOver = false; !isOver;) {
      // A room works with promises, which have to settle before time goes on.
      await setImmediate();
      while (pending.size > 0) await Promise.allSettled(pending).then(() => setImmediate());
      const before = queue.happened;
      queue.run(end, () => queue.happened > before);
      queue.run(queue.now);
      isOver = queue.happened === before;
    }
  }

  async until(holds: () => boolean, withinMs = 60 * second): Promise<void> {
    const end = this.queue.now + withinMs;
    while (!holds()) {
      if (this.queue.now >= end) throw new Error(`Not true after ${withinMs} ms of virtual time: ${holds}`);
      await this.run(50);
    }
  }

  /** Lets time pass until a promise has settled. */
  async settle<Result>(promise: Promise<Result>, withinMs?: number): Promise<Result> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => {
      isSettled = true;
    });
    await this.until(() => isSettled, withinMs);
    return promise;
  }
}
