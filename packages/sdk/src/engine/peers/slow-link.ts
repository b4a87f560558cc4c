import { minute, second } from "../../base/time.ts";

/** Home and mobile links of this speed have an uplink of about 1 Mbit/s. */
const PARTS_DOWNLINK_BYTES_PER_SECOND = 625_000;
/** The bandwidth estimate counts every response as 50 ms or more, so small parts make any link look slow. */
const QUICK_PART_MS = 60;
/** Above this, uploads drain before they delay anything. */
const FAST_UPLINK_BYTES_PER_SECOND = 1_000_000;
/** The drain rate counts once the send buffers were backed up for this long. Older samples then weigh half. */
const SAMPLE_MS = 1 * second;
const PEAK_MS = 2 * minute;

/**
 * Detects a link that has no capacity to spare beside a video: uploads would fill its uplink, and delay the
 * acknowledgements of the viewer's own downloads.
 */
export class SlowLink {
  #queuedBytes = 0;
  #sampledAt = 0;
  #drainedBytes = 0;
  #backlogMs = 0;
  /** The best recent estimate: one that packet loss holds down varies, and a slow link's does not. */
  #peak = { downlink: 0, at: 0 };

  sent(bytes: number): void {
    if (this.#queuedBytes > 0) this.#queuedBytes += bytes;
  }

  /** Samples the total send queue. Only while it is not empty does its drain rate show the uplink. */
  queued(bytes: number, now: number): void {
    if (this.#queuedBytes > 0 && bytes > 0) {
      this.#drainedBytes += Math.max(0, this.#queuedBytes - bytes);
      this.#backlogMs += now - this.#sampledAt;
    }
    [this.#queuedBytes, this.#sampledAt] = [bytes, now];
  }

  /** Uploads have lately backed up on an uplink that they can fill. */
  get isBackedUp(): boolean {
    return this.#backlogMs >= SAMPLE_MS / 2 && this.#uplink < FAST_UPLINK_BYTES_PER_SECOND;
  }

  /**
   * Low-latency parts leave no time to measure the uplink: the frames that announce them to all peers can fill a slow one,
   * and the player has only seconds of buffer.
   */
  isTooSlowForParts(partBytes: number): boolean {
    return (
      this.#peak.downlink < Math.min(PARTS_DOWNLINK_BYTES_PER_SECOND, (partBytes * second) / QUICK_PART_MS)
    );
  }

  get #uplink(): number {
    return (this.#drainedBytes * second) / this.#backlogMs;
  }

  /** Call with each segment. `downlink`: the player's bandwidth estimate, bytes per second. */
  update(downlink: number, now: number): void {
    if (downlink >= this.#peak.downlink || now >= this.#peak.at + PEAK_MS) this.#peak = { downlink, at: now };
    if (this.#backlogMs < SAMPLE_MS) return;
    this.#drainedBytes *= SAMPLE_MS / 2 / this.#backlogMs;
    this.#backlogMs = SAMPLE_MS / 2;
  }
}
