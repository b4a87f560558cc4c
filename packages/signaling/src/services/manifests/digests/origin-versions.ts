import { isOtherSequence } from "@rivulet/sdk/content";
import { minute } from "@rivulet/sdk/protocol";
import { type Failure, RETRY_MS } from "../common/failure.ts";
import { MAX_JOINS } from "../common/shared-work.ts";
import { contradicts, hasValidator, tagOf } from "../origin/response-head.ts";
import type { Lookup } from "./digest-source.ts";
import type { DigestStore } from "./digest-store.ts";
import { accept, type OriginCapabilities } from "./origin-capabilities.ts";
import { isSameDigest } from "./piece-digest.ts";
import { fits, idOf, type Version, type VersionParts } from "./versions.ts";

/** Segments do not change once they are in a playlist (RFC 8216 §6.2.1), and a VOD stream has many. */
const SEGMENT_MAX_AGE_MS = 60 * minute;
/** Of one name. With more, as with a watermark for each viewer, nothing can be shared anyway. */
const MAX_VERSIONS = 4;

interface OriginVersionsParts extends VersionParts {
  readonly capabilities: OriginCapabilities;
  readonly store: DigestStore | undefined;
}

/**
 * Finds out which bytes the origin has for a URL, with few downloads. A canonical URL only suggests which known bytes a viewer's
 * URL may have: the origin has to confirm their tag. Without tags, a signature first has to get the same bytes as the one that
 * was used for the download.
 */
export class OriginVersions {
  readonly #parts: OriginVersionsParts;

  constructor(parts: OriginVersionsParts) {
    this.#parts = parts;
  }

  /** Whether it is being downloaded. */
  isDownloading(id: string): boolean {
    return this.#parts.downloads.has(id) || this.#parts.downloads.has(untried(id));
  }

  /**
   * Waits for another's download, after which a confirmation is enough. A credential that the origin has never accepted may be
   * refused, so those that it has accepted do not wait for it.
   */
  async #awaitDownload({ id, credential, waiters }: Lookup): Promise<void> {
    const { downloads } = this.#parts;
    for (let joins = 0; joins < MAX_JOINS; joins++) {
      const running =
        downloads.join(id, waiters) ??
        (credential.servedAtMs === undefined ? downloads.join(untried(id), waiters) : undefined);
      if (!running || !("type" in (await running))) return;
    }
  }

  /** `confirmed`: what this request got before. Undefined if that would take a download which the terms do not allow. */
  async find(lookup: Lookup, confirmed: Version | undefined): Promise<Version | Failure | undefined> {
    const { id, via, folder, kind, isDoubted } = lookup;
    await this.#load(lookup);
    if (this.isDownloading(id)) await this.#awaitDownload(lookup);
    const versions = this.#parts.versions.get(id) ?? [];
    const own = confirmed ?? versions.find((one) => one.via === via);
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
    if (isBare && clock.now() - checkedAtMs >= options.manifestMaxAgeMs) {
      if (!mayDownload) return undefined;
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

  #download(lookup: Lookup, known: { readonly own: Version | undefined }): Promise<Version | Failure> {
    const key = lookup.credential.servedAtMs === undefined ? untried(lookup.id) : lookup.id;
    return this.#parts.downloads.run(key, lookup.waiters, () => this.#hash(lookup, known));
  }

  /** `own`: what this URL had before. `expected`: what it is requested conditionally for. */
  async #hash(
    lookup: Lookup,
    { own, expected }: { readonly own: Version | undefined; readonly expected?: Version },
  ): Promise<Version | Failure> {
    const { source, store, clock, problems } = this.#parts;
    const { id, via, folder, credential, kind, name } = lookup;
    const found = await source.hash(lookup, expected ?? this.#early(lookup));
    if (found.type === "failed") return found;
    if (found.type === "unchanged" && expected) {
      folder.confirmed();
      return expected;
    }
    const { validators, isElsewhere } = found;
    const versions = this.#parts.versions.get(id) ?? [];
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
    if (same?.credential && !isElsewhere) this.#parts.capabilities.join(credential, same.credential);
    const version: Version = {
      outcome: same && same.outcome.mediaType === found.outcome.mediaType ? same.outcome : found.outcome,
      validators,
      via,
      credential: isElsewhere ? undefined : credential,
      hashedAtMs: clock.now(),
      sequence: lookup.sequence,
      changes: folder.changes,
    };
    const others = versions.filter((one) => one !== same && one.via !== via);
    this.#parts.versions.set(id, [version, ...others].slice(0, MAX_VERSIONS));
    if (kind === "vod" && hasValidator(validators)) store?.put(id, version);
    return version;
  }

  /** A URL's bytes are not those that it was given: they were replaced, or they were another URL's. */
  #wasWrong(
    { via, folder, credential, kind, caller }: Lookup,
    given: Version,
    now: Pick<Version, "validators">,
  ): void {
    if (given.via !== via) this.#parts.capabilities.part(credential);
    if (hasValidator(now.validators) && !contradicts(given.validators, now.validators)) folder.misled();
    // One deployment changes many segments.
    if (given.changes === folder.changes)
      folder.changed(kind === "vod" && given.via === via ? caller.address : undefined);
  }

  /** What the segment had before its playlist named it. If the origin confirms that, it saves the download. */
  #early(lookup: Lookup): Version | undefined {
    const { folder, isFinished, isDoubted, mayBeReplaced } = lookup;
    if (!isFinished || folder.isBlind || isDoubted || mayBeReplaced) return undefined;
    const versions = this.#parts.versions.get(idOf({ ...lookup, isFinished: false }));
    return versions?.find(({ validators }) => validators.etag !== undefined);
  }

  /** Unless a digest is in memory, takes that of the segment's live playlist, or one from disk. The origin has to confirm it. */
  async #load(lookup: Lookup): Promise<void> {
    const { versions, capabilities } = this.#parts;
    const { id, kind, name, folder } = lookup;
    const live = versions.has(id) ? [] : (versions.get(idOf({ ...lookup, isFinished: true })) ?? []);
    const current = live.filter(
      ({ changes, hashedAtMs }) =>
        changes === capabilities.folderOf(name, true).changes && hashedAtMs > folder.changedAtMs,
    );
    if (current.length > 0)
      versions.set(
        id,
        current.map((one) => ({ ...one, changes: folder.changes })),
      );
    const stored = kind === "vod" && !versions.has(id) && (await this.#parts.store?.get(id));
    if (stored && !versions.has(id))
      versions.set(id, [{ ...stored, hashedAtMs: Number.NEGATIVE_INFINITY, changes: 0 }]);
  }

  /** A recent download with a credential that is known to get the same bytes. */
  #ofVariant({ id, folder, credential, sequence }: Lookup): Version | undefined {
    const oldestMs = this.#parts.clock.now() - SEGMENT_MAX_AGE_MS;
    return this.#parts.versions
      .get(id)
      ?.find(
        (one) =>
          one.credential?.variant === credential.variant &&
          one.changes === folder.changes &&
          one.hashedAtMs > oldestMs &&
          !isOtherSequence(one.sequence, sequence),
      );
  }
}

/** The key of a download with a credential that the origin has not accepted yet. */
function untried(id: string): string {
  return `untried ${id}`;
}
