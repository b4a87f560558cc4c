import { MIB } from "../../base/bytes.ts";
import { minute } from "../../base/time.ts";
import { enforcedQuota } from "./quota-probe.ts";

/** The browser refused a write that would have raised the origin's usage to `usageBytes`. It is stored under these names. */
export interface Refusal {
  readonly usageBytes: number;
  /** Ms since 1970. */
  readonly at: number;
}

/** A week. The visitor may have freed the disk by then. */
const REFUSAL_MS = 7 * 24 * 60 * minute;

/** A site may keep its own copy of such a file: a model, or one of its shards. */
const LARGE_FILE_BYTES = 4 * MIB;

/** The browser's quota, which the site's own data shares. A full disk shows only in a refused write. */
export class BrowserQuota {
  refusal: Refusal | undefined;
  #quotaBytes = Number.POSITIVE_INFINITY;
  #siteBytes = 0;
  #enforced: Promise<number | undefined> | undefined;
  /** The largest of this page's large files, and what has arrived of all of them. */
  #largestBytes = 0;
  #loadedBytes = 0;

  /** Half of what the site's data leaves; less where the site could then not store the page's large files itself. */
  get allowedBytes(): number {
    const leftBytes = this.#leftBytes;
    // A site cannot be keeping all of them, if they exceed the quota.
    const allBytes = this.#loadedBytes > this.#quotaBytes ? 0 : this.#loadedBytes;
    return Math.max(0, Math.min(leftBytes / 2, leftBytes - Math.max(this.#largestBytes, allBytes)));
  }

  get #leftBytes(): number {
    const { refusal } = this;
    const isRecent = refusal && Math.abs(Date.now() - refusal.at) < REFUSAL_MS;
    return Math.min(this.#quotaBytes, isRecent ? refusal.usageBytes : this.#quotaBytes) - this.#siteBytes;
  }

  /** The page has loaded `bytes` of a file. The site cannot store one that exceeds the quota, so that needs no room. */
  loaded(bytes: number, fileBytes: number): void {
    if (fileBytes < LARGE_FILE_BYTES || fileBytes > this.#leftBytes) return;
    this.#largestBytes = Math.max(this.#largestBytes, fileBytes);
    this.#loadedBytes += bytes;
  }

  /** `ownBytes` of the usage are ours. Never rejects. */
  async estimate(ownBytes: number): Promise<void> {
    try {
      const estimate = await navigator.storage.estimate();
      const { quota = Number.POSITIVE_INFINITY, usage = ownBytes } = estimate;
      this.#enforced ??= enforcedQuota(estimate);
      this.#siteBytes = usage - ownBytes;
      this.#quotaBytes = Math.min(quota, (await this.#enforced) ?? quota);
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
