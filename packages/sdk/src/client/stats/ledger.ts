import { lastOf } from "../../base/compat.ts";
import { second } from "../../base/time.ts";
import { isPageEnding } from "../../platform/page-lifecycle.ts";
import { FALLBACK_REASONS, type FallbackReason } from "../../protocol/signaling/report.ts";
import type { Account, Counts } from "./account.ts";
import { type Cause, isUnshareable } from "./cause.ts";

export interface Verdict {
  readonly reason: FallbackReason;
  /** The signaling server's response or a dial's outcome may still change the reason, within a few seconds. */
  readonly isGuess?: boolean;
}

const POLL_MS = second / 20;

interface Undecided {
  bytes: number;
  readonly cause: Cause;
  /** Set for bytes that are in no count yet. */
  readonly onCounted?: () => void;
}

/**
 * Enters the origin's bytes into the account by reason. A count that was read never shrinks, so bytes whose reason is
 * a guess wait for a better one for as long as they can.
 */
export class OriginLedger {
  readonly account: Account;
  readonly #judge: (cause: Cause) => Verdict;
  #read: Counts;
  #undecided: Undecided[] = [];
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(account: Account, judge: (cause: Cause) => Verdict) {
    this.account = account;
    this.#read = { ...account.totals };
    this.#judge = judge;
  }

  /** True while `read` would have to guess. */
  get wouldGuess(): boolean {
    return this.#undecided.some(({ onCounted }) => !onCounted);
  }

  /** The likely reason of such bytes now. */
  reasonOf(cause: Cause): FallbackReason {
    return this.#judge(cause).reason;
  }

  /** Counts bytes that the page waits for. It may read the stats next, which must include them. */
  add(bytes: number, cause: Cause): void {
    this.#add({ bytes, cause });
  }

  /** Counts bytes that were loaded without the engine and are reported afterwards, once their reason is known. */
  addReported(bytes: number, cause: Cause, onCounted: () => void): void {
    this.#add({ bytes, cause, onCounted });
  }

  /** A player has loaded a segment without hashes from the origin. */
  addUnlisted(bytes: number, cause: Cause): void {
    this.addReported(bytes, cause, () => {
      this.account.add("unlistedBytes", bytes);
      this.account.add("originDecodedBytes", bytes);
    });
  }

  /** Resolves when all bytes so far are counted. */
  counted(): Promise<void> {
    const last = lastOf(this.#undecided);
    return new Promise((resolve) => (last ? this.addReported(0, last.cause, resolve) : resolve()));
  }

  /** Corrects an estimate, as far as it has not been read. Returns the bytes that it took back. */
  takeBack(bytes: number): number {
    let left = bytes;
    const take = (available: number) => {
      const taken = Math.min(left, available);
      left -= taken;
      return taken;
    };
    for (const one of this.#undecided) if (!one.onCounted) one.bytes -= take(one.bytes);
    for (const reason of FALLBACK_REASONS)
      this.account.add(reason, -take((this.account.totals[reason] ?? 0) - (this.#read[reason] ?? 0)));
    return bytes - left;
  }

  read(): Counts {
    // A page that ends sends its last beacon or report.
    this.#decide(({ onCounted }) => !onCounted || isPageEnding());
    this.#read = { ...this.account.totals };
    return this.#read;
  }

  /** Counts everything now, as the page may be about to close. */
  flush(): void {
    this.#decide(() => true);
  }

  #add(entry: Undecided): void {
    const { reason, isGuess } = this.#judge(entry.cause);
    if (!isGuess) return this.#count(entry, reason);
    // If peers turn up, these bytes came before them.
    this.#undecided.push(isUnshareable(entry.cause) ? entry : { ...entry, cause: "too-early" });
    this.#timer ??= setTimeout(() => this.#decide(() => false), POLL_MS);
  }

  #decide(mayGuess: (entry: Undecided) => boolean): void {
    this.#undecided = this.#undecided.filter((entry) => {
      const { reason, isGuess } = this.#judge(entry.cause);
      if (isGuess && !mayGuess(entry)) return true;
      this.#count(entry, reason);
      return false;
    });
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#undecided.length > 0) this.#timer = setTimeout(() => this.#decide(() => false), POLL_MS);
  }

  #count({ bytes, onCounted }: Undecided, reason: FallbackReason): void {
    this.account.add(reason, bytes);
    onCounted?.();
  }
}
