import { type LoadedFolder, MIB, placeOf, type SegmentQuery } from "@rivulet/sdk/content";
import { minute } from "@rivulet/sdk/protocol";
import { FetchAllowance, type LimitScale } from "../../admission/rate-limits.ts";
import { type ByteCache, keyFor } from "./cache.ts";
import type { CachingParts } from "./common-parts.ts";
import type { Wanted } from "./digest-source.ts";
import { quoted } from "./quoting.ts";

/**
 * What hashing may cost beyond what it has saved. The segments cover viewers' checks, savings that are not reported yet, and a
 * few late downloads. The share of what viewers have played lets a paused title try again.
 */
const MAX_LOSS_SEGMENTS = 5;
const MAX_LOSS_SHARE = 0.005;
/** What each address may lose in a folder that is paused: a check and one segment. So no client can pause a title for others. */
const TRIAL_SEGMENTS = 2;
/** After this long without a request, the viewers of an account have left. */
const IDLE_MS = 10 * minute;
/** For this long a viewer of a live track counts as still playing it. */
const WATCH_MS = 1.5 * minute;
/** A page reports its bytes every few minutes. A report of more is ignored. */
const MAX_REPORTED_BYTES = 4 * 1024 * MIB;
/** What all viewers of an address may report: 250 at 20 Mbit/s, for five minutes at once. */
const REPORTED_BYTES = { perSecond: 625e6, burst: 300 * 625e6 };
/** So that one address cannot push the segments of others out of memory while they matter. */
const NAMED_FILES = { perSecond: 100, burst: 4096 };

/** The bytes of one folder of segments, of one address in a folder, or of one viewer. */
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

  /** Whether a further download would exceed a loss of so many segments. */
  isOverdrawn(segments: number): boolean {
    const limit = segments * this.largestBytes + MAX_LOSS_SHARE * this.playedBytes;
    return this.fetchedBytes - this.savedBytes + this.largestBytes > limit;
  }
}

interface Naming {
  /** Undefined once a second viewer has named it. */
  readonly viewer: string | undefined;
  readonly atMs: number;
}

interface Viewer extends Pick<SegmentQuery, "viewer" | "title"> {
  readonly address: string;
  /** Its canonical URL. */
  readonly playlist: string;
}

type Segment = Pick<Wanted, "name" | "range">;

/**
 * Decides which downloads pay. One costs the origin as much as one viewer, so a segment is hashed when a second viewer
 * waits for it. Reading ahead is paid from earlier savings. Viewers report those, so byte budgets limit what lies can cost.
 */
export class DownloadBudget {
  /** Since the start. */
  readonly totals = { fetchedBytes: 0, savedBytes: 0 };
  readonly #parts: CachingParts;
  readonly #accounts: ByteCache<Account>;
  readonly #named: ByteCache<Naming>;
  readonly #reportedBytes: FetchAllowance;
  readonly #namedFiles: FetchAllowance;

  constructor(parts: CachingParts & { readonly scaleOf?: LimitScale }) {
    const { create } = parts.caches;
    this.#parts = parts;
    this.#accounts = create(parts.cacheBytes / 4, () => 0);
    this.#named = create((3 * parts.cacheBytes) / 4, ({ viewer = "" }) => viewer.length);
    this.#reportedBytes = new FetchAllowance(REPORTED_BYTES, parts.scaleOf);
    this.#namedFiles = new FetchAllowance(NAMED_FILES, parts.scaleOf);
  }

  reported(by: Viewer, { folder, files, originBytes, peerBytes }: LoadedFolder): void {
    this.#name(by, folder, files);
    const bytes = originBytes + peerBytes;
    if (bytes > MAX_REPORTED_BYTES || !this.#reportedBytes.take(by.address, bytes, this.#parts.clock.now()))
      return;
    this.totals.savedBytes += peerBytes;
    // Nothing is downloaded, so nothing has to pay.
    if (this.#parts.origins.areAllMapped) return;
    for (const account of this.#accountsOf(by, folder)) {
      account.savedBytes += peerBytes;
      account.playedBytes += bytes;
    }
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
  shouldDownload(by: Viewer, segment: Segment, isAwaited: boolean): boolean {
    const account = this.#accountOf(placeOf(segment.name).folder);
    if (account.hasProfit) return true;
    const { folder, file } = placeOf(segment.name, segment.range?.offset);
    const named = placesOf(by, folder).map((place) => this.#named.get(keyFor(place, file)));
    const hasOther =
      named.some((one) => one && one.viewer !== by.viewer) || this.#parts.clock.now() < account.silentUntilMs;
    return isAwaited && hasOther && this.isWithinLimit(by, segment);
  }

  /** False while hashing has lost too much. */
  isWithinLimit(by: Viewer, { name }: Segment): boolean {
    const { folder } = placeOf(name);
    const [all, own, viewer] = this.#accountsOf(by, folder);
    if (all.hasProfit) return true;
    const isPaused = all.isOverdrawn(MAX_LOSS_SEGMENTS) && own.isOverdrawn(TRIAL_SEGMENTS);
    if (isPaused)
      this.#parts.problems.report(
        `loss ${folder}`,
        `hashing ${quoted(folder)} costs the origin more than peers save, so it is paused. ` +
          "With --origin-map hashing costs nothing; the status page says why viewers load from the origin.",
      );
    // Some packagers have a folder for each segment.
    return !isPaused && !viewer.isOverdrawn(MAX_LOSS_SEGMENTS);
  }

  /** Returns the function that counts the bytes of one download for a viewer. */
  counter(by: Viewer, segment: Segment): (bytes: number) => void {
    let sizeBytes = 0;
    let accounts: readonly Account[] | undefined;
    return (bytes) => {
      accounts ??= this.#accountsOf(by, placeOf(segment.name).folder);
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
    if (files.length === 0 || (by && !this.#namedFiles.take(by.address, files.length, atMs))) return;
    for (const place of placesOf(by, folder))
      for (const file of files) {
        const key = keyFor(place, file);
        const known = this.#named.get(key);
        const last = known && atMs - known.atMs < IDLE_MS ? known : by;
        this.#named.set(key, { viewer: last?.viewer === by?.viewer ? by?.viewer : undefined, atMs });
      }
  }

  #accountsOf(by: Viewer, folder: string): readonly [folder: Account, address: Account, viewer: Account] {
    return [
      this.#accountOf(folder),
      this.#accountOf(folder, by.address),
      this.#accountOf(viewerKey(by), "viewer"),
    ];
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

/** A viewer's id is known to its peers, and proves nothing. */
export function viewerKey({ viewer, address }: Viewer): string {
  return `${address} ${viewer}`;
}

/**
 * Where viewers may have the same file: in one folder, and in any folder of a title that the page has named. Otherwise also in a
 * folder of the same name on another of the playlist's CDNs.
 */
function placesOf(by: Viewer | undefined, folder: string): string[] {
  const name = folder.split("/").slice(3, -1).at(-1);
  return [keyFor(folder), ...(by ? [by.title ? keyFor(by.title) : keyFor(by.playlist, name)] : [])];
}
