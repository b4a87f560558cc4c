import { equalBytes } from "../../base/bytes.ts";
import { isTransientStatus } from "../../base/http.ts";
import { second } from "../../base/time.ts";
import { storedUrl } from "../../content/decoded-files.ts";
import type { Input } from "../../engine/io.ts";
import { MAX_COPIES } from "../../engine/peers/local-files.ts";
import { say } from "../../platform/console.ts";
import type { Origin } from "../../platform/origin/port.ts";
import { resultWithin } from "../../platform/timers.ts";
import { isCrossOrigin, keyOf } from "../../platform/urls.ts";
import { loginRequired } from "../../protocol/advice/file-advice.ts";
import type { PlainGet } from "../http.ts";
import type { ManifestIndex } from "../manifest/manifest-index.ts";
import type { CheckedOptions } from "../options.ts";
import { pageNotes } from "../page-notes.ts";
import { probe } from "./probe.ts";
import type { RecentRecords } from "./recent-records.ts";
import { statedLength } from "./response-match.ts";

/** Peers' requests are held meanwhile. After this time they are rejected, and a late success offers the file again. */
const CHECK_WITHIN_MS = 2 * second;
/** The same on a site whose visitors wait at least this long for peers. */
const PATIENT_WITHIN_MS = 8 * second;

/** Only HLS and DASH use these. A viewer without an engine stores segments, and leaves no record of their track. */
const SEGMENT_NAME = /(\d\.ts|\.m4s|\.cmf[av])$/;

/** A guarded page admits its peers by their tokens instead. */
export function checksFiles({ authHeaders, shareBehindLogin }: CheckedOptions): boolean {
  return !authHeaders && !shareBehindLogin;
}

export interface UploadChecksParts {
  readonly options: CheckedOptions;
  readonly manifest: ManifestIndex;
  readonly origin: Origin;
  readonly input: (input: Input) => void;
  /** By `trackOf`. */
  readonly playedTracks: RecentRecords<true>;
}

/**
 * Tells the engine which of a manifest's files it may upload: those that a request without credentials gets. A player's segments
 * are exempt, because each viewer checks its own access to them.
 */
export class UploadChecks {
  readonly #parts: UploadChecksParts;
  /** By URL, so that none is requested twice. */
  readonly #results = new Map<string, Promise<boolean>>();
  /** Those of them that seem to need a login. */
  readonly #refused = new Set<string>();
  readonly #allowed = new Set<number>();
  readonly #withheld = new Set<number>();

  constructor(parts: UploadChecksParts) {
    this.#parts = parts;
  }

  /** A peer wants the file. */
  async check(resource: number): Promise<void> {
    if (!this.#parts.origin.send || this.#isSegment(resource)) return this.allow(resource);
    const checking = this.#isPublic(resource);
    const isPatient = (this.#parts.options.patienceMs ?? 0) >= PATIENT_WITHIN_MS;
    if (!(await resultWithin(isPatient ? PATIENT_WITHIN_MS : CHECK_WITHIN_MS, checking))) {
      this.#withheld.add(resource);
      this.#report(resource, false);
    }
    if (await checking) return this.allow(resource);
    const url = this.#urlsOf(resource).find((one) => this.#refused.has(one));
    if (!url) return;
    const advice = loginRequired(url);
    pageNotes().advice ??= advice;
    say(advice.cause, `${advice.why} ${advice.fix}`);
  }

  /** A player has requested the file as a segment. `isRange`: then it has a whole track. */
  played(resource: number, isRange: boolean): void {
    const { manifest, playedTracks } = this.#parts;
    if (!this.#isNeeded) return;
    this.allow(resource);
    if (this.#isSegment(resource)) return;
    const url = manifest.listedUrl(resource);
    playedTracks.set(isRange ? url : trackOf(url), true);
    for (const other of this.#withheld) if (this.#isSegment(other)) this.allow(other);
  }

  /** The origin has responded to this request with the listed file, past the HTTP cache. That may spare the check. */
  succeeded(resource: number, { url, init }: Pick<PlainGet, "url" | "init">): void {
    const { credentials = "same-origin" } = init ?? {};
    const isAnonymous = credentials === "omit" || (credentials === "same-origin" && isCrossOrigin(url));
    // Any other URL may be signed.
    if (isAnonymous && this.#urlsOf(resource).includes(keyOf(url))) this.allow(resource);
  }

  allow(resource: number): void {
    if (!this.#isNeeded || this.#allowed.has(resource)) return;
    this.#allowed.add(resource);
    this.#report(resource, true);
  }

  get #isNeeded(): boolean {
    return checksFiles(this.#parts.options) && !this.#parts.manifest.geometry.isGrowing;
  }

  #report(resource: number, mayUpload: boolean): void {
    this.#parts.input({ type: "file-checked", content: this.#parts.manifest.content, resource, mayUpload });
  }

  #isSegment(resource: number): boolean {
    const { manifest, playedTracks } = this.#parts;
    const url = manifest.listedUrl(resource);
    return SEGMENT_NAME.test(url) || Boolean(playedTracks.get(url) ?? playedTracks.get(trackOf(url)));
  }

  /** The same bytes may be public on a mirror, or under another path. */
  async #isPublic(resource: number): Promise<boolean> {
    const { manifest } = this.#parts;
    const { root } = manifest.resource(resource);
    if (await this.#isServed(resource)) return true;
    const { first, end } = manifest.geometry.indices;
    for (let other = first, copies = 0; other < end && copies < MAX_COPIES; other++) {
      if (!equalBytes(manifest.resource(other).root, root)) continue;
      if (await this.#isServed(other)) return true;
      copies++;
    }
    return false;
  }

  async #isServed(resource: number): Promise<boolean> {
    const { manifest } = this.#parts;
    const { sizeBytes } = manifest.resource(
      manifest.find(storedUrl(manifest.listedUrl(resource))) ?? resource,
    );
    for (const url of this.#urlsOf(resource)) {
      const result = this.#results.get(url) ?? this.#request(url, sizeBytes);
      this.#results.set(url, result);
      if (await result) return true;
    }
    return false;
  }

  #urlsOf(resource: number): string[] {
    const { manifest } = this.#parts;
    const url = storedUrl(manifest.listedUrl(resource));
    const { folder = "", mirrors = [] } = manifest.rules ?? {};
    const mirrored = url.startsWith(folder) ? mirrors.map((one) => one + url.slice(folder.length)) : [];
    return [url, ...mirrored].map(keyOf);
  }

  /** Without credentials, a browser also ignores the response's cookies, and shows no login prompt. */
  async #request(url: string, sizeBytes: number): Promise<boolean> {
    const head = await probe(this.#parts.origin, { url, sizeBytes, init: { credentials: "omit" } });
    const status = head?.status ?? 0;
    if (head && (status === 200 || status === 206) && statedLength(head) === String(sizeBytes)) return true;
    // A redirect to another site's login fails as the network does. These show a replaced file, a deleted one, or an outage.
    if (![206, 404, 416].includes(status) && !isTransientStatus(status)) this.#refused.add(url);
    return false;
  }
}

/** The same for all files whose names differ only in their numbers. A looser rule would exempt other files from their check. */
function trackOf(url: string): string {
  return url.replace(/\d+(?=[^/]*$)/g, "#");
}
