import { withoutPlayerParameters } from "@rivulet/sdk/content";
import { minute, second } from "@rivulet/sdk/protocol";
import { type ByteCache, keyFor, shared } from "./cache.ts";
import type { CachingParts } from "./common-parts.ts";
import type { DigestSource, Lookup, Terms, Wanted } from "./digest-source.ts";
import type { DigestStore, StoredDigest } from "./digest-store.ts";
import { type Failure, failed, isOfOrigin, isOriginOutage, isOutage, RETRY_MS } from "./failure.ts";
import { accept, type Credential, OriginHabits } from "./origin-habits.ts";
import { type Digested, isSameDigest, memoryOf } from "./piece-digest.ts";
import { withoutQuery } from "./problems.ts";
import { contradicts, hasValidator, tagOf } from "./response-head.ts";

/** The next broadcast may begin at any time, so a stream is served unchecked for no longer than this. */
export const RECHECK_MS = second / 2;
/** Segments do not change once they are in a playlist (RFC 8216 §6.2.1), and a VOD stream has many. */
export const SEGMENT_MAX_AGE_MS = 60 * minute;
/** Each attempt makes such an origin begin to send the whole file. */
const RANGE_RETRY_MS = 5 * minute;
/** Of one name. With more, as with a watermark for each viewer, nothing can be shared anyway. */
const MAX_VERSIONS = 4;

/** The bytes that one download had. */
interface Version extends StoredDigest {
  /** That of the download. Undefined for one from disk, and after a redirect to another file, which may be a slate. */
  readonly credential?: Credential | undefined;
  readonly hashedAtMs: number;
  /** `Folder.changes` when it was last confirmed. */
  changes: number;
}

/** The origin has said that one viewer's request gets this version. */
interface Confirmation {
  readonly version: Version;
  readonly atMs: number;
  readonly changes: number;
}

interface DigestCacheParts extends CachingParts {
  readonly source: DigestSource;
  readonly store: DigestStore | undefined;
}

/**
 * A shared HTTP cache that keeps digests instead of bodies. A digest is given only for a URL that the origin has accepted,
 * so a viewer whom it refuses gets none. A canonical URL only suggests which known bytes a viewer's URL may have: the origin
 * has to confirm their tag. Without tags, a signature first has to get the same bytes as the one that was used for the download.
 */
export class DigestCache {
  readonly #parts: DigestCacheParts;
  readonly #habits: OriginHabits;
  /** By `Lookup.id`, the newest first. */
  readonly #versions: ByteCache<readonly Version[]>;
  /** By `Lookup.key`, as the next two. So one viewer's expired signature harms no other. */
  readonly #confirmed: ByteCache<Confirmation>;
  readonly #failures: ByteCache<{ readonly failure: Failure; readonly untilMs: number }>;
  readonly #running = new Map<string, Promise<Digested | Failure | undefined>>();
  /** By `Lookup.id`. */
  readonly #downloading = new Map<string, Promise<Version | Failure>>();
  #hits = 0;

  constructor(parts: DigestCacheParts) {
    const { create } = parts.caches;
    const share = parts.cacheBytes / 16;
    this.#parts = parts;
    this.#habits = new OriginHabits({ ...parts, cacheBytes: 3 * share });
    this.#versions = create(6 * share, (all) => all.reduce((sum, one) => sum + memoryOf(one.outcome), 0));
    this.#confirmed = create(6 * share, ({ version }) => memoryOf(version.outcome));
    this.#failures = create(share, ({ failure }) => memoryOf(failure));
  }

  /** How often `digestOf` needed no fetch. */
  get hits(): number {
    return this.#hits;
  }

  /** The digest, if the origin has confirmed it for this caller within `maxAgeMs`. */
  known(wanted: Wanted, terms: Pick<Terms, "caller" | "maxAgeMs">): Digested | undefined {
    return this.#fresh(this.#lookUp(wanted, terms), terms.maxAgeMs)?.outcome;
  }

  /** Whether it was hashed for anybody, or is being hashed. */
  has(wanted: Wanted): boolean {
    return this.#versions.has(idOf(wanted)) || this.#downloading.has(idOf(wanted));
  }

  /** Whether `digestOf` would cause a fetch of its own now. */
  wouldFetch(wanted: Wanted, terms: Terms): boolean {
    const lookup = this.#lookUp(wanted, terms);
    return !this.#running.has(lookup.key) && !this.#fresh(lookup, terms.maxAgeMs) && !this.#failureOf(lookup);
  }

  /** Undefined if that would take a download which the terms do not allow. Never rejects. */
  async digestOf(wanted: Wanted, terms: Terms): Promise<Digested | Failure | undefined> {
    const lookup = this.#lookUp(wanted, terms);
    const fresh = !terms.isDoubted && this.#fresh(lookup, terms.maxAgeMs);
    if (fresh) {
      this.#hits++;
      return fresh.outcome;
    }
    const run = () => shared(this.#running, lookup.key, () => this.#refresh(lookup));
    const isJoining = this.#running.has(lookup.key);
    // The running one may have had stricter terms.
    const found = this.#failureOf(lookup) ?? (await run()) ?? (isJoining ? await run() : undefined);
    // Only for this very request: a CDN may refuse a viewer with a status that looks like an outage.
    const last =
      found?.type === "failed" && isOriginOutage(found) && this.#fresh(lookup, Number.POSITIVE_INFINITY);
    return last ? this.#confirm(lookup, last) : found;
  }

  /** As `digestOf`, for terms that allow any download. */
  async required(wanted: Wanted, terms: Omit<Terms, "mayDownload">): Promise<Digested | Failure> {
    for (;;) {
      const found = await this.digestOf(wanted, terms);
      if (found) return found;
    }
  }

  /** Forgets that a URL was refused, after the caller's session has changed. */
  retry(wanted: Wanted, terms: Terms): void {
    this.#failures.delete(this.#lookUp(wanted, terms).key);
  }

  #lookUp(wanted: Wanted, terms: Terms): Lookup {
    const { url, range, name } = wanted;
    const { site, session } = terms.caller;
    const via = keyFor(withoutPlayerParameters(url.href), range?.offset, range?.sizeBytes);
    const id = idOf(wanted);
    return {
      ...wanted,
      ...terms,
      id,
      via,
      key: keyFor(id, via, site, session?.key || undefined),
      fileKey: keyFor(wanted.kind === "file", url.href, site, session?.key || undefined),
      folder: this.#habits.folderOf(name),
      credential: this.#habits.credentialOf(url, name, terms.caller),
    };
  }

  #fresh({ key, folder, kind }: Lookup, maxAgeMs: number): Version | undefined {
    const last = this.#confirmed.get(key);
    const isCurrent = last && (kind === "file" || last.changes === folder.changes);
    return isCurrent && this.#parts.clock.now() - last.atMs < maxAgeMs ? last.version : undefined;
  }

  /** A recent download with a credential that is known to get the same bytes. */
  #ofVariant({ id, folder, credential }: Lookup): Version | undefined {
    const oldestMs = this.#parts.clock.now() - SEGMENT_MAX_AGE_MS;
    return this.#versions
      .get(id)
      ?.find(
        (one) =>
          one.credential?.variant === credential.variant &&
          one.changes === folder.changes &&
          one.hashedAtMs > oldestMs,
      );
  }

  async #refresh(lookup: Lookup): Promise<Digested | Failure | undefined> {
    const { source } = this.#parts;
    const { folder, credential, kind, name } = lookup;
    const withheld = source.withheld(lookup);
    if (withheld) return withheld;
    if (kind !== "file" && folder.isUnstable) return unstable(name);
    const found = await (source.isMapped(lookup) ? this.#fromMap(lookup) : this.#fromOrigin(lookup));
    if (!found) return undefined;
    if ("type" in found) return this.#fail(lookup, found);
    if (found.credential) this.#habits.join(credential, found.credential);
    return this.#confirm(lookup, found);
  }

  #confirm({ key, folder }: Lookup, version: Version): Digested {
    version.changes = folder.changes;
    this.#confirmed.set(key, { version, atMs: this.#parts.clock.now(), changes: folder.changes });
    return version.outcome;
  }

  /** The map has the bytes, but not the origin's access control. */
  async #fromMap(lookup: Lookup): Promise<Version | Failure> {
    const { source, options, clock } = this.#parts;
    const { id, via, folder, name } = lookup;
    const head = options.manifestRequireToken ? undefined : await source.probe(lookup);
    if (head && "type" in head) return head;
    if (head && head.fileBytes === undefined) return withoutLength(name);
    const found = await shared(this.#downloading, id, async (): Promise<Version | Failure> => {
      const [last] = this.#versions.get(id) ?? [];
      const read = await source.readMapped(lookup, last);
      if ("type" in read) return read;
      if (last?.changes === folder.changes && !isSameDigest(last.outcome, read.outcome))
        folder.changed(false);
      const outcome = { ...read.outcome, mediaType: head?.mediaType ?? read.outcome.mediaType };
      const version = { ...read, outcome, via, hashedAtMs: clock.now(), changes: folder.changes };
      this.#versions.set(id, [version]);
      return version;
    });
    if ("type" in found) return found;
    if (!fits(lookup, found, head?.fileBytes)) return otherThanMapped(name);
    if (head) accept(lookup.credential, name, clock.now());
    return found;
  }

  async #fromOrigin(lookup: Lookup): Promise<Version | Failure | undefined> {
    const { id, via, key, folder, kind, isDoubted } = lookup;
    await this.#load(lookup);
    while (this.#downloading.has(id)) await this.#downloading.get(id);
    const versions = this.#versions.get(id) ?? [];
    const own = this.#confirmed.get(key)?.version ?? versions.find((one) => one.via === via);
    const mayDownload = lookup.mayDownload?.() ?? true;
    if (isDoubted) {
      const isRecent = own?.via === via && this.#parts.clock.now() - own.hashedAtMs < RETRY_MS;
      return isRecent || !mayDownload ? own : this.#download(lookup, { own });
    }
    const isTagged = (one: Version) => tagOf(one.validators) !== undefined;
    const tagged = this.#ofVariant(lookup) ?? versions.find(isTagged);
    const expected =
      own && hasValidator(own.validators) ? own : tagged && isTagged(tagged) ? tagged : undefined;
    if (expected && (kind === "file" || !folder.isBlind))
      return mayDownload || folder.confirms ? this.#hash(lookup, { own, expected }) : undefined;
    return this.#withoutValidators(lookup, own, mayDownload);
  }

  /** The origin cannot confirm a version. One of the same variant counts while the head fits it, with a sample now and then. */
  async #withoutValidators(
    lookup: Lookup,
    own: Version | undefined,
    mayDownload: boolean,
  ): Promise<Version | Failure | undefined> {
    const { folder, kind } = lookup;
    const alike = kind === "file" || lookup.mayBeReplaced ? undefined : this.#ofVariant(lookup);
    if (!alike) return mayDownload ? this.#download(lookup, { own }) : undefined;
    const head = await this.#parts.source.probe(lookup);
    if (head && "type" in head) return head;
    const { clock, options } = this.#parts;
    const isBare = head?.fileBytes === undefined && !hasValidator(head?.validators);
    const checkedAtMs = Math.max(alike.hashedAtMs, folder.sampledAtMs);
    if (isBare && mayDownload && clock.now() - checkedAtMs >= options.manifestMaxAgeMs) {
      folder.sampledAtMs = clock.now();
      return this.#download(lookup, { own: alike });
    }
    const isSame =
      fits(lookup, alike, head?.fileBytes) &&
      (!head || head.mediaType === alike.outcome.mediaType) &&
      (folder.isBlind || !(head && contradicts(alike.validators, head.validators)));
    if (isSame && head) accept(lookup.credential, lookup.name, clock.now());
    return isSame ? alike : mayDownload ? this.#download(lookup, { own }) : undefined;
  }

  /** Others wait for it, as they will need only a confirmation. */
  #download(lookup: Lookup, known: { readonly own: Version | undefined }): Promise<Version | Failure> {
    const downloading = this.#hash(lookup, known).finally(() => this.#downloading.delete(lookup.id));
    this.#downloading.set(lookup.id, downloading);
    return downloading;
  }

  /** `own`: what this URL had before. `expected`: what it is requested conditionally for. */
  async #hash(
    lookup: Lookup,
    { own, expected }: { readonly own: Version | undefined; readonly expected?: Version },
  ): Promise<Version | Failure> {
    const { source, store, clock, problems } = this.#parts;
    const { id, via, folder, credential, kind, name } = lookup;
    const found = await source.hash(lookup, expected);
    if (found.type === "failed") return found;
    if (found.type === "unchanged" && expected) {
      folder.confirmed();
      return expected;
    }
    const { validators, isElsewhere } = found;
    const versions = this.#versions.get(id) ?? [];
    const same = versions.find(({ outcome }) => isSameDigest(outcome, found.outcome));
    if (kind !== "file") {
      if (expected) folder.confirms = false;
      if (expected && same === expected) folder.repeated();
      if (own && !isSameDigest(own.outcome, found.outcome) && !isElsewhere)
        this.#wasWrong(lookup, own, found);
      const isOneOfMany = !own && !same && versions.some(({ changes }) => changes === folder.changes);
      if (kind === "vod" && isOneOfMany && versions.some((one) => one.credential)) problems.varies(name);
      folder.hasValidators ||= hasValidator(validators);
    }
    if (same?.credential && !isElsewhere) this.#habits.join(credential, same.credential);
    const version: Version = {
      outcome: same && same.outcome.mediaType === found.outcome.mediaType ? same.outcome : found.outcome,
      validators,
      via,
      credential: isElsewhere ? undefined : credential,
      hashedAtMs: clock.now(),
      changes: folder.changes,
    };
    const others = versions.filter((one) => one !== same && one.via !== via);
    this.#versions.set(id, [version, ...others].slice(0, MAX_VERSIONS));
    if (kind === "vod" && hasValidator(validators)) store?.put(id, version);
    return version;
  }

  /** A URL's bytes are not those that it was given: they were replaced, or they were another URL's. */
  #wasWrong(
    { via, folder, credential, kind }: Lookup,
    given: Version,
    now: Pick<Version, "validators">,
  ): void {
    if (given.via !== via) this.#habits.part(credential);
    if (hasValidator(now.validators) && !contradicts(given.validators, now.validators)) folder.misled();
    // One deployment changes many segments.
    if (given.changes === folder.changes) folder.changed(kind === "vod" && given.via === via);
  }

  /** Takes a digest from disk, unless one is in memory. The origin has to confirm it. */
  async #load({ id, kind }: Lookup): Promise<void> {
    const stored = kind === "vod" && !this.#versions.has(id) && (await this.#parts.store?.get(id));
    if (stored && !this.#versions.has(id))
      this.#versions.set(id, [{ ...stored, hashedAtMs: Number.NEGATIVE_INFINITY, changes: 0 }]);
  }

  #failureOf({ key, fileKey }: Lookup): Failure | undefined {
    const now = this.#parts.clock.now();
    return [key, fileKey].map((one) => this.#failures.get(one)).find((one) => one && now < one.untilMs)
      ?.failure;
  }

  #fail({ key, fileKey, kind, credential }: Lookup, failure: Failure): Failure {
    const { code, retryAfterMs } = failure;
    if (!isOfOrigin(failure)) return failure;
    if (!isOutage(failure)) this.#confirmed.delete(key);
    if (failure.status === 401 || failure.status === 403 || code === "resource-not-media")
      credential.acceptedAtMs = Number.NEGATIVE_INFINITY;
    // A live playlist often reaches a CDN before its segment, and a growing file may lack only its last range.
    const retryMs = code === "range-unsupported" ? RANGE_RETRY_MS : kind === "live" ? RECHECK_MS : RETRY_MS;
    const isOfFile = retryAfterMs !== undefined || code === "range-unsupported";
    const untilMs = this.#parts.clock.now() + (retryAfterMs ?? retryMs);
    this.#failures.set(isOfFile ? fileKey : key, { failure, untilMs });
    return failure;
  }
}

/** The same for all viewers' URLs. It names a segment's file in the store. Files may be what no segment may be. */
function idOf({ name, range, kind }: Wanted): string {
  return kind === "file" ? keyFor(kind, name) : keyFor(name, range?.offset, range?.sizeBytes);
}

/** Whether a file of this size, if that is known, can have these bytes. */
function fits({ range }: Wanted, { outcome }: Version, fileBytes: number | undefined): boolean {
  if (fileBytes === undefined) return true;
  return (
    outcome.digest.sizeBytes === (range ? Math.min(range.sizeBytes, fileBytes - range.offset) : fileBytes)
  );
}

function unstable(name: string): Failure {
  return failed(
    "resource-unstable",
    `${withoutQuery(name)} has other bytes with each request, so it cannot be shared. Have the packager or the CDN cache its segments.`,
  );
}

function otherThanMapped(name: string): Failure {
  return failed(
    "origin-map-mismatch",
    `${withoutQuery(name)} has another size than its file under --origin-map. Check the mapping's prefix and target.`,
  );
}

function withoutLength(name: string): Failure {
  return failed(
    "origin-map-mismatch",
    `${withoutQuery(name)} comes without a length, so it cannot be compared with its file under --origin-map. ` +
      "Have the CDN send Content-Length, or use --origins.",
  );
}
