import { type PeerId, second } from "@rivulet/sdk/protocol";
import type { ConnectionId, Outgoing } from "../../outgoing.ts";
import type { ClusterPort, Entry, ProcessId } from "../../ports.ts";
import type { CodeNumbers } from "./code-numbers.ts";

/** The process that has reserved a number. */
export interface Holder {
  readonly home: ProcessId;
  /** Its connection that waits for a guess, if one does. */
  readonly sender: ConnectionId | undefined;
}

interface Lookup {
  readonly deadline: number;
  readonly finish: (holder: Holder | undefined, now: number) => Outgoing[];
  /** Processes that have not responded. */
  awaited: number;
}

/** A process that has just died never responds. */
const RESPONSE_MS = 1 * second;

/**
 * Asks all other processes which of them has a code's number, and responds to their requests. A process reserves a number
 * before it asks, so two that pick the same one concurrently both find it taken.
 */
export class CodeLookups {
  readonly #numbers: CodeNumbers;
  readonly #cluster: ClusterPort;
  /** The oldest first. */
  readonly #pending = new Map<number, Lookup>();
  #lastId = 0;

  constructor(numbers: CodeNumbers, cluster: ClusterPort) {
    this.#numbers = numbers;
    this.#cluster = cluster;
  }

  /** `claimant`: a peer that wants the number. A process that has reserved it for that peer gives it up. */
  find(
    request: { readonly number: number; readonly claimant?: PeerId },
    now: number,
    finish: Lookup["finish"],
  ): Outgoing[] {
    const awaited = this.#cluster.others();
    if (awaited === 0) return finish(undefined, now);
    const id = ++this.#lastId;
    this.#pending.set(id, { deadline: now + RESPONSE_MS, finish, awaited });
    this.#cluster.broadcast({ kind: "code-lookup", id, ...request });
    return [];
  }

  /** A request or a response from another process. */
  carried(home: ProcessId, payload: Entry, now: number): Outgoing[] {
    const { kind, id, number, claimant, isReserved, sender } = payload;
    if (typeof id !== "number") return [];
    if (kind === "code-lookup" && typeof number === "number") {
      if (this.#numbers.holderOf(number) === claimant) this.#numbers.release(number);
      this.#cluster.carry(home, {
        kind: "code-holder",
        id,
        isReserved: this.#numbers.holderOf(number) !== undefined,
        sender: this.#numbers.senderOf(number, now),
      });
    }
    const lookup = kind === "code-holder" ? this.#pending.get(id) : undefined;
    if (!lookup || (isReserved !== true && --lookup.awaited > 0)) return [];
    this.#pending.delete(id);
    const connection = typeof sender === "number" ? (sender as ConnectionId) : undefined;
    return lookup.finish(isReserved === true ? { home, sender: connection } : undefined, now);
  }

  sweep(now: number): Outgoing[] {
    const late = [...this.#pending].filter(([, { deadline }]) => deadline <= now);
    for (const [id] of late) this.#pending.delete(id);
    return late.flatMap(([, { finish }]) => finish(undefined, now));
  }
}
