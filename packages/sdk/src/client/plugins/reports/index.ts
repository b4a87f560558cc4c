import type { PeerId } from "../../../base/ids.ts";
import { second } from "../../../base/time.ts";
import type { TrackerEvents } from "../../../engine/ports.ts";
import { isAnswer } from "../../../engine/signals.ts";
import { tapped } from "../../../platform/tracker/forwarding.ts";
import { DEFAULT_LIMITS } from "../../../platform/webrtc/peer-connection.ts";
import type { Account } from "../../account.ts";

/** ICE succeeds well within this time, so a dial that is older when the page closes has failed. */
const FAILED_AT_END_MS = 5 * second;
/** Anybody can send answers. */
const MAX_PENDING = 64;

/**
 * Counts the outcomes of this page's dials through the signaling server. A dial counts from its SDP answer on: one that
 * was refused, or whose peer has left, says nothing about the network.
 */
export class DialCounts {
  readonly #now: () => number;
  /** When each dial that is not open yet was answered. */
  readonly #pending = new Map<PeerId, number>();
  readonly #account: Account;

  constructor(account: Account, now: () => number) {
    this.#account = account;
    this.#now = now;
  }

  /** The tracker's events, with the answers among them counted. */
  watch(events: TrackerEvents): TrackerEvents {
    return tapped(events, {
      onIntroduction: ({ from, signal }) => {
        if (isAnswer(signal) && !this.#pending.has(from) && this.#pending.size < MAX_PENDING)
          this.#pending.set(from, this.#now());
      },
      onUnknownPeer: (peer) => this.#pending.delete(peer),
    });
  }

  connected(peer: PeerId): void {
    if (!this.#pending.delete(peer)) return;
    this.#account.add("dials", 1);
    this.#account.add("dialsOpened", 1);
  }

  /** The page has cancelled its dials. */
  cancelled(): void {
    this.#pending.clear();
  }

  /** Counts the dials that have timed out. `isEnd`: the page closes, and cannot wait for timeouts. */
  settle(isEnd: boolean): void {
    const failedBefore = this.#now() - (isEnd ? FAILED_AT_END_MS : DEFAULT_LIMITS.connectTimeoutMs);
    for (const [peer, answeredAt] of this.#pending) {
      if (answeredAt > failedBefore) continue;
      this.#pending.delete(peer);
      this.#account.add("dials", 1);
    }
  }
}
