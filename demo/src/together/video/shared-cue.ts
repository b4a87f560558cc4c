import { ClockOffset } from "./clock-offset.ts";
import { type Cue, isTime, nextTurn, readCue, replaces } from "./cue.ts";

/** Playback starts this long after a command, so that all members have received it and finished seeking. */
export const START_DELAY_MS = 300;
/** A smaller correction is not worth a new state. */
const NEGLIGIBLE_MS = 4;
const FIRST_ROUND_TRIPS = 5;
const CLOCK_TIMEOUT_MS = 5000;

interface Watcher {
  readonly id: string;
  /** `film` is null before the first cue, and missing where there is no player, as in a terminal. */
  readonly state: { readonly film?: unknown };
}

/** What is needed of a room. */
export interface CueRoom {
  readonly self: { readonly id: string };
  readonly members: ReadonlyMap<string, Watcher>;
  on(name: "join" | "state" | "leave", listener: (member: Watcher) => void): unknown;
  setState(fields: { film: Cue | null }): void;
  answer(name: string, handler: () => number): unknown;
  ask(to: string, name: string, value: null, options: { timeoutMs: number }): Promise<unknown>;
}

/**
 * The cue that a room agrees on. Each member repeats it in its state, by its own clock, so a latecomer learns it from
 * anybody. Clocks drift, so all keep time with one member: the author or, once that has left, the lowest id.
 */
export class SharedCue {
  readonly #room: CueRoom;
  readonly #now: () => number;
  readonly #onCommand: (cue: Cue, before: Cue | undefined) => void;
  readonly #offsets = new Map<string, ClockOffset>();
  #cue: Cue | undefined;

  constructor(room: CueRoom, now: () => number, onCommand: (cue: Cue, before: Cue | undefined) => void) {
    this.#room = room;
    this.#now = now;
    this.#onCommand = onCommand;
    room.setState({ film: null });
    room.answer("clock", now);
    room.on("join", (member) => this.#hear(member));
    room.on("state", (member) => this.#hear(member));
    room.on("leave", ({ id }) => this.#offsets.delete(id));
  }

  get cue(): Cue | undefined {
    return this.#cue;
  }

  command(playing: boolean, seconds: number): void {
    const atMs = this.#now() + START_DELAY_MS;
    this.#hold({ turn: nextTurn(this.#cue), by: this.#room.self.id, playing, seconds, atMs });
  }

  /** To be called every few seconds. */
  compareClocks(): void {
    for (const id of this.#offsets.keys()) void this.#compareClock(id, 1);
  }

  #hear({ id, state }: Watcher): void {
    if (state.film !== undefined && !this.#offsets.has(id)) {
      this.#offsets.set(id, new ClockOffset());
      void this.#compareClock(id, FIRST_ROUND_TRIPS);
    }
    this.#follow();
  }

  async #compareClock(id: string, roundTrips: number): Promise<void> {
    for (let trip = 0; trip < roundTrips; trip++) {
      const askedMs = this.#now();
      // A member that does not respond is retried in the next round.
      const theirMs = await this.#room
        .ask(id, "clock", null, { timeoutMs: CLOCK_TIMEOUT_MS })
        .catch(() => undefined);
      if (!isTime(theirMs)) return;
      this.#offsets.get(id)?.add(askedMs, theirMs, this.#now());
      this.#follow();
    }
  }

  #follow(): void {
    const own = this.#cue;
    let best = own;
    let keeper = this.#room.self.id;
    for (const [id, { aheadMs }] of this.#offsets) {
      const cue = readCue(this.#room.members.get(id)?.state.film);
      if (!cue || aheadMs === undefined) continue;
      const isSame = cue.turn === best?.turn && cue.by === best.by;
      const isBetter = isSame ? keeper !== cue.by && (id === cue.by || id < keeper) : replaces(cue, best);
      if (!isBetter) continue;
      best = { ...cue, atMs: cue.atMs - aheadMs };
      keeper = id;
    }
    if (!best) return;
    if (!own || replaces(best, own) || Math.abs(best.atMs - own.atMs) > NEGLIGIBLE_MS) this.#hold(best);
  }

  #hold(cue: Cue): void {
    const before = this.#cue;
    this.#cue = cue;
    this.#room.setState({ film: cue });
    if (replaces(cue, before)) this.#onCommand(cue, before);
  }
}
