import type { Caller } from "./caller.ts";
import type { CommonParts } from "./common-parts.ts";
import { type Failure, failed, isOutage } from "./failure.ts";
import { folderOf } from "./naming.ts";
import type { OriginRequest, OriginResponse } from "./origin-client.ts";
import type { Turn } from "./origin-fetcher.ts";
import { hashFile } from "./origin-folder.ts";
import type { Credential, Folder } from "./origin-habits.ts";
import { type Hashed, PieceDigest } from "./piece-digest.ts";
import type { Section } from "./presentation.ts";
import { withoutQuery } from "./problems.ts";
import { contradicts, hasValidator, type ResponseHead, tagOf } from "./response-head.ts";
import { objection, objectionToBytes } from "./segment-rules.ts";

/** A file or a segment, by one viewer's URL. */
export interface Wanted extends Section {
  /** Its canonical URL. */
  readonly name: string;
  /** `file`: the owner has named it, so it may have any type and headers. The others are segments. */
  readonly kind: "file" | "vod" | "live";
}

export interface Terms extends Pick<Turn, "isUrgent" | "onBytes"> {
  readonly caller: Caller;
  /** An older confirmation is renewed. */
  readonly maxAgeMs: number;
  /** It is for a manifest. All of those share one lane, and leave slots for players. */
  readonly isBulk?: boolean;
  /** By default it may. A mapped URL needs no download. */
  readonly mayDownload?: (() => boolean) | undefined;
  /** A viewer has got other bytes than the known ones, so validators prove nothing. */
  readonly isDoubted?: boolean;
  /** Its name may be in use again, so an equal length proves nothing. */
  readonly mayBeReplaced?: boolean;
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
}

/** `isElsewhere`: it was redirected to a file of another name. */
type Download = Hashed & { readonly type: "hashed" | "unchanged"; readonly isElsewhere: boolean };

/** The reads of the digest cache: from the origin, and from the targets of `--origin-map`. Nothing rejects. */
export class DigestSource {
  readonly #parts: CommonParts;

  constructor(parts: CommonParts) {
    this.#parts = parts;
  }

  isMapped({ url }: Wanted): boolean {
    return this.#parts.origins.mapped(url) !== undefined;
  }

  /** Downloads and hashes it, unless the origin confirms `expected`. */
  async hash(lookup: Lookup, expected: Hashed | undefined): Promise<Download | Failure> {
    const found = await this.#hash(lookup, lookup.url, expected);
    if (found.type !== "failed") lookup.credential.acceptedAtMs = this.#parts.clock.now();
    return found;
  }

  /** Hashes it where its public URL is mapped to. That costs the origin nothing. */
  async readMapped(lookup: Lookup, expected: Hashed | undefined): Promise<Hashed | Failure> {
    const { origins, fetcher, options } = this.#parts;
    const { url, range, kind } = lookup;
    const { mapping, rest = "" } = origins.mapped(url) ?? {};
    const free = { ...lookup, onBytes: undefined };
    if (mapping?.type === "folder") {
      const read = {
        folder: mapping.path,
        rest,
        range,
        expected,
        maxBytes: options.manifestMaxResourceBytes,
      };
      return fetcher.run(url, { ...turnOf(free), isLight: expected !== undefined }, (onBytes) =>
        hashFile({ ...read, onBytes }),
      );
    }
    const found = await this.#hash(free, new URL(mapping?.url + rest), expected);
    if (found.type !== "failed") return { outcome: found.outcome, validators: found.validators };
    // The message would tell any client the internal address.
    const why = found.status ? `HTTP ${found.status}` : found.code;
    const message = `${withoutQuery(lookup.name)} cannot be read from its target in --origin-map (${why}).`;
    return failed(isOutage(found) || kind === "file" ? found.code : "origin-map-mismatch", message);
  }

  /**
   * Checks that the origin serves this URL, without its body. Undefined where that would cost a segment, and the origin
   * has accepted the credential lately.
   */
  async probe(lookup: Lookup): Promise<ResponseHead | Failure | undefined> {
    const { clock, options } = this.#parts;
    const { url, folder, credential } = lookup;
    if (folder.isProbeCostly && clock.now() - credential.acceptedAtMs < options.manifestMaxAgeMs)
      return undefined;
    let response = folder.lacksHead ? undefined : await this.#get(lookup, { url, probe: "HEAD" });
    if (!response || (response.type === "failed" && isRefusedMethod(response))) {
      response = await this.#get(lookup, { url, probe: "GET" });
      folder.lacksHead ||= response.type !== "failed";
      folder.isProbeCostly ||= response.type === "ignored";
    }
    if (response.type === "failed") return response;
    if (isOtherFile(response.url, url))
      return failed(
        "resource-not-media",
        `${withoutQuery(lookup.name)} redirects to another file, such as a sign-in page or a slate.`,
      );
    credential.acceptedAtMs = clock.now();
    return response.head;
  }

  async #hash(lookup: Lookup, url: URL, expected: Hashed | undefined): Promise<Download | Failure> {
    const { range, kind, name } = lookup;
    const validators = hasValidator(expected?.validators) ? expected?.validators : undefined;
    let pieces = new PieceDigest(undefined);
    let start: Uint8Array | undefined;
    const receive = (head: ResponseHead) => {
      pieces = new PieceDigest(head.sizeBytes ?? range?.sizeBytes);
      return (chunk: Uint8Array) => {
        start ??= chunk;
        pieces.write(chunk);
      };
    };
    const response = await this.#get(lookup, { url, range, validators, receive });
    if (response.type === "failed") return response;
    const { head } = response;
    const isElsewhere = isOtherFile(response.url, url);
    if (response.type === "unchanged" && expected && validators) {
      // Any older file passes `If-Modified-Since`, so the origin has to say which one it has.
      const isBare = tagOf(validators) === undefined && head.validators.lastModified === undefined;
      const told = isBare ? await this.#get(lookup, { url, probe: "HEAD" }) : response;
      const isOther = told.type !== "failed" && contradicts(validators, told.head.validators);
      return isOther ? this.#hash(lookup, url, undefined) : { ...expected, type: "unchanged", isElsewhere };
    }
    const digest = await pieces.finish();
    if (kind === "live" && digest.sizeBytes < (range?.sizeBytes ?? 0))
      return failed("resource-missing", `${withoutQuery(name)} does not have this byte range yet.`);
    const outcome = { type: "digested", digest, mediaType: head.mediaType } as const;
    const refusal = kind !== "file" && start && objectionToBytes(start, name);
    return refusal || { type: "hashed", outcome, validators: head.validators, isElsewhere };
  }

  #get(lookup: Lookup, request: Omit<OriginRequest, "maxBytes">): Promise<OriginResponse> {
    const { fetcher, options } = this.#parts;
    const { range, kind } = lookup;
    const maxBytes = Math.min(options.manifestMaxResourceBytes, range?.sizeBytes ?? Number.POSITIVE_INFINITY);
    const inspect = (head: ResponseHead) =>
      kind === "file" ? undefined : objection(head, { ...lookup, options });
    return fetcher.get({ ...request, maxBytes, inspect }, turnOf(lookup));
  }
}

function isOtherFile(one: URL, other: URL): boolean {
  return one.pathname.split("/").at(-1) !== other.pathname.split("/").at(-1);
}

function turnOf({ caller, name, isBulk, isUrgent, onBytes }: Lookup): Turn {
  return { caller, lane: isBulk ? "manifests" : folderOf(name), isUrgent, onBytes };
}

/** Servers that route only GET respond with any of these. */
function isRefusedMethod({ status = 0 }: Failure): boolean {
  return (status >= 400 && status < 500 && status !== 429) || status === 501;
}
