import { minute, second } from "@rivulet/sdk/protocol";
import type { Caller } from "../common/caller.ts";
import type { Wanted } from "../digests/digest-source.ts";
import { type Digested, memoryOf } from "../digests/piece-digest.ts";
import { ENTRY_BYTES, type Entry } from "./live-edge.ts";

const MAX_RESULTS = 32;
/** An older segment may have left the origin. */
const REFERENCE_MS = 20 * second;
const VARIES_MS = 10 * minute;

/** What the origin has given one viewer for an entry. Its request stands for all of the audience. */
export interface Result {
  readonly entry: Entry;
  readonly outcome: Digested;
  readonly request: Pick<Wanted, "url"> & Pick<Caller, "site" | "session">;
  readonly atMs: number;
  /** See `PushedSegment.track`. */
  readonly pushed: Set<string>;
}

/** The viewers of one track whom the origin gives the same bytes. */
export class Audience {
  /** The oldest first. */
  readonly #results = new Map<string, Result>();
  #variedAtMs = Number.NEGATIVE_INFINITY;

  /** Its memory, about. */
  get sizeBytes(): number {
    return [...this.#results.values()].reduce((sum, { outcome }) => sum + ENTRY_BYTES + memoryOf(outcome), 0);
  }

  resultOf({ key, position }: Entry): Result | undefined {
    const result = this.#results.get(key);
    return result?.entry.position === position ? result : undefined;
  }

  /** The newest recent result of another entry. */
  referenceFor({ key }: Entry, nowMs: number): Result | undefined {
    return [...this.#results.values()]
      .filter(({ entry, atMs }) => entry.key !== key && nowMs - atMs < REFERENCE_MS)
      .sort((a, b) => a.entry.position - b.entry.position)
      .at(-1);
  }

  add(result: Result): void {
    this.#results.delete(result.entry.key);
    this.#results.set(result.entry.key, result);
    if (this.#results.size > MAX_RESULTS) this.#results.delete([...this.#results.keys()][0] ?? "");
  }

  drop(result: Result): void {
    if (this.#results.get(result.entry.key) === result) this.#results.delete(result.entry.key);
  }

  /** Two of its viewers have got different bytes for one entry, and the same for an earlier one. */
  varied(nowMs: number): void {
    this.#variedAtMs = nowMs;
  }

  varies(nowMs: number): boolean {
    return nowMs - this.#variedAtMs < VARIES_MS;
  }
}
