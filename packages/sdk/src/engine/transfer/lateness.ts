import { MIB } from "../../base/bytes.ts";
import { lastOf } from "../../base/compat.ts";
import { second } from "../../base/time.ts";
import type { OriginSpeed, WantId } from "../io.ts";
import type { ActiveWant } from "./deadlines.ts";

/** A smaller file has a fixed allowance that exceeds its share, and ends before a late start could be made up. */
const MIN_BYTES = 8 * MIB;
/** A new request would gain nothing on a rest that the origin sends within this time. */
const SHORT_REST_MS = second / 2;
/** Peers need about twice this time to reach their rate, and may then make up for their start. */
const TREND_MS = 0.75 * second;
/** An origin that falls below this share of its earlier rate was itself the reason for the delay. */
const SLOWED_SHARE = 1 / 2;

/** A want whose time has a limit; see `Deadline.maxSlowdown`. */
export function isDownload({ want, ratio }: ActiveWant): boolean {
  return want.deadline.maxSlowdown !== undefined && ratio === undefined && want.end - want.start >= MIN_BYTES;
}

export interface LatenessContext {
  readonly now: number;
  readonly originSpeed: OriginSpeed | undefined;
  /** False while the origin sends as it would without Rivulet. A difference is then an error of the estimate. */
  readonly isShared: boolean;
}

type State =
  | { readonly is: "shared" }
  | { readonly is: "origin-only"; readonly bytesPerSecond: number }
  | { readonly is: "origin-slowed" };

/**
 * Compares the running downloads with the origin alone. Peers and short ranges cost CPU time and round trips, so together they
 * can be slower than one response. Once that has used up the downloads' allowance, the origin sends the rest.
 *
 * Concurrent downloads share the downlink, and so have one account.
 */
export class Lateness {
  #state: State = { is: "shared" };
  /** How many more bytes the origin alone would have sent, and how many it may be. */
  #behindBytes = 0;
  #allowedBytes = 0;
  /** The waits for first bytes. They join the allowance once the origin is measured, which may be after the start. */
  #allowedMs = 0;
  /** What each lacked at the last update. */
  #missingBytes = new Map<WantId, number>();
  #since = 0;
  #updatedAt = 0;
  /** `#behindBytes` at the beginnings of the last two periods of `TREND_MS`, the earlier one first. */
  #earlier: readonly { readonly at: number; readonly behindBytes: number }[] = [];

  get isOriginOnly(): boolean {
    return this.#state.is === "origin-only";
  }

  /** `downloads`: the missing bytes of each. */
  update(
    downloads: ReadonlyMap<ActiveWant, number>,
    { originSpeed: origin, isShared, now }: LatenessContext,
  ): void {
    const all = [...downloads];
    const before = this.#missingBytes;
    if (!all.some(([{ want }]) => before.has(want.want))) {
      this.#state = { is: "shared" };
      this.#behindBytes = this.#allowedBytes = this.#allowedMs = 0;
      this.#since = this.#updatedAt = now;
      this.#earlier = [];
    }
    const bytesPerSecond = originRate([...downloads.keys()], origin);
    let [arrivedBytes, restBytes] = [0, 0];
    for (const [{ want }, missingBytes] of all) {
      const { maxSlowdown = 1, firstByteMs } = want.deadline;
      if (!before.has(want.want)) {
        this.#allowedBytes += missingBytes * (maxSlowdown - 1);
        this.#allowedMs += firstByteMs;
      }
      arrivedBytes += (before.get(want.want) ?? missingBytes) - missingBytes;
      restBytes += missingBytes;
    }
    if (bytesPerSecond > 0) {
      this.#allowedBytes += (this.#allowedMs * bytesPerSecond) / second;
      this.#allowedMs = 0;
      if (isShared) this.#behindBytes += ((now - this.#updatedAt) * bytesPerSecond) / second - arrivedBytes;
    }
    this.#updatedAt = now;
    this.#missingBytes = new Map(all.map(([{ want }, missingBytes]) => [want.want, missingBytes]));

    if (now >= (lastOf(this.#earlier)?.at ?? this.#since) + TREND_MS)
      this.#earlier = [...this.#earlier, { at: now, behindBytes: this.#behindBytes }].slice(-2);

    const state = this.#state;
    const isLong = restBytes > (SHORT_REST_MS * bytesPerSecond) / second;
    if (state.is === "shared" && this.#isLate && isLong) this.#state = { is: "origin-only", bytesPerSecond };
    if (state.is === "origin-only" && origin && origin.bytesPerSecond < SLOWED_SHARE * state.bytesPerSecond)
      this.#state = { is: "origin-slowed" };
  }

  /** The allowance is used up, and the downloads are not catching up. */
  get #isLate(): boolean {
    const [earlier, latest] = this.#earlier;
    return !!earlier && !!latest && this.#behindBytes > Math.max(this.#allowedBytes, earlier.behindBytes);
  }
}

/** What the origin had before peers shared downlink and CPU with it is the better measure. 0 while nothing is measured. */
function originRate(downloads: readonly ActiveWant[], origin: OriginSpeed | undefined): number {
  const before = downloads.reduce((sum, { want }) => sum + (want.deadline.originBytesPerSecond ?? 0), 0);
  return before || (origin?.trustedMs ? origin.bytesPerSecond : 0);
}
