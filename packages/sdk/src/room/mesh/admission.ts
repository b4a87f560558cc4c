import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import type { Network } from "./dialler.ts";
import type { Roster, Visitor } from "./roster.ts";

export interface AdmissionOptions {
  readonly joinedAt: number;
  readonly maxMembers: number;
  /** The page's hook, if it has one. Never rejects. */
  readonly admit: ((visitor: Visitor, state: Uint8Array) => Promise<boolean>) | undefined;
}

interface AdmissionParts extends AdmissionOptions, Pick<Network, "keys" | "now" | "startTimer"> {
  readonly roster: Roster;
  onDecided(visitor: Visitor): void;
  /** A later visit with the same key has taken its place. */
  onReplaced(visitor: Visitor): void;
}

/** `unasked`: the hook has not been called, for want of the visitor's state. */
export type Verdict = "unasked" | "pending" | "admitted" | "refused";

/** Members send a ping every two seconds. */
const PROBE_MS = 3 * second;

/** Who may be in the room: its capacity, the place of a member that returns with its key, and the page's `admit` hook. */
export class Admission {
  readonly #parts: AdmissionParts;
  readonly #verdicts = new WeakMap<Visitor, Verdict>();
  readonly #seated = new WeakSet<Visitor>();

  constructor(parts: AdmissionParts) {
    this.#parts = parts;
  }

  /** Calls the hook once for each visitor. It is no less needed for one that claims to have joined earlier. */
  verdict(visitor: Visitor, state?: Uint8Array): Verdict {
    const { admit, roster, now, onDecided } = this.#parts;
    const known = admit ? this.#verdicts.get(visitor) : "admitted";
    if (known || !admit || !state?.length) return known ?? "unasked";
    this.#verdicts.set(visitor, "pending");
    void admit(visitor, state).then((isAdmitted) => {
      this.#verdicts.set(visitor, isAdmitted ? "admitted" : "refused");
      if (isAdmitted) visitor.admittedAt = now();
      else roster.ban(visitor);
      onDecided(visitor);
    });
    return "pending";
  }

  /** Who was here before may come back, in the same visit or with the same key. */
  hasRoomFor(visitor: Visitor): boolean {
    const { maxMembers, joinedAt, keys } = this.#parts;
    if (visitor.record || visitor.joinedAt < joinedAt) return true;
    const prints = [keys.self, ...this.#occupants().map((one) => one.keys)].map(({ print }) => print);
    return prints.length < maxMembers || prints.includes(visitor.keys.print);
  }

  /**
   * For a new neighbour, which has proved on this connection that it has its key: a record could be a replay. An earlier
   * visit with that key gives way in a full room, and otherwise unless it shows that it is alive, as a second tab is.
   */
  seat(visitor: Visitor): void {
    const { roster, maxMembers, startTimer, onReplaced } = this.#parts;
    if (this.#seated.has(visitor)) return;
    this.#seated.add(visitor);
    const others = this.#occupants().filter((one) => one !== visitor);
    const heardAt = (one: Visitor) => roster.neighbours.get(one)?.heardAt ?? Number.NEGATIVE_INFINITY;
    const [earlier] = others
      .filter(({ keys, joinedAt }) => keys.print === visitor.keys.print && joinedAt < visitor.joinedAt)
      .sort((one, other) => heardAt(one) - heardAt(other));
    if (!earlier) return;
    if (others.length + 2 > maxMembers) return onReplaced(earlier);
    const before = roster.neighbours.get(earlier)?.heardAt;
    startTimer(() => heardAt(earlier) === before && onReplaced(earlier), PROBE_MS);
  }

  /** Whether a later visit with this member's key needs its place. */
  get isReplaced(): boolean {
    const { roster, keys, joinedAt, maxMembers } = this.#parts;
    const isOwn = (one: Visitor) => one.keys.print === keys.self.print;
    if (![...roster.neighbours.keys()].some((one) => isOwn(one) && one.joinedAt > joinedAt)) return false;
    // Another member's two visits may be about to become one.
    const places = new Set(this.#occupants().map((one) => (isOwn(one) ? one.id : one.keys.print)));
    return places.size + 1 > maxMembers;
  }

  /** Whether the earlier members fill the room. The one that let this member in may have a higher limit. */
  get isSurplus(): boolean {
    const { roster, keys, joinedAt, maxMembers } = this.#parts;
    const earlier = [...roster.routes.keys()].filter((one) => one.joinedAt < joinedAt);
    return earlier.length >= maxMembers && !earlier.some((one) => one.keys.print === keys.self.print);
  }

  #occupants(): Visitor[] {
    const { routes, present } = this.#parts.roster;
    return [...routes.keys(), ...[...present].filter((one) => !routes.has(one) && !one.bye)];
  }
}

export function roomFull(): RivuletError {
  return new RivuletError("room-full", "The room is full. Try again when somebody has left.");
}

export function replaced(): RivuletError {
  return new RivuletError(
    "room-full",
    "This member's key has joined again, in another tab or program, and has taken its place in the full room.",
  );
}

export function notAdmitted(): RivuletError {
  return new RivuletError(
    "not-admitted",
    "A member of the room did not admit this one. Ask to be let in, then join again.",
  );
}
