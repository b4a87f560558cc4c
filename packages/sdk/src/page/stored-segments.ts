// `rivulet-stored.js`, for a returning viewer. What peers have sent is not in the HTTP cache, and a lone page has no engine.

import { equalBytes, toHex } from "../base/bytes.ts";
import { dropOldest } from "../base/drop-oldest.ts";
import { plainGet } from "../client/http.ts";
import { mayStore } from "../client/may-store.ts";
import { asRange, rangeAt, rangeOf } from "../client/media/byte-ranges.ts";
import { canonicalNames, playlistOrFolder } from "../client/media/canonical-names.ts";
import type { SegmentInit } from "../client/media/segment-copy.ts";
import type { GivenOptions } from "../client/options.ts";
import { pageStorage } from "../client/page-storage.ts";
import type { Playback, RivuletRequestInit } from "../client/playback.ts";
import { type ByteRange, planResponse, respond } from "../client/response.ts";
import type { Account } from "../client/stats/account.ts";
import type { WaitingPresence } from "../client/waiting-plugin.ts";
import type { FileHashes } from "../content/manifest.ts";
import { withoutPlayerParameters } from "../content/stream-urls.ts";
import { throwIfAborted } from "../platform/abort.ts";
import { sha256 } from "../platform/crypto.ts";
import { hasOtherLoader, type Versioned } from "../platform/other-release.ts";
import { SEGMENT } from "../platform/store/indexeddb-records.ts";
import { readPieces } from "../platform/store/listed-files.ts";
import { openSegmentIndex } from "../platform/store/segment-index.ts";
import { resultWithin } from "../platform/timers.ts";
import type { ManifestServiceInfo } from "../protocol/signaling/index.ts";
import { hashFile } from "../segments/file-hashes.ts";
import { type GroupedSegment, TitleIndex } from "../segments/stored/title-index.ts";
import { TrackSamples } from "../segments/track-samples.ts";
import type { HeldSegment, HeldSegments } from "./presence/held-segments.ts";

export { VERSION as version } from "../base/version.ts";

/** A busy disk delays a segment's bytes by no more than this. */
const READ_MS = 1000;
const MAX_TITLES = 8;

/** See `Visit`. */
interface StoredVisit extends Versioned {
  readonly options: GivenOptions;
  readonly page: { readonly signal: AbortSignal };
  readonly account: Account;
  readonly held: Pick<HeldSegments, "latest">;
  readonly waiting: { readonly presence: Pick<WaitingPresence, "welcome"> } | undefined;
  storedTracks: Map<string, readonly [url: string, Playback | undefined]> | undefined;
  onHeld: (() => void) | undefined;
  fetchSegment(url: string, init: SegmentInit): Promise<Response>;
  stored: ((url: string, init: RivuletRequestInit) => Promise<Response | undefined>) | undefined;
}

/** Serves segments from the store, once one that the player has loaded itself shows that their title is unchanged. */
export function serveStored(visit: StoredVisit): void {
  if (hasOtherLoader(visit) || !mayStore(visit.options)) return;
  const reader = new StoredReader(visit);
  visit.stored = async (url, init) => {
    const response = await reader.fetch(url, init).catch(() => undefined);
    throwIfAborted(init.signal);
    return response;
  };
}

class StoredReader {
  readonly #visit: StoredVisit;
  readonly #lasting = { index: openSegmentIndex(), storage: pageStorage };
  readonly #titles = new Map<string, TitleIndex>();
  readonly #compared = new WeakSet<HeldSegment>();
  readonly #served = new TrackSamples();
  #service: ManifestServiceInfo | undefined;

  constructor(visit: StoredVisit) {
    this.#visit = visit;
    // Opens both databases before the first request.
    Promise.all([this.#lasting.index.get(""), readPieces([])]).catch(() => undefined);
  }

  async fetch(url: string, init: RivuletRequestInit): Promise<Response | undefined> {
    const visit = this.#visit;
    const { playback } = init;
    const request = plainGet(url, init, url);
    const range = rangeOf(request?.range ?? null);
    if (!request || (request.range && !range) || playback?.live) return undefined;
    this.#compareHeld();
    const reuse = await this.#indexOf(url, playback).request(segmentOf(url, range, playback), request);
    if (reuse?.by === "revalidation")
      return visit.fetchSegment(url, { ...init, cache: "no-cache", ownLoader: undefined });
    if (reuse?.by !== "store") return undefined;
    const response = await readSegment(reuse.entry.file, url);
    if (!response) return undefined;
    visit.account.add("storeBytes", reuse.entry.file.sizeBytes);
    this.#served.add(url, playback);
    visit.storedTracks = this.#served.all;
    visit.onHeld?.();
    return range ? asRange(response, url, range) : response;
  }

  #compareHeld(): void {
    for (const held of this.#visit.held.latest) {
      const { url, body, sizeBytes, details, loadedAt } = held;
      const { playback, offset, headers } = details;
      if (this.#compared.has(held) || !(body instanceof Uint8Array) || !sizeBytes || playback?.live) continue;
      this.#compared.add(held);
      void this.#indexOf(url, playback).compare(
        segmentOf(url, rangeAt(offset, sizeBytes), playback),
        async () => ({
          file: await hashFile(body, sha256),
          lastModified: new Headers(headers).get("last-modified"),
        }),
        performance.now() - loadedAt,
      );
    }
  }

  #indexOf(url: string, playback: Playback | undefined): TitleIndex {
    const { options, waiting, page } = this.#visit;
    const service = waiting?.presence.welcome?.manifests;
    // The server's rules can change the segments' names.
    if (service && !this.#service && service.ignoreQuery.length + service.ignorePath.length > 0)
      this.#titles.clear();
    this.#service ??= service;
    const names = canonicalNames(playlistOrFolder(url, playback), this.#service, options);
    const index =
      this.#titles.get(names.title) ??
      new TitleIndex({ names, hasher: sha256, lasting: this.#lasting, signal: page.signal });
    dropOldest(this.#titles.set(names.title, index), MAX_TITLES);
    return index;
  }
}

function segmentOf(
  url: string,
  range: ByteRange | undefined,
  playback: Playback | undefined,
): GroupedSegment {
  return { url: withoutPlayerParameters(url), range, group: `${playback?.group ?? ""}` };
}

/** Undefined for one that is missing or damaged. */
async function readSegment(file: FileHashes, url: string): Promise<Response | undefined> {
  const [bytes] = (await resultWithin(READ_MS, readPieces([SEGMENT + toHex(file.root)]))) ?? [];
  const plan = planResponse(file, null);
  if (!bytes || !plan || !equalBytes((await hashFile(bytes, sha256)).root, file.root)) return undefined;
  return respond(new Response(bytes as BodyInit).body as ReadableStream<Uint8Array>, plan, { url });
}
