import { second } from "../../base/time.ts";
import type { BodyPart } from "../../bodies/resumable-body.ts";
import { type ByteRange, planResponse } from "../../client/response.ts";
import type { Availability } from "../../client/responses/adoption.ts";
import { decodedUrl } from "../../content/decoded-files.ts";
import type { Leader, Leaders } from "./leaders.ts";
import type { ListedFile } from "./listed-files.ts";

/** A leader tab that takes longer to acknowledge a request would respond late. While pages load, some are busy for half of it. */
const TAKEN_WITHIN_MS = second;
/** A busy page cannot use its own files either, so they wait as long as for peers by default. */
const OWN_TAKEN_WITHIN_MS = 2.5 * second;

/** How often to check whether peers have a file, while waiting for the origin's headers or body. */
export const CHECK_PEERS_EVERY_MS = second / 10;

export interface LeaderSourceParts {
  readonly request: Request;
  /** The page that sent the request. */
  readonly pageId: string;
  readonly listed: ListedFile;
  readonly leaders: Leaders;
  /** See `CallerInit`. */
  readonly mayWaitMs?: number | undefined;
}

/** The leader tab as the source for one request. It avoids a leader that has refused or failed that request. */
export class LeaderSource {
  readonly #parts: LeaderSourceParts;
  /** The leader that is sending the body, and the last one that refused or failed. */
  #servedBy: Leader | undefined;
  #refusedBy: Leader | undefined;
  /** How many requests went to leaders, and how often the last one had timed out by then. */
  #attempts = 0;
  #silencesBefore = 0;
  #checkedPeersAt = 0;
  #peersHaveRest = false;

  constructor(parts: LeaderSourceParts) {
    this.#parts = parts;
  }

  get hasPeers(): boolean {
    const leader = this.#usable;
    // For a file with `data-rivulet`, and with `patienceMs`, the engine's discovery timeout applies.
    return (
      leader !== undefined && (leader.hasPeers ?? (this.#parts.listed.isOptedIn || leader.waitsForPeers))
    );
  }

  /** The site sets `patienceMs`. */
  get waitsForPeers(): boolean {
    return this.#current?.waitsForPeers === true;
  }

  /** Settles when a leader that has not refused knows whether it has peers. */
  async ready(): Promise<void> {
    for (;;) {
      const leader = this.#current;
      if (leader && leader !== this.#refusedBy && leader.hasPeers !== undefined) return;
      await this.#parts.leaders.changed;
    }
  }

  async availability(range: ByteRange): Promise<Availability> {
    const leader = this.#usable;
    if (!leader) return "none";
    return leader.availability(this.#parts.listed.listedUrl, range, this.#takenWithinMs(leader));
  }

  async hasAll(range: ByteRange): Promise<boolean> {
    return (await this.availability(range)) === "all";
  }

  /** The last result of `hasAll`, so that a body in flight never waits for the leader. Refreshes it in the background. */
  pollHasAll(rest: ByteRange): boolean {
    if (this.#usable && !this.#peersHaveRest && Date.now() - this.#checkedPeersAt >= CHECK_PEERS_EVERY_MS) {
      this.#checkedPeersAt = Number.POSITIVE_INFINITY;
      void this.hasAll(rest).then((hasAll) => {
        this.#checkedPeersAt = Date.now();
        this.#peersHaveRest = hasAll;
      });
    }
    return this.#peersHaveRest;
  }

  async fetch({ start, end }: ByteRange): Promise<BodyPart | undefined> {
    const leader = this.#usable;
    if (!leader) return undefined;
    this.#attempts++;
    this.#silencesBefore = leader.silences;
    const { request, listed, leaders, mayWaitMs } = this.#parts;
    // The engine requests what peers lack from the origin by this URL.
    const url = listed.storedBytes === undefined ? request.url : decodedUrl(request.url);
    const range = start === 0 && end === listed.sizeBytes ? null : `bytes=${start}-${end - 1}`;
    leaders.watchPages();
    const isRest = range !== null && !request.headers.has("range");
    const response = await leader.remote.fetch(
      { url, range, ...(isRest && { isRest }), ...(mayWaitMs && { mayWaitMs }) },
      this.#takenWithinMs(leader),
    );
    const etag = planResponse(listed, null)?.headers.get("etag");
    // A page that was opened before the last deployment may have an older version.
    if (response && response !== "gone" && response.headers.get("etag") === etag) {
      this.#servedBy = leader;
      return response;
    }
    this.#refusedBy = leader;
    if (response && response !== "gone") response.cancel();
    return undefined;
  }

  /**
   * The body's current source, whichever it was, has ended early. If it was a leader, only another one is tried again. True
   * when that leader is still responsive: its engine gives up only when the origin has failed and peers lack the rest.
   */
  onPartEnded(): boolean {
    const leader = this.#servedBy;
    this.#servedBy = undefined;
    this.#peersHaveRest = false;
    if (!leader) return false;
    this.#refusedBy = leader;
    return leader === this.#current && leader.silences === this.#silencesBefore;
  }

  get #current(): Leader | undefined {
    return this.#parts.leaders.get(this.#parts.listed.manifest);
  }

  /** A leader that was only busy for a while gets a second attempt once it replies again. */
  get #usable(): Leader | undefined {
    const leader = this.#current;
    if (!leader || leader.isSilent) return undefined;
    const mayRetry = this.#attempts < 2 && leader.silences > this.#silencesBefore;
    return leader !== this.#refusedBy || mayRetry ? leader : undefined;
  }

  #takenWithinMs({ pageId }: Leader): number {
    return pageId === this.#parts.pageId ? OWN_TAKEN_WITHIN_MS : TAKEN_WITHIN_MS;
  }
}
