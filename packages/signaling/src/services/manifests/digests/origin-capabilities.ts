import { minute } from "@rivulet/sdk/protocol";
import { CountMap, ensure } from "../../../maps.ts";
import { type ByteCache, keyFor } from "../common/cache.ts";
import type { Caller } from "../common/caller.ts";
import type { Clock } from "../common/clock.ts";
import { folderOf } from "../common/naming.ts";
import type { CachingParts } from "../origin/common-parts.ts";

/** What the origin has shown about the segments of one folder. */
export class Folder {
  /** Counts the segments that were found replaced. What was confirmed before the last one is outdated. */
  changes = 0;
  changedAtMs = Number.NEGATIVE_INFINITY;
  hasValidators = false;
  /** Its last response to a conditional request had no body. */
  confirms = true;
  /** It has refused HEAD for a URL that it serves, as S3 does for a URL that is signed for GET. */
  lacksHead = false;
  /** It also ignores `Range`, so each probe costs a segment. */
  isProbeCostly = false;
  /** When a segment was last downloaded again, because its response has neither validators nor a length. */
  sampledAtMs = Number.NEGATIVE_INFINITY;
  /** When the origin last served a segment to any viewer. */
  servedAtMs = Number.NEGATIVE_INFINITY;
  readonly #clock: Clock;
  readonly #repeats: Streak = { count: 0, atMs: 0 };
  readonly #rewrites: Streak = { count: 0, atMs: 0 };
  /** By the address that has named the segment. */
  readonly #rewritesBy = new CountMap();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** True where validators do not tell versions apart: they differ for the same bytes, or are the same for others. */
  get isBlind(): boolean {
    return this.#lengthOf(this.#repeats) >= BLIND_AFTER;
  }

  /** The same URL has other bytes with each request. A client can cause that by naming a segment while it grows, but only for itself. */
  isUnstable(address: string): boolean {
    return Math.min(this.#rewritesBy.of(address), this.#lengthOf(this.#rewrites)) >= UNSTABLE_AFTER;
  }

  /** A conditional request got a 304. */
  confirmed(): void {
    this.confirms = true;
    this.#repeats.count = 0;
    this.#rewrites.count = 0;
  }

  /** A conditional request got the bytes that were known. */
  repeated(): void {
    this.#extend(this.#repeats, 1);
  }

  /** Other bytes came with the same validators. */
  misled(): void {
    this.#extend(this.#repeats, BLIND_AFTER);
  }

  /** A URL has other bytes than before. `foundBy`: an address, unless something explains it, such as a live stream's reuse of names. */
  changed(foundBy?: string): void {
    this.changes++;
    this.changedAtMs = this.#clock.now();
    if (foundBy === undefined) return;
    if (this.#lengthOf(this.#rewrites) === 0) this.#rewritesBy.clear();
    if (this.#rewritesBy.size < MAX_FINDERS || this.#rewritesBy.has(foundBy)) this.#rewritesBy.add(foundBy);
    this.#extend(this.#rewrites, 1);
  }

  #lengthOf({ count, atMs }: Streak): number {
    return this.#clock.now() - atMs < HABIT_MS ? count : 0;
  }

  #extend(streak: Streak, by: number): void {
    Object.assign(streak, { count: this.#lengthOf(streak) + by, atMs: this.#clock.now() });
  }
}

interface Streak {
  count: number;
  atMs: number;
}

const BLIND_AFTER = 2;
const UNSTABLE_AFTER = 3;
const HABIT_MS = 10 * minute;
const MAX_FINDERS = 16;

/** What a viewer's requests for one track have beyond their canonical URLs: a signature, a session, a site. */
export interface Credential {
  readonly key: string;
  /** Credentials with the same number have been seen to get the same bytes. */
  variant: number;
  /** When the origin last accepted it for a second file. A signature that is for one file never gets this far. */
  acceptedAtMs: number;
  firstFile?: string;
  /** For live segments without a length: when it last got the mapped bytes of a newest one, and when another one was downloaded. */
  comparedAtMs?: number;
  sampledAtMs?: number;
  /** When the origin last served any file for it. A refusal does not reset this. */
  servedAtMs?: number;
}

/** The origin has served the file of this canonical URL. */
export function accept(credential: Credential, name: string, nowMs: number): void {
  const file = keyFor(name);
  credential.servedAtMs = nowMs;
  credential.firstFile ??= file;
  if (credential.firstFile !== file) credential.acceptedAtMs = nowMs;
}

export class OriginCapabilities {
  readonly #clock: Clock;
  readonly #sessions: readonly RegExp[];
  readonly #folders: ByteCache<Folder>;
  readonly #credentials: ByteCache<Credential>;
  #variants = 0;

  constructor(parts: CachingParts) {
    const { create } = parts.caches;
    this.#clock = parts.clock;
    this.#sessions = parts.options.manifestIgnorePath.map((source) => new RegExp(source, "g"));
    this.#folders = create(parts.cacheBytes / 4, () => 0);
    this.#credentials = create((3 * parts.cacheBytes) / 4, () => 0);
  }

  /** See `idOf`. */
  folderOf(name: string, isFinished = false): Folder {
    return ensure(this.#folders, keyFor(folderOf(name), isFinished), () => new Folder(this.#clock));
  }

  /** `name`: the canonical form of `url`. */
  credentialOf(url: URL, name: string, { site, session }: Caller): Credential {
    const kept = new URL(name).searchParams;
    const query = [...url.searchParams].filter(([parameter]) => !kept.has(parameter));
    const path = this.#sessions.map((pattern) => url.pathname.match(pattern));
    const folder = folderOf(name);
    const track =
      folder + name.slice(folder.length).replace(/[\da-f]+/gi, (run) => (/\d/.test(run) ? "#" : run));
    const key = keyFor(track, JSON.stringify([query, path]), site, session?.key || undefined);
    const create = () => ({ key, variant: ++this.#variants, acceptedAtMs: Number.NEGATIVE_INFINITY });
    return ensure(this.#credentials, key, create);
  }

  /** Both have got the same bytes for one segment. The older number wins, so that all such credentials end with one. */
  join(one: Credential, other: Credential): void {
    one.variant = Math.min(one.variant, other.variant);
    other.variant = one.variant;
  }

  /** It has got other bytes than another credential of its variant. */
  part(credential: Credential): void {
    credential.variant = ++this.#variants;
  }
}
