import { concatBytes, MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import { neededFromPeers } from "../../client/bodies/cancelling.ts";
import { PieceVerifier } from "../../client/bodies/piece-verifier.ts";
import {
  after,
  type BodyPart,
  bodyPartOf,
  firstByteOf,
  resumableBody,
} from "../../client/bodies/resumable-body.ts";
import type { CallerInit } from "../../client/http.ts";
import { UrlMap } from "../../client/manifest/url-map.ts";
import type { ByteRange } from "../../client/responses/response.ts";
import { decodedUrl } from "../../content/decoded-files.ts";
import { hasGzip } from "../../platform/gzip.ts";
import { mayBeEdited } from "../../platform/origin/freshness.ts";
import { marked } from "../../platform/origin/mark.ts";
import { contentEncoding, lacksRanges } from "../../platform/origin/responses.ts";
import { sleep } from "../../platform/timers.ts";
import { compareResponse } from "../response-match.ts";
import type { ListedFile } from "../service-worker/listed-files.ts";
import type { Download } from "./download.ts";
import type { Leading } from "./link.ts";

const CHECK_EVERY_MS = second / 10;

type Listed = Omit<ListedFile, "url" | "root" | "manifest" | "isCurrent">;

/**
 * Continues a download with the engine, if the origin is sending the listed file and peers can help. The page gets no byte from
 * the engine unless all that it has had matches the manifest.
 *
 * If the origin can resume the response by ranges, it is cancelled as soon as peers have all the rest. A compressed one cannot
 * be resumed: peers send the file from its end, and the response is cancelled where the two meet.
 */
export async function takeOver(download: Download, leading: Leading): Promise<void> {
  const { engine } = leading.tab;
  await engine.lookUp(download.request.url);
  const listed = listedFileOf(download, leading);
  if (listed && mayBeListed(download.head, listed)) await new Takeover(download, listed, leading).run();
}

function listedFileOf({ request: { url }, head }: Download, { tab }: Leading): Listed | undefined {
  const { entries, rules, publishedAt } = tab.engine.catalogue();
  const byUrl = new UrlMap(
    rules,
    entries.map((entry) => [entry[0], entry] as const),
  );
  const stored = byUrl.get(url);
  const decoded = contentEncoding(head.headers) ? byUrl.get(decodedUrl(url)) : undefined;
  if (!stored) return undefined;
  const [listedUrl, sizeBytes, pieceBytes, mediaType, , hashes] = decoded ?? stored;
  const storedBytes = decoded && stored[1];
  return { listedUrl, sizeBytes, pieceBytes, mediaType, hashes, storedBytes, publishedAt, isOptedIn: false };
}

/** A compressed response does not tell its length, which leaves its date. */
function mayBeListed(head: Response, listed: Listed): boolean {
  return (
    compareResponse(head, listed, false) !== "other" &&
    !mayBeEdited(listed, head.headers.get("last-modified"))
  );
}

class Takeover {
  readonly #download: Download;
  readonly #listed: Listed;
  readonly #leading: Leading;
  readonly #isResumable: boolean;
  readonly #verifier: PieceVerifier;

  constructor(download: Download, listed: Listed, leading: Leading) {
    const { head } = download;
    this.#download = download;
    this.#listed = listed;
    this.#leading = leading;
    this.#isResumable = !contentEncoding(head.headers) && !lacksRanges(head);
    this.#verifier = new PieceVerifier(listed, 0, (offset, bytes) => {
      void leading.tab.engine.adopt(listed.listedUrl, bytes, offset);
    });
  }

  async run(): Promise<void> {
    const download = this.#download;
    const { tab, worker, storeBytes } = this.#leading;
    const { listedUrl, sizeBytes } = this.#listed;
    // What peers send has to stay stored until the origin gets there, and must not be several times the origin's bytes.
    if (!this.#isResumable && (sizeBytes > storeBytes / 2 || !hasGzip())) return;
    void download.readAhead();
    const isCurrent = tab.engine.isCurrent();
    while (download.isOpen && !(await this.#isSlow()));
    if (!download.isOpen || !(await isCurrent)) return;
    if (!this.#isResumable) tab.engine.prefetchFromEnd(listedUrl, true);
    try {
      while (await this.#verify()) {
        // A cancelled response is not in the HTTP cache, and only the Service Worker can give the next visit the stored file.
        if (worker.isControlled && (await this.#canContinue()) && (await this.#verify()))
          return this.#continue();
        await sleep(CHECK_EVERY_MS);
      }
    } finally {
      tab.engine.prefetchFromEnd(listedUrl, false);
    }
  }

  /** Measures the response. A sample does not count if the page was too busy to read. */
  async #isSlow(): Promise<boolean> {
    const download = this.#download;
    const [since, before] = [performance.now(), download.receivedBytes];
    await sleep(CHECK_EVERY_MS);
    const ms = performance.now() - since;
    const sampled = ((download.receivedBytes - before) * second) / ms;
    return ms < 2 * CHECK_EVERY_MS && this.#needed(Math.max(download.bytesPerSecond, sampled)) !== undefined;
  }

  #needed(bytesPerSecond: number): ByteRange | undefined {
    return neededFromPeers(
      { start: this.#download.receivedBytes, end: this.#listed.sizeBytes },
      bytesPerSecond,
    );
  }

  async #canContinue(): Promise<boolean> {
    const { engine } = this.#leading.tab;
    const { listedUrl } = this.#listed;
    if (!this.#isResumable) return engine.has(listedUrl);
    const needed = this.#needed(this.#download.bytesPerSecond);
    return needed !== undefined && (await engine.availability(listedUrl, needed.start, needed.end)) === "all";
  }

  /** Verifies the whole pieces that have arrived, and gives them to the engine. False once no takeover is possible. */
  async #verify(): Promise<boolean> {
    const download = this.#download;
    for (let left = download.unverifiedBytes; left > 0 && download.isOpen; left -= MIB)
      await this.#verifier.add(download.takeUnverified(Math.min(left, MIB)));
    return download.isOpen && this.#verifier.isRight;
  }

  #continue(): void {
    const download = this.#download;
    const { request, head, receivedBytes } = download;
    const { tab, worker } = this.#leading;
    const { listedUrl, sizeBytes } = this.#listed;
    const unverified = concatBytes([
      this.#verifier.unverified,
      download.takeUnverified(download.unverifiedBytes),
    ]);
    let hasTriedEngine = false;
    const body = resumableBody({
      first: { read: async () => undefined, cancel: () => undefined },
      range: { start: receivedBytes, end: sizeBytes },
      signal: request.signal,
      next: async (start) => {
        const isFirst = !hasTriedEngine;
        hasTriedEngine = true;
        return (
          (isFirst && (await this.#fromEngine(unverified).catch(() => undefined))) || this.#fromOrigin(start)
        );
      },
    });
    download.continueWith(bodyPartOf({ body }));
    worker.cached(listedUrl, false);
    const encodedShare = Number(head.headers.get("content-length")) / sizeBytes || 1;
    const cancelledAt = [Math.round(receivedBytes * encodedShare), receivedBytes] as const;
    tab.report([{ kind: "request", url: request.url, cancelledAt }]);
  }

  /** The rest of the listed file, if that continues with the same bytes that the page has had since the last verified piece. */
  async #fromEngine(unverified: Uint8Array): Promise<BodyPart | undefined> {
    const { url, credentials, referrer, referrerPolicy } = this.#download.request;
    const headers = { range: `bytes=${this.#download.receivedBytes - unverified.byteLength}-` };
    const rates = { origin: this.#download.bytesPerSecond };
    const init: CallerInit = { headers, credentials, referrer, referrerPolicy, isRest: true, rates };
    const named = this.#listed.storedBytes === undefined ? url : decodedUrl(url);
    const response = await this.#leading.tab.engine.fetchListed(named, init);
    if (!response) return undefined;
    const part = bodyPartOf(response);
    const rest = await after(unverified, part);
    if (!rest) part.cancel();
    return rest;
  }

  /** For an engine that has ended or failed: the rest, if the origin still has the version that it began to send. */
  async #fromOrigin(start: number): Promise<BodyPart | undefined> {
    const { request, head } = this.#download;
    const { url, credentials, referrer, referrerPolicy } = request;
    const headers = this.#isResumable ? { range: `bytes=${start}-` } : {};
    const response = await fetch(marked(url), { headers, credentials, referrer, referrerPolicy });
    const part = bodyPartOf(response);
    const name = head.headers.has("etag") ? "etag" : "last-modified";
    const version = response.headers.get(name);
    const skippedBytes = start - firstByteOf(response.headers);
    if (response.ok && version && version === head.headers.get(name) && skippedBytes >= 0)
      return skipping(skippedBytes, part);
    part.cancel();
    return undefined;
  }
}

function skipping(bytes: number, part: BodyPart): BodyPart {
  let left = bytes;
  const read = async (): Promise<Uint8Array | undefined> => {
    for (;;) {
      const chunk = await part.read();
      const wanted = chunk?.subarray(left);
      left = Math.max(0, left - (chunk?.byteLength ?? 0));
      if (wanted?.byteLength !== 0) return wanted;
    }
  };
  return { read, cancel: () => part.cancel() };
}
