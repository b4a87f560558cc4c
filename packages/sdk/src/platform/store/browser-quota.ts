import { minute } from "../../base/time.ts";

/** The browser refused a write that would have raised the origin's usage to `usageBytes`. It is stored under these names. */
export interface Refusal {
  readonly usageBytes: number;
  /** Ms since 1970. */
  readonly at: number;
}

/** A week. The visitor may have freed the disk by then. */
const REFUSAL_MS = 7 * 24 * 60 * minute;

/**
 * The browser's quota, which the site's own data shares. Chromium always estimates it as the usage plus up to 10 GiB, also in
 * a private window or on a full disk. There only a refused write shows it.
 */
export class BrowserQuota {
  refusal: Refusal | undefined;
  #quotaBytes = Number.POSITIVE_INFINITY;
  #siteBytes = 0;

  /** Half of what the site's data leaves. */
  get allowedBytes(): number {
    const { refusal } = this;
    const isRecent = refusal && Math.abs(Date.now() - refusal.at) < REFUSAL_MS;
    return (
      (Math.min(this.#quotaBytes, isRecent ? refusal.usageBytes : this.#quotaBytes) - this.#siteBytes) / 2
    );
  }

  /** `ownBytes` of the usage are ours. Never rejects. */
  async estimate(ownBytes: number): Promise<void> {
    try {
      const { quota = Number.POSITIVE_INFINITY, usage = ownBytes } = await navigator.storage.estimate();
      this.#quotaBytes = quota;
      this.#siteBytes = usage - ownBytes;
    } catch {
      // Safari before 17 has no estimate.
    }
  }

  /** The browser has no room for `ownBytes` of ours. */
  refused(ownBytes: number): void {
    this.refusal = { usageBytes: this.#siteBytes + ownBytes, at: Date.now() };
  }

  /** Takes over what another page has stored, if that is later. */
  learn(stored: Partial<Refusal> | undefined): void {
    const { usageBytes = Number.NaN, at = 0 } = stored ?? {};
    if (Number.isFinite(usageBytes) && at > (this.refusal?.at ?? 0)) this.refusal = { usageBytes, at };
  }
}
