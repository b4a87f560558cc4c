import { lastOf } from "../../base/compat.ts";
import { minute, second } from "../../base/time.ts";
import type { Environment } from "../../client/environment.ts";
import { lengthOf, type PlainGet } from "../../client/http.ts";
import { rangeAt, rangeOf } from "../../client/media/byte-ranges.ts";
import type { SegmentAddress } from "../../client/media/played-segment.ts";
import type { LoadedSegment, Playback, SentRequest } from "../../client/playback.ts";
import { TrackNames } from "../../content/track-names.ts";
import { withoutQuery } from "../../content/url-query.ts";
import { SMALL_RESOURCE_BYTES } from "../../engine/options.ts";
import { abortable, deferred, within } from "../../platform/timers.ts";
import { isIpfs } from "../../platform/urls.ts";
import type { Advice } from "../../protocol/advice/causes.ts";
import { privateSegments } from "../../protocol/advice/server-advice.ts";
import { checkAccess, headOf } from "./access-check.ts";
import { type Accepted, AccessLog } from "./access-log.ts";
import { mayCarryCookies, privateSegmentHeader } from "./private-responses.ts";
import { type RequestedSegment, requestedSegment, type Segment } from "./requested-segment.ts";

/** How long an accepted request vouches for other segments, and when the next check starts, so that no segment waits for it. */
const VOD = { holdsMs: minute, renewalMs: 50 * second };
/** Shorter, because a refused viewer still plays its buffer. Ten segments of 4 s then cost at most one check. */
const LIVE = { holdsMs: 45 * second, renewalMs: 40 * second };
/** A check ends sooner than a download would, so even a stalled player waits for it. */
const WAIT_MS = { least: second, most: 5 * second };

interface TitleAccessParts {
  readonly environment: Pick<Environment, "fetch" | "now" | "pageUrl">;
  /** The option of that name. */
  readonly patienceMs?: number | undefined;
  /** Removes a URL's signature, by the rules that are known by now. */
  readonly canonical: () => (url: string) => string;
  /** The size of a segment's file by its hashes, if the page has those. */
  readonly sizeOf: (segment: SegmentAddress) => number | undefined;
  /** Whether the owner has declared that all viewers get the same bytes, whatever the headers say. */
  readonly sharesPrivate: (url: string) => boolean;
}

interface RunningCheck {
  readonly segment: Segment;
  readonly at: number;
  readonly done: Promise<void>;
}

/** The decision about one request of a player. */
export interface SegmentAccess {
  /** Set if the player has to send its own request. */
  readonly refusal: Advice | undefined;
  /** See `PlainGet`. */
  readonly onOriginResponse: (response: Response) => void;
  /** The viewer has played this URL, and the HTTP cache would still serve it. */
  waive(): void;
  /**
   * The response, unless the origin might not send this viewer its bytes.
   * @throws the signal's reason.
   */
  admit(response: Response | undefined): Promise<Response | undefined>;
}

/**
 * Whether the origin lets this viewer have a title's segments. Peers and the manifest service cannot tell, because the origin may
 * decide by the viewer's address or cookies. So a segment from peers or the store needs a recent request of the page that the origin
 * has accepted: on demand, one for that segment or a later one of its track; live, any of its track.
 */
export class TitleAccess {
  readonly #parts: TitleAccessParts;
  readonly #tracks = new TrackNames();
  readonly #log: AccessLog;
  readonly #checks = new Set<RunningCheck>();

  constructor(parts: TitleAccessParts) {
    this.#parts = parts;
    this.#log = new AccessLog(parts.environment.now, parts.sizeOf);
  }

  request({ url, range, playback, init, signal }: PlainGet & { readonly playback: Playback }): SegmentAccess {
    const { now } = this.#parts.environment;
    const requested = this.#requested({ url, range: rangeOf(range) }, playback);
    const { segment, ahead } = requested;
    const dueAt = now() + Math.min(playback.dueInMs, playback.timeoutMs ?? minute);
    const responded = deferred();
    // IPFS has no access control.
    let isWaived = isIpfs(url);
    return {
      refusal: this.#refusal(requested),
      onOriginResponse: (response) => {
        this.#accept({ segment, at: now(), head: headOf(response, url) }, requested, init);
        responded.resolve();
      },
      waive: () => {
        isWaived = true;
      },
      admit: async (response) => {
        // Any other type is that of the origin's own response.
        if (!response?.ok || response.type !== "default" || isWaived) return response;
        const isVouchedFor = this.#isVouchedFor(requested);
        // Checking a single small segment costs as much as loading it, and the HTTP cache may have it.
        const isWorthChecking = isVouchedFor || ahead.length > 1 || lengthOf(response) > SMALL_RESOURCE_BYTES;
        const check = isWorthChecking ? this.#check(requested, init) : undefined;
        if (isVouchedFor) return response;
        if (check) {
          const waitMs = Math.max(
            check.at + Math.max(WAIT_MS.least, this.#parts.patienceMs ?? 0) - now(),
            Math.min((dueAt - now()) / 2, WAIT_MS.most),
          );
          await within(waitMs, abortable(Promise.race([check.done, responded.promise]), signal));
        }
        if (this.#isVouchedFor(requested)) return response;
        response.body?.cancel().catch(() => undefined);
        return undefined;
      },
    };
  }

  /** The player has loaded a segment from the origin. Returns why its track comes from there, if that is a matter of access. */
  loaded({
    url,
    offset,
    bytes,
    hashed,
    playback,
    ageMs = 0,
    headers,
    request,
  }: LoadedSegment): Advice | undefined {
    const sizeBytes = hashed?.sizeBytes ?? bytes.byteLength;
    const requested = this.#requested({ url, range: rangeAt(offset, sizeBytes) }, playback);
    const refusal = this.#refusal(requested);
    const at = this.#parts.environment.now() - ageMs;
    const head = { headers: new Headers(headers), sizeBytes: offset === undefined ? sizeBytes : undefined };
    return this.#accept({ segment: requested.segment, at, head }, requested, request) ?? refusal;
  }

  #requested(address: SegmentAddress, playback: Partial<Playback> = {}): RequestedSegment {
    const names = { canonical: this.#parts.canonical(), tracks: this.#tracks };
    return this.#log.withKnownUrls(requestedSegment(address, playback, names));
  }

  #isVouchedFor(requested: RequestedSegment, until: keyof typeof VOD = "holdsMs"): boolean {
    return this.#log.vouchesFor(
      requested,
      this.#parts.environment.now() - (requested.isLive ? LIVE : VOD)[until],
    );
  }

  #refusal(requested: RequestedSegment): Advice | undefined {
    return this.#isVouchedFor(requested) ? undefined : this.#log.refusal(requested);
  }

  /** The running check of a segment's track. One is started unless the next segment is vouched for, or the last check has failed. */
  #check(requested: RequestedSegment, init: PlainGet["init"]): RunningCheck | undefined {
    const { fetch, now } = this.#parts.environment;
    const { ahead, hasInTrack } = requested;
    const running = [...this.#checks].find(({ segment }) => hasInTrack(segment));
    const next = ahead.length > 1 ? { ...requested, ahead: ahead.slice(1) } : requested;
    if (running || this.#isVouchedFor(next, "renewalMs") || this.#log.refusal(requested)) return running;
    const segment = lastOf(ahead) ?? requested.segment;
    const at = now();
    const done = checkAccess(fetch, segment, { init, listedBytes: this.#parts.sizeOf(segment) }).then(
      (head) => {
        this.#checks.delete(check);
        if (typeof head === "string") this.#log.failed(segment, requested, head);
        else this.#accept({ segment, at, head, isCheck: true }, requested, init);
      },
    );
    const check = { segment, at, done };
    this.#checks.add(check);
    return check;
  }

  /** A private response counts as a refusal, which is returned. */
  #accept(
    accepted: Accepted,
    requested: RequestedSegment,
    sent: SentRequest | undefined,
  ): Advice | undefined {
    const { environment, sharesPrivate } = this.#parts;
    const { segment, head } = accepted;
    const header = privateSegmentHeader(
      head.headers,
      mayCarryCookies(segment.url, sent?.credentials, environment.pageUrl),
    );
    const refusal =
      header && !sharesPrivate(segment.url) ? privateSegments(withoutQuery(segment.name), header) : undefined;
    if (refusal) this.#log.refused(segment, requested, refusal);
    else this.#log.accepted(accepted, requested);
    return refusal;
  }
}
