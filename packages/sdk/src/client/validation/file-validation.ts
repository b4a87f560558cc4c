import { equalBytes, toBase64Url } from "../../base/bytes.ts";
import { isTransientStatus } from "../../base/http.ts";
import type { Origin } from "../../platform/origin/port.ts";
import { isSegment, type PlainGet } from "../http.ts";
import type { ManifestIndex } from "../manifest/manifest-index.ts";
import { loadManifest, type ManifestFile, withCache } from "../manifest/manifest-loader.ts";
import type { CheckedOptions } from "../options.ts";
import { pageNotes } from "../page-notes.ts";
import type { PageStorage } from "../page-storage.ts";
import {
  type ConfirmedHead,
  confirms,
  headersOf,
  isKnownFresh,
  isProved,
  mayBeStale,
} from "./confirmation.ts";
import { probe } from "./probe.ts";
import type { RecentRecords } from "./recent-records.ts";
import { compareResponse, type Described, type ResponseHead } from "./response-match.ts";
import type { UploadChecks } from "./upload-checks.ts";

/** The headers that say which version a response has, and how long it is fresh. */
const KEPT_HEADERS = /^(age|cache-control|date|etag|expires|last-modified)$/;

export interface FileValidationParts {
  readonly options: CheckedOptions;
  readonly file: ManifestFile;
  readonly manifest: ManifestIndex;
  readonly origin: Origin;
  readonly uploads: Pick<UploadChecks, "succeeded">;
  readonly confirmed: RecentRecords<ConfirmedHead>;
  readonly storage: PageStorage | undefined;
}

/** Validates with the origin that a request outside the Service Worker would get the listed file, as the Service Worker does. */
export class FileValidation {
  readonly #parts: FileValidationParts;
  /** Concurrent validations share a request. Its result is not reused, as a rollback may come at any time. */
  #published: ReturnType<typeof loadManifest> | undefined;
  /** Whether each file was in the store before this page first requested it. */
  readonly #wasStored = new Map<number, boolean>();

  constructor(parts: FileValidationParts) {
    this.#parts = parts;
  }

  /** The Service Worker validates its own requests, the rest of a response has been, and a guarded page has its token. */
  applies(request: PlainGet): boolean {
    const { options, origin, manifest } = this.#parts;
    if (!origin.send || options.authHeaders || manifest.geometry.isGrowing) return false;
    return request.caller !== "worker" && !request.isRest && !isSegment(request);
  }

  /** Call before the engine gets a request. */
  requested(resource: number, isStored: boolean): void {
    const { confirmed } = this.#parts;
    if (!confirmed.isNew || this.#wasStored.has(resource)) return;
    this.#wasStored.set(resource, isStored);
    // Peers may now fill the store with what the origin has not confirmed.
    if (!isStored) confirmed.save();
  }

  /** Releases up to 0.7.0 recorded no confirmations. What they stored was given to the page, unless they prefetched it. */
  #isOfEarlierRelease(resource: number): boolean {
    return this.#wasStored.get(resource) === true && !this.#parts.storage?.read("prefetched");
  }

  /** Whether the store and peers may serve the request. `isPlaying`: a player has begun with the file. */
  async admits(resource: number, request: PlainGet, isPlaying: boolean): Promise<boolean> {
    const { origin, uploads, options } = this.#parts;
    const { url, init, signal = null } = request;
    const listed = this.#describe(resource);
    const known = this.#parts.confirmed.get(this.#keyOf(resource));
    const isForced = init?.cache === "no-cache";
    if (known && (isPlaying || (!isForced && isKnownFresh(known, url)))) return true;
    const earlier = known && headersOf(known);
    // Beside the probe, unless the ETag will probably do.
    const listing = earlier?.has("etag") ? undefined : this.#isStillListed(resource);
    const head = await probe(origin, { url, sizeBytes: listed.sizeBytes, init: { ...init, signal } });
    if (!head || isTransientStatus(head.status))
      return !isForced && (known ? mayBeStale(known) : this.#isOfEarlierRelease(resource));
    const isCurrent = () => listing ?? this.#isStillListed(resource);
    if (!(await confirms(head, listed, { earlier, isCurrent, patienceMs: options.patienceMs }))) {
      if (head.status === 206 || head.status === 416) this.differs(resource);
      return false;
    }
    this.record(resource, head);
    uploads.succeeded(resource, request);
    return true;
  }

  /** Whether a response has the listed length, but is newer than the manifest. Its end may then differ. */
  mayBeEdited(resource: number, head: ResponseHead): boolean {
    return (
      compareResponse(head, this.#describe(resource), isProved(head.headers, undefined)) === "same-length"
    );
  }

  /** For the advice on why the page saves nothing. */
  differs(resource: number): void {
    pageNotes().bypassed ??= { url: this.#parts.manifest.listedUrl(resource), bypass: "differs" };
  }

  /** The origin has confirmed the file with these headers, or sent all of it. */
  record(resource: number, { headers }: ResponseHead): void {
    const kept = [...headers].filter(([name]) => KEPT_HEADERS.test(name));
    this.#parts.confirmed.set(this.#keyOf(resource), { headers: kept, saidAt: Date.now() });
  }

  /** Not by the requested URL, whose query may be a credential. */
  #keyOf(resource: number): string {
    const { manifest } = this.#parts;
    return `${manifest.listedUrl(resource)} ${toBase64Url(manifest.resource(resource).root)}`;
  }

  #describe(resource: number): Described {
    const { manifest } = this.#parts;
    const { publishedAt } = manifest;
    return {
      ...manifest.resource(resource),
      listedUrl: manifest.listedUrl(resource),
      publishedAt,
      isOptedIn: true,
    };
  }

  /** An app keeps its manifest across deployments, so a newer one counts too if it lists the same file. */
  async #isStillListed(resource: number): Promise<boolean> {
    const { file, manifest } = this.#parts;
    const { url = file.url, content } = manifest.version ?? {};
    const { path, root } = manifest.resource(resource);
    this.#published ??= loadManifest(withCache({ ...file, url }, "no-cache")).finally(() => {
      this.#published = undefined;
    });
    const published = await this.#published.catch(() => undefined);
    if (!published) return false;
    const { resources } = published.manifest;
    return (
      published.content === content ||
      resources.some((one) => one.path === path && equalBytes(one.root, root))
    );
  }
}
