import { MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import { type BodyPart, bodyPartOf } from "../../bodies/resumable-body.ts";
import type { ByteRange } from "../../client/response.ts";
import { canBeMatched } from "../../client/validation/response-match.ts";
import { resultWithin, sleep, within } from "../../platform/timers.ts";
import { isSavedByBrowsers } from "./download-headers.ts";
import type { KeepAlive } from "./keep-alive.ts";
import { LeaderSource } from "./leader-source.ts";
import type { DownloadLink } from "./messages.ts";
import { Responder, type ResponderParts } from "./responder.ts";
import { seemsStored } from "./stored-part.ts";
import { Validation } from "./validation.ts";

/** A Service Worker that the click has woken learns within this time which page leads. */
const LEADER_WAIT_MS = second / 4;

/** The pauses before each new attempt at an origin that has failed. Browsers resume their own downloads too. */
const RETRY_AFTER_MS = [1, 2, 4, 8, 16].map((seconds) => seconds * second);

/**
 * Where the Service Worker's lifetime is brief, the origin must deliver this share of the file in `SAMPLE_MS`. It then needs
 * 16 s for all of it, a third of the time that is left when the visitor closes the site.
 */
const SAMPLE_SHARE = 1 / 32;
const SAMPLE_MS = second / 2;
/** Beyond this size the CPU or the disk may be the bottleneck, which the sample does not show. */
const MAX_BRIEF_BYTES = 64 * MIB;

export interface DownloadParts
  extends Pick<ResponderParts, "request" | "listed" | "pageId" | "leaders" | "heads" | "loads"> {
  readonly link: DownloadLink;
  /** The browser terminates the Service Worker soon after the site's last page is closed. */
  readonly isBrief: boolean;
  readonly keepAlive: Pick<KeepAlive, "begin">;
}

/** Decides whether one download gains by the Service Worker and is certain to finish there, and gets its response. */
export class DownloadResponse {
  readonly #parts: DownloadParts;
  readonly #range: ByteRange;
  readonly #validation: Validation;

  constructor(parts: DownloadParts) {
    const { request, listed, heads } = parts;
    this.#parts = parts;
    this.#range = { start: 0, end: listed.sizeBytes };
    this.#validation = new Validation(request, listed, heads);
  }

  /** The listed file with the origin's headers; undefined when the download is better left to the browser. */
  async get(): Promise<Response | undefined> {
    const { link, listed, leaders, heads, isBrief } = this.#parts;
    if (listed.sizeBytes === 0 || !canBeMatched(listed) || heads.get(listed)?.isListed === false)
      return undefined;
    if (isBrief && listed.sizeBytes > MAX_BRIEF_BYTES) return undefined;
    const parts = { ...this.#parts, range: this.#range };
    const leader = new LeaderSource(parts);
    await within(LEADER_WAIT_MS, leader.ready());
    const isStored = await seemsStored(listed, this.#range);
    const availability = isStored ? "all" : await leader.availability(this.#range);
    const isPatient = listed.isOptedIn || leader.waitsForPeers;
    const isShared = availability === "all" || (availability === "some" && isPatient);
    // The first visitor gains nothing, but can seed the file. Where the lifetime is brief, that may cost a second request.
    const canSeed =
      !isBrief && leaders.get(listed.manifest) !== undefined && listed.sizeBytes <= link.storeBytes;
    if (!isShared && !canSeed) return undefined;
    const keepAlive = { begin: () => this.#parts.keepAlive.begin(), passedThrough: () => undefined };
    const responder = new Responder({ ...parts, keepAlive, isPlayer: false, isDownload: true, retry });
    const [{ response, isSynthetic }, isFastEnough] = await Promise.all([
      responder.get(),
      !isBrief || isStored || this.#isOriginFast(),
    ]);
    const isUsable =
      isSynthetic && isFastEnough && (link.name !== undefined || isSavedByBrowsers(response.headers));
    if (isUsable) return response;
    void response.body?.cancel().catch(() => undefined);
    return undefined;
  }

  async #isOriginFast(): Promise<boolean> {
    const sampleBytes = Math.ceil(this.#range.end * SAMPLE_SHARE);
    const sample = this.#validation.fetch({ range: `bytes=0-${sampleBytes - 1}` });
    const body = sample.then((response) => (response.ok ? bodyPartOf(response) : undefined));
    const read = async (missingBytes: number): Promise<boolean> => {
      const bytes = await (await body)?.read();
      return bytes !== undefined && (bytes.length >= missingBytes || read(missingBytes - bytes.length));
    };
    const reading = read(sampleBytes).catch(() => false);
    const isFast = await resultWithin(SAMPLE_MS, reading);
    body.then((part) => part?.cancel()).catch(() => undefined);
    return isFast === true;
  }
}

async function retry(attempt: () => Promise<BodyPart | undefined>): Promise<BodyPart | undefined> {
  for (const pauseMs of RETRY_AFTER_MS) {
    const part = await attempt().catch(() => undefined);
    if (part) return part;
    await sleep(pauseMs);
  }
  return attempt();
}
