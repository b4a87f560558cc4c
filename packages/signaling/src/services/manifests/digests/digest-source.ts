import type { Caller } from "../common/caller.ts";
import { type Failure, type FailureCode, failed, isMissing, isOutage, RETRY_MS } from "../common/failure.ts";
import { folderOf } from "../common/naming.ts";
import { withoutQuery } from "../common/quoting.ts";
import type { Section } from "../common/section.ts";
import type { Waiters } from "../common/shared-work.ts";
import { bucketAdvice, mayBeAbsent } from "../origin/bucket-errors.ts";
import type { CommonParts } from "../origin/common-parts.ts";
import { MAX_SHORT_TEXT_BYTES, notMedia, privateName, tooShort } from "../origin/disclosure.ts";
import type { MappedFolder } from "../origin/mapped-folder.ts";
import type { OriginRequest, OriginResponse } from "../origin/origin-client.ts";
import type { Turn } from "../origin/origin-fetcher.ts";
import { type Mapped, targetRequest } from "../origin/origin-map.ts";
import {
  contradicts,
  hasValidator,
  type ResponseHead,
  strongValidators,
  tagOf,
} from "../origin/response-head.ts";
import { consentLeftMs } from "./access.ts";
import { accept, type Credential, type Folder } from "./origin-capabilities.ts";
import { type Digested, type Hashed, PieceDigest } from "./piece-digest.ts";
import { objection, objectionToBytes } from "./segment-rules.ts";

/** A file or a segment, by one viewer's URL. */
export interface Wanted extends Section {
  /** Its canonical URL. */
  readonly name: string;
  /** `file`: the owner has named it, so it may have any type and headers. The others are segments. */
  readonly kind: "file" | "vod" | "live";
  /** A live playlist has named it, so it is complete. */
  readonly isFinished?: boolean;
  /** See `NamedSegment.sequence`. */
  readonly sequence?: number | undefined;
}

export interface Terms extends Pick<Turn, "isUrgent" | "onBytes"> {
  readonly caller: Caller;
  /** An older confirmation is renewed. */
  readonly maxAgeMs: number;
  /** A client has chosen the URL, not a playlist. The segment may be unfinished, or not there yet. */
  readonly isNamed?: boolean;
  /** The track whose playlist has named it too. That says nothing for other tracks, since a site's users may upload playlists. */
  readonly track?: string;
  /** That playlist has not ended, and has it among its newest. */
  readonly isNewest?: boolean;
  /** It is for a manifest. All of those share one lane, and leave slots for players. */
  readonly isBulk?: boolean;
  /** By default it may. A mapped URL needs no download. */
  readonly mayDownload?: (() => boolean) | undefined;
  /** A viewer has got other bytes than the known ones, so validators prove nothing. */
  readonly isDoubted?: boolean;
  /** Its name may be in use again, so an equal length proves nothing. */
  readonly mayBeReplaced?: boolean;
  /** No player waits for it yet. */
  readonly isAhead?: boolean;
  readonly waiver?: Waiver | undefined;
}

/** The viewer may have the hashes of a mapped segment, so the origin needs no request. */
export interface Waiver {
  /** By its live playlist, in ms since the epoch. In a copy, an older file may be of another broadcast, and a newer one unfinished. */
  readonly written?: { readonly from: number; readonly until: number };
  /** As the origin has sent it. */
  readonly mediaType?: string | undefined;
}

/** One call of the cache. */
export interface Lookup extends Wanted, Terms {
  /** Of the name and the range. */
  readonly id: string;
  /** Of the whole URL and the range. */
  readonly via: string;
  /** Of all that the origin sees of the request; `fileKey` without the range. */
  readonly key: string;
  readonly fileKey: string;
  readonly folder: Folder;
  readonly credential: Credential;
  readonly mapped: Mapped | undefined;
  readonly waiters: Waiters;
  readonly sinceMs: number;
}

/** `isElsewhere`: it was redirected to a file of another name. */
type Download = Hashed & { readonly type: "hashed" | "unchanged"; readonly isElsewhere: boolean };

/** `sent`: the body of a response without a length, whose size is then `fileBytes`. */
export type Probed = ResponseHead & { readonly sent?: Digested };

/** `isOfTarget`: of an origin map, whose headers say nothing about who may have the bytes. */
type Request = Omit<OriginRequest, "maxBytes"> & { readonly isOfTarget?: boolean };

/** The reads of the digest cache: from the origin, and from the targets of `--origin-map`. Nothing rejects. */
export class DigestSource {
  readonly #parts: CommonParts;

  constructor(parts: CommonParts) {
    this.#parts = parts;
  }

  /** Set if its name alone rules it out. */
  withheld(lookup: Lookup): Failure | undefined {
    const { url, kind, mapped } = lookup;
    if (kind === "file" && !this.#isPrivileged(lookup)) return undefined;
    return privateName(mapped?.rest ?? url.pathname, kind !== "file");
  }

  /** Downloads and hashes it, unless the origin confirms `expected`. */
  async hash(lookup: Lookup, expected: Hashed | undefined): Promise<Download | Failure> {
    const found = await this.#hash(lookup, { url: lookup.url }, expected);
    if (found.type !== "failed") accept(lookup.credential, lookup.name, this.#parts.clock.now());
    return found;
  }

  /** Hashes it where its public URL is mapped to. That costs the origin nothing. */
  async readMapped(lookup: Lookup, { mapping, rest }: Mapped, expected?: Hashed): Promise<Hashed | Failure> {
    const { kind } = lookup;
    const free = { ...lookup, onBytes: undefined };
    if (mapping.type === "folder") return this.#hashFile(free, mapping.folder, rest);
    const found = await this.#hash(free, { ...targetRequest(mapping, rest), isOfTarget: true }, expected);
    if (found.type !== "failed")
      return { outcome: found.outcome, validators: found.validators, fileBytes: found.fileBytes };
    if (found.code === "resource-withheld") return found;
    // The message would tell any client the internal address.
    const { status, bucketCode } = found;
    const why = status ? `HTTP ${status} ${bucketCode ?? ""}`.trim() : found.code;
    const advice = mapping.sign ? bucketAdvice(found) : undefined;
    const message = `${withoutQuery(lookup.name)} cannot be read from its target in --origin-map (${why}). ${advice ?? ""}`;
    const failure = (code: FailureCode) => ({ ...failed(code, message.trim()), bucketCode });
    const isAbsent = mapping.sign && status && status !== 416 ? mayBeAbsent(found) : isMissing(found);
    if (kind === "live" && isAbsent) return failure("resource-missing");
    return failure(isOutage(found) || kind === "file" ? found.code : "origin-map-mismatch");
  }

  /**
   * Checks that the origin serves this URL, if possible without its body. Undefined where that would cost a segment, and the origin
   * has accepted the credential lately.
   */
  async probe(lookup: Lookup): Promise<Probed | Failure | undefined> {
    const { clock } = this.#parts;
    const { url, folder, credential, mapped, kind, range, isNewest } = lookup;
    const holds = (acceptedAtMs?: number) =>
      consentLeftMs({ by: "same-signature", acceptedAtMs }, this.#parts) > 0;
    // Without a length, only its bytes tell a live segment from a slate. For VOD that would cost all that peers save.
    const mayCompare = mapped !== undefined && kind === "live" && !range;
    const isCostly = folder.isProbeCostly || (mayCompare && holds(credential.comparedAtMs));
    if (isCostly && holds(credential.acceptedAtMs)) return undefined;
    if (
      mayCompare &&
      !isNewest &&
      clock.now() - (credential.sampledAtMs ?? Number.NEGATIVE_INFINITY) < RETRY_MS
    )
      return failed(
        "resource-missing",
        `${withoutQuery(lookup.name)} has no length, and is not among its playlist's newest.`,
      );
    const body = new PieceDigest(undefined);
    let response = folder.lacksHead ? undefined : await this.#get(lookup, { url, probe: "HEAD" });
    // HEAD may leave out the length (RFC 9110 §9.3.2), which alone tells a mapped file from a refusal with status 200.
    const lacksLength =
      response?.type === "probed" && response.head.fileBytes === undefined && mapped !== undefined;
    if (!response || lacksLength || (response.type === "failed" && isRefusedMethod(response))) {
      const receive = () => (chunk: Uint8Array) => body.write(chunk);
      response = await this.#get(lookup, { url, probe: "GET", ...(mayCompare && { receive }) });
      const isServed = response.type !== "failed" && !lacksLength;
      folder.lacksHead ||= isServed;
      folder.isProbeCostly ||= isServed && response.type === "ignored";
    }
    if (response.type === "failed") return response;
    if (isOtherFile(response.url, url))
      return failed(
        "resource-not-media",
        `${withoutQuery(lookup.name)} redirects to another file, such as a sign-in page or a slate.`,
      );
    // S3 sends an object as it was stored. The length is then not that of what a page gets.
    if (response.head.coding !== "identity")
      return failed(
        "content-encoded",
        `${withoutQuery(lookup.name)} is compressed despite Accept-Encoding: identity.`,
      );
    if (response.type !== "complete") return response.head;
    if (!isNewest) credential.sampledAtMs = clock.now();
    const sent = { type: "digested", digest: await body.finish(), mediaType: undefined } as const;
    return { ...response.head, fileBytes: body.sizeBytes, sent };
  }

  #hashFile(lookup: Lookup, folder: MappedFolder, rest: string): Promise<Hashed | Failure> {
    const { fetcher, options } = this.#parts;
    return fetcher.run(lookup.url, { ...turnOf(lookup), isLocal: true }, async (count) => {
      let pieces = new PieceDigest(0);
      const receive = (sizeBytes: number) => {
        pieces = new PieceDigest(sizeBytes);
        count(sizeBytes);
        return (chunk: Uint8Array) => pieces.write(chunk);
      };
      const maxBytes = options.manifestMaxResourceBytes;
      const file = await folder.read(rest, { range: lookup.range, maxBytes, receive });
      if ("type" in file) return file;
      return (
        this.#objection(lookup, pieces) ?? {
          outcome: { type: "digested", digest: await pieces.finish(), mediaType: undefined },
          validators: { etag: file.tag, lastModified: undefined },
          fileBytes: file.sizeBytes,
          modifiedAt: file.modifiedAt,
        }
      );
    });
  }

  async #hash(
    lookup: Lookup,
    target: Pick<Request, "url" | "sign" | "isOfTarget">,
    expected: Hashed | undefined,
  ): Promise<Download | Failure> {
    const { url, isOfTarget = false } = target;
    const { range, kind, name } = lookup;
    const validators = hasValidator(expected?.validators) ? expected?.validators : undefined;
    let pieces = new PieceDigest(undefined);
    const receive = (head: ResponseHead) => {
      pieces = new PieceDigest(head.sizeBytes ?? range?.sizeBytes);
      return (chunk: Uint8Array) => pieces.write(chunk);
    };
    const response = await this.#get(lookup, { ...target, range, validators, receive });
    if (response.type === "failed") return response;
    const { head } = response;
    const isElsewhere = isOtherFile(response.url, url);
    if (response.type === "unchanged" && expected && validators) {
      // Any older file passes `If-Modified-Since`, so the origin has to say which one it has.
      const isBare = tagOf(validators) === undefined && head.validators.lastModified === undefined;
      const told = isBare ? await this.#get(lookup, { url, isOfTarget, probe: "HEAD" }) : response;
      const isOther = told.type !== "failed" && contradicts(validators, told.head.validators);
      return isOther
        ? this.#hash(lookup, target, undefined)
        : { ...expected, type: "unchanged", isElsewhere };
    }
    const digest = await pieces.finish();
    if (kind === "live" && digest.sizeBytes < (range?.sizeBytes ?? 0))
      return failed("resource-missing", `${withoutQuery(name)} does not have this byte range yet.`);
    const outcome = { type: "digested", digest, mediaType: head.mediaType } as const;
    const refusal = this.#objection(lookup, pieces);
    // By its type, a short file may turn out to be a playlist.
    if (refusal) return { ...refusal, mediaType: head.mediaType };
    const kept = lookup.isNamed ? strongValidators(head) : head.validators;
    return { type: "hashed", outcome, validators: kept, fileBytes: head.fileBytes, isElsewhere };
  }

  #objection(lookup: Lookup, { start, sizeBytes }: PieceDigest): Failure | undefined {
    const { name, kind, mapped, range } = lookup;
    const mayBeText = !range && sizeBytes > MAX_SHORT_TEXT_BYTES;
    const isPrivileged = this.#isPrivileged(lookup);
    if (kind !== "file")
      return objectionToBytes(start, name) ?? (isPrivileged ? notMedia(start, name, mayBeText) : undefined);
    // Without tokens the origin has shown that it serves the file to this viewer.
    const isUnseen = mapped ? this.#parts.options.manifestRequireToken : isPrivileged;
    return isUnseen && notMedia(start, name) ? tooShort(sizeBytes, name) : undefined;
  }

  /** Whether the service may read more there than the public. */
  #isPrivileged({ url }: Lookup): boolean {
    return (
      this.#parts.origins.mapped(url) !== undefined || this.#parts.credentials?.get(url.origin) !== undefined
    );
  }

  #get(lookup: Lookup, { isOfTarget = false, ...request }: Request): Promise<OriginResponse> {
    const { fetcher, options } = this.#parts;
    const { range, kind } = lookup;
    const maxBytes = Math.min(options.manifestMaxResourceBytes, range?.sizeBytes ?? Number.POSITIVE_INFINITY);
    const inspect = (head: ResponseHead) =>
      kind === "file" ? undefined : objection(head, { ...lookup, options, isOfTarget });
    return fetcher.get({ ...request, maxBytes, inspect }, turnOf(lookup));
  }
}

function isOtherFile(one: URL, other: URL): boolean {
  return one.pathname.split("/").at(-1) !== other.pathname.split("/").at(-1);
}

function turnOf({ caller, waiters, name, folder, isBulk, isUrgent, track, onBytes }: Lookup): Turn {
  return {
    caller,
    addresses: waiters.addresses,
    lane: isBulk ? "manifests" : folderOf(name),
    isUrgent,
    isKnown: Number.isFinite(folder.servedAtMs),
    isReserved: track !== undefined,
    onBytes,
  };
}

/** Servers that route only GET respond with any of these. */
function isRefusedMethod({ status = 0 }: Failure): boolean {
  return (status >= 400 && status < 500 && status !== 429) || status === 501;
}
