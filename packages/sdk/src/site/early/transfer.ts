import { concatBytes, MIB } from "../../base/bytes.ts";
import { lastOf } from "../../base/compat.ts";
import { second } from "../../base/time.ts";
import { isWorthCancelling, MAX_BYTES_PER_SECOND } from "../../bodies/cancelling.ts";
import { PieceVerifier } from "../../bodies/piece-verifier.ts";
import { after, type BodyPart, bodyPartOf, firstByteOf, resumableBody } from "../../bodies/resumable-body.ts";
import type { CallerInit } from "../../client/http.ts";
import { lastByteRange, withContentRange } from "../../client/validation/hidden-range.ts";
import { compareResponse } from "../../client/validation/response-match.ts";
import { decodedUrl } from "../../content/decoded-files.ts";
import { hasGzip } from "../../platform/gzip.ts";
import { mayBeEdited } from "../../platform/origin/freshness.ts";
import { marked } from "../../platform/origin/mark.ts";
import { preflightsRanges } from "../../platform/origin/range-preflight.ts";
import { isCompressed, lacksRanges } from "../../platform/origin/responses.ts";
import { sleep } from "../../platform/timers.ts";
import type { Download } from "./download.ts";
import { noteBypass } from "./large-files.ts";
import type { LeadingTab } from "./link.ts";
import { type Listed, listedFileOf } from "./listed-download.ts";

const CHECK_EVERY_MS = second / 10;
/** So much is verified at a time. */
const BATCH_BYTES = 2 * MIB;
/** So many batches may wait for the disk. Beyond that the download's copy fills, whose size is limited. */
const MAX_ADOPTING = 8;

/**
 * Gives the engine the verified pieces of a download, and continues it with the engine if peers can help. The page gets no byte
 * from the engine unless all that it has had matches the manifest.
 *
 * If the origin can resume the response by ranges, it is cancelled as soon as peers have all of the rest. A compressed one cannot
 * be resumed: peers send the file from its end, and the response is cancelled where the two meet.
 */
export async function transfer(download: Download, leading: LeadingTab): Promise<void> {
  const { engine } = leading.tab;
  await engine.lookUp(download.request.url);
  const listed = await listedFileOf(download, engine.catalogue());
  if (listed) await new Transfer(download, listed, leading).run();
}

class Transfer {
  readonly #download: Download;
  readonly #listed: Listed;
  readonly #leading: LeadingTab;
  /** For a Range header, so none is sent. */
  readonly #needsPreflight: boolean;
  readonly #isResumable: boolean;
  #verifier: PieceVerifier;

  constructor(download: Download, listed: Listed, leading: LeadingTab) {
    const { head } = download;
    this.#download = download;
    this.#listed = listed;
    this.#leading = leading;
    this.#needsPreflight = head.type === "cors" && preflightsRanges();
    this.#isResumable = !isCompressed(head, listed.sizeBytes) && !lacksRanges(head) && !this.#needsPreflight;
    this.#verifier = this.#verifierFrom(0);
  }

  async run(): Promise<void> {
    const download = this.#download;
    const { head, request } = download;
    const { tab } = this.#leading;
    const listed = this.#listed;
    // A compressed response does not tell its length, which leaves its date.
    const mayBeListed =
      compareResponse(head, listed, false) !== "other" &&
      !mayBeEdited(listed, head.headers.get("last-modified"));
    if (mayBeListed) await this.#offerToPeers();
    if (download.isTransferred) return;
    while ((await this.#verify()) && !(download.hasEnded && download.copy?.byteLength === 0))
      await sleep(CHECK_EVERY_MS);
    const { hasMatched, isWrong, position } = this.#verifier;
    // Resource Timing may hide another origin's bytes. A faster response may come from the HTTP cache.
    const isFromCdn = head.type === "cors" && download.bytesPerSecond < MAX_BYTES_PER_SECOND;
    if (isFromCdn && head.headers.has("content-length")) this.#count(tab);
    if (isWrong || !mayBeListed) noteBypass(request.url, "differs");
    else if (hasMatched && position === listed.sizeBytes) this.#reportComplete();
  }

  /** A response that was this fast may come from the HTTP cache, which does not say how old it is. */
  #reportComplete(): void {
    const { head, saidAt, bytesPerSecond } = this.#download;
    const { worker } = this.#leading;
    worker.cached(this.#name, false);
    if (bytesPerSecond < MAX_BYTES_PER_SECOND)
      worker.downloaded(this.#name, { headers: [...head.headers], saidAt });
  }

  /** Settles when the engine continues the download, or never will. */
  async #offerToPeers(): Promise<void> {
    const download = this.#download;
    const { tab, worker, storeBytes } = this.#leading;
    const { listedUrl, sizeBytes } = this.#listed;
    // What peers send has to stay stored until the origin gets there, and must not be several times the origin's bytes.
    if (!this.#isResumable && (sizeBytes > storeBytes / 2 || !hasGzip())) return;
    void download.readAhead();
    const isOpen = async () => (await this.#verify()) && download.isOpen;
    const isCurrent = tab.engine.isCurrent();
    while (download.isOpen && !(await this.#isSlow()) && (await isOpen()));
    if (!(await isOpen()) || !(await isCurrent)) return;
    if (!this.#isResumable) tab.engine.prefetchFromEnd(listedUrl, true);
    try {
      while (await isOpen()) {
        // A cancelled response is not in the HTTP cache, and only the Service Worker can give the next visit the stored file.
        if (worker.isControlled && (await this.#canContinue()))
          return (await this.#isConfirmed()) && (await isOpen()) ? this.#continue() : undefined;
        await sleep(CHECK_EVERY_MS);
      }
    } finally {
      tab.engine.prefetchFromEnd(listedUrl, false);
    }
  }

  /** Under CORS, another Content-Length may be that of a compressed form, or of another version that begins alike. */
  async #isConfirmed(): Promise<boolean> {
    const { head, request } = this.#download;
    const { sizeBytes, storedBytes } = this.#listed;
    if (head.type !== "cors" || storedBytes !== undefined) return true;
    if (compareResponse(head, this.#listed, false) !== "unknown") return true;
    if (this.#needsPreflight) return false;
    const { url, credentials, referrer, referrerPolicy } = request;
    const headers = { range: lastByteRange(sizeBytes) };
    const init = { headers, credentials, referrer, referrerPolicy, cache: "no-store" } as const;
    const probe = await fetch(marked(url), init).catch(() => undefined);
    void probe?.body?.cancel().catch(() => undefined);
    if (probe?.status === 206 && probe.headers.get("content-length") === "1") return true;
    if (probe?.status === 206 || probe?.status === 416) noteBypass(url, "differs");
    return false;
  }

  /** What the engine and the Service Worker know the response's bytes by. */
  get #name(): string {
    const { url } = this.#download.request;
    return this.#listed.storedBytes === undefined ? url : decodedUrl(url);
  }

  /** Measures the response. A sample does not count if the page was too busy to read. */
  async #isSlow(): Promise<boolean> {
    const download = this.#download;
    const [since, before] = [performance.now(), download.receivedBytes];
    await sleep(CHECK_EVERY_MS);
    const ms = performance.now() - since;
    const sampled = ((download.receivedBytes - before) * second) / ms;
    return ms < 2 * CHECK_EVERY_MS && this.#isWorthCancelling(Math.max(download.bytesPerSecond, sampled));
  }

  #isWorthCancelling(bytesPerSecond: number): boolean {
    return isWorthCancelling(this.#listed.sizeBytes - this.#download.receivedBytes, bytesPerSecond);
  }

  async #canContinue(): Promise<boolean> {
    const { engine } = this.#leading.tab;
    const { listedUrl, sizeBytes } = this.#listed;
    const { bytesPerSecond, receivedBytes } = this.#download;
    if (!this.#isResumable) return engine.has(listedUrl);
    if (!this.#isWorthCancelling(bytesPerSecond)) return false;
    return (await engine.availability(listedUrl, receivedBytes, sizeBytes)) === "all";
  }

  #verifierFrom(start: number): PieceVerifier {
    const { engine } = this.#leading.tab;
    const adopting: Promise<unknown>[] = [];
    return new PieceVerifier(this.#listed, start, (offset, bytes) => {
      // In order, so that a store which is too small for the file keeps its end in one run.
      const previous = Promise.resolve(lastOf(adopting));
      adopting.push(previous.then(() => engine.adopt(this.#listed.listedUrl, bytes, offset)));
      return adopting.length > MAX_ADOPTING && adopting.shift();
    });
  }

  /** Verifies what has arrived, and gives it to the engine. False once that is another file, or no more will come. */
  async #verify(): Promise<boolean> {
    const { copy } = this.#download;
    for (const end = copy?.end ?? 0; copy && copy.start < end && !this.#verifier.isWrong;) {
      if (copy.start !== this.#verifier.position) this.#verifier = this.#verifierFrom(copy.start);
      await this.#verifier.add(copy.take(BATCH_BYTES));
    }
    return copy !== undefined && !this.#verifier.isWrong;
  }

  /** Reports what the origin has sent. */
  #count(tab: LeadingTab["tab"]): void {
    const { request, head, receivedBytes } = this.#download;
    const encodedShare = Number(head.headers.get("content-length")) / this.#listed.sizeBytes || 1;
    const cancelledAt = [Math.round(receivedBytes * encodedShare), receivedBytes] as const;
    tab.report([{ kind: "request", url: request.url, cancelledAt }]);
  }

  #continue(): void {
    const download = this.#download;
    const { request, receivedBytes, copy } = download;
    const { tab, worker } = this.#leading;
    const { sizeBytes } = this.#listed;
    const unverified = concatBytes([this.#verifier.unverified, copy?.take() ?? new Uint8Array()]);
    let hasTriedEngine = false;
    let isListed = false;
    const body = resumableBody({
      first: { read: async () => undefined, cancel: () => undefined },
      range: { start: receivedBytes, end: sizeBytes },
      signal: request.signal,
      onEnd: (isComplete) => isComplete && isListed && this.#reportComplete(),
      next: async (start) => {
        const rest = hasTriedEngine ? undefined : await this.#fromEngine(unverified).catch(() => undefined);
        hasTriedEngine = true;
        isListed = rest !== undefined;
        return rest ?? this.#fromOrigin(start);
      },
    });
    download.continueWith(bodyPartOf({ body }));
    worker.cached(this.#name, false);
    this.#count(tab);
  }

  /** The rest of the listed file, if that continues with the same bytes that the page has had since the last verified piece. */
  async #fromEngine(unverified: Uint8Array): Promise<BodyPart | undefined> {
    const { credentials, referrer, referrerPolicy } = this.#download.request;
    const headers = { range: `bytes=${this.#download.receivedBytes - unverified.byteLength}-` };
    const rates = { origin: this.#download.bytesPerSecond };
    const init: CallerInit = { headers, credentials, referrer, referrerPolicy, isRest: true, rates };
    const response = await this.#leading.tab.engine.fetchListed(this.#name, init);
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
    const range = this.#isResumable ? `bytes=${start}-` : null;
    const init = { headers: range ? { range } : {}, credentials, referrer, referrerPolicy };
    const response = withContentRange(await fetch(marked(url), init), range);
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
