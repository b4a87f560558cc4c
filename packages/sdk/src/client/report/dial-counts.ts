import type { PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { TrackerEvents } from "../../engine/ports.ts";
import { DEFAULT_LIMITS } from "../../platform/webrtc/transport.ts";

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
  #opened = 0;
  #failed = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** The tracker's events, with the answers among them counted. */
  watch(events: TrackerEvents): TrackerEvents {
    return {
      ...events,
      onIntroduction: (introduction) => {
        const { from, signal } = introduction;
        const isAnswer = "type" in signal && signal.type === "answer";
        if (isAnswer && !this.#pending.has(from) && this.#pending.size < MAX_PENDING)
          this.#pending.set(from, this.#now());
        events.onIntroduction(introduction);
      },
      onUnknownPeer: (peer, dial) => {
        this.#pending.delete(peer);
        events.onUnknownPeer(peer, dial);
      },
    };
  }

  connected(peer: PeerId): void {
    if (this.#pending.delete(peer)) this.#opened++;
  }

  /** The page has cancelled its dials. */
  cancelled(): void {
    this.#pending.clear();
  }

  /** The dials that have an outcome. `isEnd`: the page closes, and cannot wait for timeouts. */
  totals(isEnd: boolean): { readonly dials: number; readonly dialsOpened: number } {
    const failedBefore = this.#now() - (isEnd ? FAILED_AT_END_MS : DEFAULT_LIMITS.connectTimeoutMs);
    for (const [peer, answeredAt] of this.#pending) {
      if (answeredAt > failedBefore) continue;
      this.#pending.delete(peer);
      this.#failed++;
    }
    return { dials: this.#opened + this.#failed, dialsOpened: this.#opened };
  }
}
