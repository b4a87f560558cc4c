import { type LoadedFolder, placeOf, type SegmentQuery } from "@rivulet/sdk/content";
import { minute } from "@rivulet/sdk/protocol";
import { quoted } from "./allowed-origins.ts";
import { type ByteCache, keyFor } from "./cache.ts";
import type { CachingParts } from "./common-parts.ts";
import type { Wanted } from "./digest-source.ts";

/**
 * What hashing may cost beyond what it has saved. The segments cover viewers' checks, savings that are not reported yet, and a
 * few late downloads. The share of what viewers have played lets a paused title try again.
 */
const MAX_LOSS_SEGMENTS = 5;
const MAX_LOSS_SHARE = 0.05;
/** After this long without a request, the viewers of an account have left. */
const IDLE_MS = 10 * minute;
/** For this long a viewer of a live track counts as still playing it. */
const WATCH_MS = 1.5 * minute;

/** The bytes of one folder of segments, or of one viewer. */
class Account {
  fetchedBytes = 0;
  savedBytes = 0;
  playedBytes = 0;
  largestBytes = 0;
  /** Until then it has a viewer who does not say what it has: a page that uses GET, or a seeder. */
  silentUntilMs = Number.NEGATIVE_INFINITY;
  usedAtMs: number;

  constructor(nowMs: number) {
    this.usedAtMs = nowMs;
  }

  /** It can afford a download that may turn out useless. */
  get hasProfit(): boolean {
    return this.savedBytes - this.fetchedBytes > this.largestBytes;
  }

  get isOverdrawn(): boolean {
    const limit = MAX_LOSS_SEGMENTS * this.largestBytes + MAX_LOSS_SHARE * this.playedBytes;
    return this.fetchedBytes - this.savedBytes + this.largestBytes > limit;
  }
}

interface Naming {
  /** Undefined once a second viewer has named it. */
  readonly viewer: string | undefined;
  readonly atMs: number;
}

type Viewer = Pick<SegmentQuery, "viewer" | "title">;
type Segment = Pick<Wanted, "name" | "range">;

/**
 * Decides which downloads pay. One costs the origin as much as one viewer, so a segment is hashed when a second viewer
 * waits for it. Reading ahead is paid from earlier savings. Viewers report those, so byte budgets limit what lies can cost.
 */
export class Ledger {
  /** Since the start. */
  readonly totals = { fetchedBytes: 0, savedBytes: 0 };
  readonly #parts: CachingParts;
  readonly #accounts: ByteCache<Account>;
  readonly #named: ByteCache<Naming>;

  constructor(parts: CachingParts) {
    const { create } = parts.caches;
    this.#parts = parts;
    this.#accounts = create(parts.cacheBytes / 4, () => 0);
    this.#named = create((3 * parts.cacheBytes) / 4, ({ viewer = "" }) => viewer.length);
  }

  reported(by: Viewer, { folder, files, originBytes, peerBytes }: LoadedFolder): void {
    for (const account of [this.#accountOf(folder), this.#accountOf(by.viewer, "viewer")]) {
      account.savedBytes += peerBytes;
      account.playedBytes += originBytes + peerBytes;
    }
    this.totals.savedBytes += peerBytes;
    this.#name(by, folder, files);
  }

  /** A viewer's player requests the segment. Undefined stands for one that reports nothing. */
  requested(by: Viewer | undefined, { name, range }: Segment): void {
    if (!by) this.seeded([{ name }]);
    const { folder, file } = placeOf(name, range?.offset);
    this.#name(by, folder, [file]);
  }

  /** A peer that reports nothing may have any segment of the track that these are of. */
  seeded(segments: readonly Segment[]): void {
    for (const { name } of segments.slice(-1))
      this.#accountOf(placeOf(name).folder).silentUntilMs = this.#parts.clock.now() + WATCH_MS;
  }

  /** Until when a viewer who has named the segment counts as playing its track. */
  watchedUntil({ name, range }: Segment): number {
    const { folder, file } = placeOf(name, range?.offset);
    return (this.#named.peek(keyFor(keyFor(folder), file))?.atMs ?? Number.NEGATIVE_INFINITY) + WATCH_MS;
  }

  /** `isAwaited`: the viewer's player waits for it, and a peer could send it. */
  pays({ viewer, title }: Viewer, { name, range }: Segment, isAwaited: boolean): boolean {
    const { folder, file } = placeOf(name, range?.offset);
    const account = this.#accountOf(folder);
    if (account.hasProfit) return true;
    const named = this.#named.get(keyFor(keyFor(title ?? folder), file));
    const hasOther = (named && named.viewer !== viewer) || this.#parts.clock.now() < account.silentUntilMs;
    return isAwaited && hasOther && this.isSolvent(viewer, { name });
  }

  /** False while hashing has lost too much. */
  isSolvent(viewer: string, { name }: Segment): boolean {
    const { folder } = placeOf(name);
    const account = this.#accountOf(folder);
    if (account.hasProfit) return true;
    if (account.isOverdrawn)
      this.#parts.problems.report(
        `loss ${folder}`,
        `hashing ${quoted(folder)} costs the origin more than peers save, so it is paused. ` +
          "With --origin-map hashing costs nothing; the status page says why viewers load from the origin.",
      );
    // Some packagers have a folder for each segment.
    return !account.isOverdrawn && !this.#accountOf(viewer, "viewer").isOverdrawn;
  }

  /** Returns the function that counts the bytes of one download for a viewer. */
  counter(viewer: string, { name }: Segment): (bytes: number) => void {
    const accounts = [this.#accountOf(placeOf(name).folder), this.#accountOf(viewer, "viewer")];
    let sizeBytes = 0;
    return (bytes) => {
      sizeBytes += bytes;
      this.totals.fetchedBytes += bytes;
      for (const account of accounts) {
        account.fetchedBytes += bytes;
        account.largestBytes = Math.max(account.largestBytes, sizeBytes);
      }
    };
  }

  #name(by: Viewer | undefined, folder: string, files: readonly string[]): void {
    const atMs = this.#parts.clock.now();
    for (const place of new Set([keyFor(folder), keyFor(by?.title ?? folder)]))
      for (const file of files) {
        const key = keyFor(place, file);
        const last = this.#named.get(key);
        const isShared = last && last.viewer !== by?.viewer && atMs - last.atMs < IDLE_MS;
        this.#named.set(key, { viewer: isShared ? undefined : by?.viewer, atMs });
      }
  }

  #accountOf(name: string, kind = "folder"): Account {
    const key = keyFor(kind, name);
    const now = this.#parts.clock.now();
    const known = this.#accounts.get(key);
    const account = known && now - known.usedAtMs < IDLE_MS ? known : new Account(now);
    account.usedAtMs = now;
    if (account !== known) this.#accounts.set(key, account);
    return account;
  }
}
