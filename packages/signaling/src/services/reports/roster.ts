import { second } from "@rivulet/sdk/protocol";
import { TokenBucket } from "../../admission/rate-limits.ts";
import { DAY_MS, HOUR_MS } from "./history.ts";

interface RosterLimits {
  readonly size: number;
  /** Slots that each election leaves free, so that a new name's first reports are not counted elsewhere. */
  readonly spare?: number;
  /** After twice `size` names, one more is admitted in this time. Prometheus stores every label that it has ever seen. */
  readonly admitEveryMs?: number;
}

interface Member {
  /** The moving average of its weight. */
  standing: number;
  seenAt: number;
}

/** The time constant of that average. */
const MEMORY_MS = 6 * HOUR_MS;

/**
 * A bounded set of names that prefers large audiences. The open pages of one address have a weight of 1 together, and a
 * name's score is its present weight plus its average one. So a client's names share a score of 2, however many it invents.
 */
export class Roster {
  readonly #size: number;
  readonly #spare: number;
  readonly #admissions: TokenBucket | undefined;
  readonly #members = new Map<string, Member>();
  /** While names wait, only elections admit: otherwise the fastest would win, not the largest. */
  #isContested = false;

  constructor({ size, spare = 0, admitEveryMs }: RosterLimits) {
    this.#size = size;
    this.#spare = spare;
    this.#admissions = admitEveryMs
      ? new TokenBucket({ perSecond: second / admitEveryMs, burst: 2 * size })
      : undefined;
  }

  has(name: string): boolean {
    return this.#members.has(name);
  }

  standingOf(name: string): number {
    return this.#members.get(name)?.standing ?? 0;
  }

  /** Whether the name is a member, or has just become one. */
  admit(name: string, now: number): boolean {
    const member = this.#members.get(name);
    if (member) member.seenAt = now;
    else if (this.#isContested || this.#members.size >= this.#size || !this.#enter(name, now)) return false;
    return true;
  }

  /** Takes over a member of another process. The next election removes what is too many. */
  adopt(name: string, standing: number, now: number): boolean {
    if (!this.has(name) && this.#members.size >= 2 * this.#size) return false;
    this.#members.set(name, { standing: Math.max(standing, this.standingOf(name)), seenAt: now });
    return true;
  }

  /** `weights`: of the names that have open pages. */
  elect(weights: ReadonlyMap<string, number>, elapsedMs: number, now: number): void {
    const kept = Math.exp(-elapsedMs / MEMORY_MS);
    for (const [name, member] of this.#members) {
      member.standing = member.standing * kept + (weights.get(name) ?? 0) * (1 - kept);
      if (weights.has(name)) member.seenAt = now;
      else if (now - member.seenAt > DAY_MS) this.#members.delete(name);
    }
    const ranked = [...new Set([...this.#members.keys(), ...weights.keys()])]
      .map((name) => ({ name, score: (weights.get(name) ?? 0) + this.standingOf(name) }))
      .sort((a, b) => b.score - a.score);
    let free = this.#size - this.#spare;
    this.#isContested = false;
    for (const { name } of ranked) {
      if (free === 0) this.#members.delete(name);
      else if (this.has(name) || this.#enter(name, now)) free -= 1;
      else this.#isContested = true;
    }
  }

  #enter(name: string, now: number): boolean {
    if (this.#admissions?.take(now) === false) return false;
    this.#members.set(name, { standing: 0, seenAt: now });
    return true;
  }
}
