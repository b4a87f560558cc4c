import { minute, second } from "@rivulet/sdk/protocol";
import { type ByteCache, keyFor, shared } from "../common/cache.ts";
import { type Failure, failed, isOfOrigin } from "../common/failure.ts";
import { folderOf } from "../common/naming.ts";
import { quoted, stripQuery, withoutQuery } from "../common/quoting.ts";
import { MAX_JOINS } from "../common/shared-work.ts";
import { notInFolder } from "../origin/mapped-folder.ts";
import type { Mapped, Mapping } from "../origin/origin-map.ts";
import type { ResponseHead } from "../origin/response-head.ts";
import type { Lookup, Waiver } from "./digest-source.ts";
import { accept } from "./origin-capabilities.ts";
import { isSameDigest } from "./piece-digest.ts";
import { fits, idOf, type Version, type VersionParts } from "./versions.ts";

/** A copy by rsync or on NFS lags behind the CDN. A live segment may take this long to appear, within a request's 2 s. */
const MAX_LAG_MS = 1.5 * second;
const POLL_MS = 50;
/** A large audience shares a look at a file that has been at rest. No playlist reaches a viewer so quickly after the next write. */
const SHARED_LOOK_MS = 20;
const AT_REST_MS = second / 4;
/** Less does viewers no harm. */
const REPORTED_LAG_MS = second / 4;
/** A mapping that had a file so lately is not to blame for a missing one. */
const WORKING_MS = 10 * minute;
/** Of a byte range, from the CDN. */
const SAMPLE_BYTES = 1024;

/** Finds the version of a URL below `--origin-map`. The map has the bytes, but not the origin's access control. */
export class MappedVersions {
  readonly #parts: VersionParts;
  /** These three by `pathOf`. */
  readonly #tags = new Map<string, Promise<string | undefined>>();
  readonly #pauses = new Map<string, Promise<void>>();
  /** The first address that missed it. One client can name anything, so the log blames the map only after a second one. */
  readonly #missedBy: ByteCache<string>;
  readonly #seenAtMs = new WeakMap<Version, number>();
  readonly #workedAtMs = new Map<Mapping, number>();

  constructor(parts: VersionParts) {
    this.#parts = parts;
    this.#missedBy = parts.caches.create(parts.cacheBytes, (address) => address.length);
  }

  /** Whether the file in a mapped folder is still the one that was read. */
  async isCurrent(mapped: Mapped, version: Version): Promise<boolean> {
    const nowMs = this.#parts.clock.now();
    if (nowMs - (this.#seenAtMs.get(version) ?? Number.NEGATIVE_INFINITY) < SHARED_LOOK_MS) return true;
    const isSame = (await this.#tagOf(mapped)) === version.validators.etag;
    if (isSame && Date.now() - (version.modifiedAt ?? 0) >= AT_REST_MS) this.#seenAtMs.set(version, nowMs);
    return isSame;
  }

  isAwaited(mapped: Mapped): boolean {
    return this.#pauses.has(pathOf(mapped));
  }

  async find(lookup: Lookup, mapped: Mapped): Promise<Version | Failure> {
    const { source, options, clock } = this.#parts;
    // First, so that a file which the folder lacks costs the CDN nothing.
    if (mapped.mapping.type === "folder")
      while ((await this.#tagOf(mapped)) === undefined)
        if (!(await this.#waitFor(lookup, mapped))) return this.#missing(lookup, mapped);
    const lagMs = clock.now() - lookup.sinceMs;
    const waived = lookup.waiver && (await this.withoutProbe(lookup, mapped, lookup.waiver));
    if (waived) return waived;
    const head = options.manifestRequireToken ? undefined : await source.probe(lookup);
    if (head && "type" in head) return head;
    if (head && head.fileBytes === undefined) return withoutLength(lookup.name);
    const found = await this.#complete(lookup, mapped, head);
    if ("type" in found) return found;
    if (head?.sent && !isSameDigest(head.sent, found.outcome)) return otherThanMapped(lookup.name);
    // A folder has no media types, and the file may have been read without a response of the CDN.
    if (!found.outcome.mediaType)
      Object.assign(found, { outcome: { ...found.outcome, mediaType: head?.mediaType } });
    // That spares it the next probes, which an old segment must not do: a free preview would never end.
    if (head?.sent && lookup.isNewest) lookup.credential.comparedAtMs = clock.now();
    if (head && (!head.sent || lookup.isNewest)) accept(lookup.credential, lookup.name, clock.now());
    this.#workedAtMs.set(mapped.mapping, clock.now());
    if (lagMs >= REPORTED_LAG_MS && this.#isMissedByOthers(lookup, mapped)) this.#reportLag(lookup, lagMs);
    return found;
  }

  /** Undefined if it is missing, or may not be what the CDN has. */
  async withoutProbe(lookup: Lookup, mapped: Mapped, waiver: Waiver): Promise<Version | undefined> {
    const { range } = lookup;
    const found = await this.#read(lookup, mapped, waiver.mediaType);
    if ("type" in found) return undefined;
    const { outcome, modifiedAt } = found;
    const { written } = waiver;
    if (range && outcome.digest.sizeBytes < range.sizeBytes) return undefined;
    if (!written || modifiedAt === undefined) return found;
    // A file of byte ranges keeps growing.
    return modifiedAt >= written.from && (range || modifiedAt <= written.until) ? found : undefined;
  }

  /** Reads it until it has all that the CDN has. */
  async #complete(
    lookup: Lookup,
    mapped: Mapped,
    head: ResponseHead | undefined,
  ): Promise<Version | Failure> {
    const { name, range, kind } = lookup;
    const fileBytes = head?.fileBytes;
    for (;;) {
      const found = await this.#read(lookup, mapped, head?.mediaType);
      if ("type" in found) {
        if (found.code !== "resource-missing") return found;
        if (await this.#waitFor(lookup, mapped)) continue;
        // A wrong path or key looks like a segment that is late, but for all segments.
        const isBucket = mapped.mapping.type === "url" && mapped.mapping.sign !== undefined;
        return isBucket && !this.#isWorking(mapped) ? { ...found, code: "origin-map-mismatch" } : found;
      }
      const { sizeBytes } = found.outcome.digest;
      const lacksRange = kind === "live" && sizeBytes < (range?.sizeBytes ?? 0);
      if (!lacksRange && fits(lookup, found, fileBytes)) {
        if (!range || fileBytes === undefined || fileBytes === found.fileBytes) return found;
        return kind === "live" ? this.#sample(lookup, mapped, found) : otherThanMapped(name);
      }
      const isShorter = lacksRange || (range?.offset ?? 0) + sizeBytes < (fileBytes ?? 0);
      if (isShorter && (await this.#waitFor(lookup, mapped))) continue;
      const isGrowing = (found.modifiedAt ?? 0) > Date.now() - (this.#parts.clock.now() - lookup.sinceMs);
      return lacksRange || isGrowing ? notYet(name) : otherThanMapped(name);
    }
  }

  /** A file that grows has no length to compare. A slate reaches beyond a range's end too, but has other bytes there. */
  async #sample(lookup: Lookup, mapped: Mapped, found: Version): Promise<Version | Failure> {
    const { source } = this.#parts;
    const { sizeBytes } = found.outcome.digest;
    const end = (lookup.range?.offset ?? 0) + sizeBytes;
    const length = Math.min(SAMPLE_BYTES, sizeBytes);
    const sample = { ...lookup, range: { offset: end - length, sizeBytes: length }, onBytes: undefined };
    const [sent, read] = await Promise.all([
      source.hash(sample, undefined),
      source.readMapped(sample, mapped),
    ]);
    if (sent.type === "failed") return sent;
    if ("type" in read) return read;
    return isSameDigest(sent.outcome, read.outcome) ? found : otherThanMapped(lookup.name);
  }

  async #read(lookup: Lookup, mapped: Mapped, mediaType: string | undefined): Promise<Version | Failure> {
    const { source, versions, downloads, clock } = this.#parts;
    const { via, folder, waiters } = lookup;
    const isFolder = mapped.mapping.type === "folder";
    // A query makes no other file of one in a folder.
    const id = isFolder ? idOf({ ...lookup, name: stripQuery(lookup.name) }) : lookup.id;
    for (let joins = 0; joins < MAX_JOINS; joins++) {
      const [known] = versions.get(id) ?? [];
      if (known && isFolder && (await this.isCurrent(mapped, known))) return known;
      const result = downloads.has(id) ? await downloads.join(id, waiters) : undefined;
      if (!result) break;
      // The first one began before this lookup did.
      if (joins > 0 && (!("type" in result) || isOfOrigin(result))) return result;
    }
    const [last] = versions.get(id) ?? [];
    return downloads.run(id, waiters, async () => {
      const read = await source.readMapped(lookup, mapped, last);
      if ("type" in read) return read;
      if (!isFolder && last?.changes === folder.changes && !isSameDigest(last.outcome, read.outcome))
        folder.changed();
      const outcome = { ...read.outcome, mediaType: mediaType ?? read.outcome.mediaType };
      const version = { ...read, outcome, via, hashedAtMs: clock.now(), changes: folder.changes };
      versions.set(id, [version]);
      return version;
    });
  }

  #tagOf(mapped: Mapped): Promise<string | undefined> {
    const { mapping, rest } = mapped;
    return shared(this.#tags, pathOf(mapped), async () =>
      mapping.type === "folder" ? mapping.folder.tagOf(rest) : undefined,
    );
  }

  /** Pauses until the next attempt. False if there is none: only a live segment that a player needs is waited for. */
  async #waitFor({ kind, isUrgent, sinceMs, caller }: Lookup, mapped: Mapped): Promise<boolean> {
    const { clock } = this.#parts;
    const path = pathOf(mapped);
    if (kind !== "live" || !isUrgent || clock.now() - sinceMs >= MAX_LAG_MS) return false;
    if (!this.#pauses.has(path) && caller.charge()) return false;
    await shared(this.#pauses, path, () => new Promise((resolve) => void clock.after(POLL_MS, resolve)));
    return true;
  }

  #isWorking({ mapping }: Mapped): boolean {
    return this.#parts.clock.now() - (this.#workedAtMs.get(mapping) ?? Number.NEGATIVE_INFINITY) < WORKING_MS;
  }

  #missing(lookup: Lookup, mapped: Mapped): Failure {
    const { problems } = this.#parts;
    if (!this.#isWorking(mapped)) return notInFolder(mapped.rest, "is not");
    const message =
      `${withoutQuery(lookup.name)} is missing from the folder of --origin-map, which has other files. ` +
      `If the folder is a copy, it is incomplete or more than ${MAX_LAG_MS / second} s late.`;
    if (this.#isMissedByOthers(lookup, mapped)) problems.report(`missing ${mapped.mapping.prefix}`, message);
    return failed("resource-missing", message);
  }

  #isMissedByOthers({ caller, waiters, isUrgent }: Lookup, mapped: Mapped): boolean {
    if (!isUrgent) return false;
    const key = keyFor(pathOf(mapped));
    const first = this.#missedBy.get(key) ?? caller.address;
    this.#missedBy.set(key, first);
    return first !== caller.address || waiters.addresses.size > 1;
  }

  #reportLag({ name, mapped }: Lookup, lagMs: number): void {
    this.#parts.problems.report(
      `late ${mapped?.mapping.prefix}`,
      `the folder of --origin-map is late: a segment of ${quoted(folderOf(name))} appeared ${Math.round(lagMs)} ms after viewers ` +
        "requested it. Run the server beside the packager, or map the packager's URL instead.",
    );
  }
}

function pathOf({ mapping, rest }: Mapped): string {
  return mapping.prefix + stripQuery(rest);
}

function notYet(name: string): Failure {
  return failed("resource-missing", `${withoutQuery(name)} is still being written.`);
}

function otherThanMapped(name: string): Failure {
  return failed(
    "origin-map-mismatch",
    `${withoutQuery(name)} has another size or other bytes than its file under --origin-map. ` +
      "Check the mapping's prefix and target, and whether the CDN has failed over to another encoder.",
  );
}

function withoutLength(name: string): Failure {
  return failed(
    "origin-map-mismatch",
    `${withoutQuery(name)} comes without a length, so it cannot be compared with its file under --origin-map. ` +
      "Have the CDN send Content-Length, or use --origins.",
  );
}
