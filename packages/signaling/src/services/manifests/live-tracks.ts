import { formatSegmentList } from "@rivulet/sdk/content";
import { minute } from "@rivulet/sdk/protocol";
import { TokenBucket } from "../../admission/rate-limits.ts";
import { ensure } from "../../maps.ts";
import { type ByteCache, keyFor } from "./cache.ts";
import type { Caller } from "./caller.ts";
import type { CachingParts } from "./common-parts.ts";
import type { DigestCache, Found } from "./digest-cache.ts";
import type { Terms, Wanted } from "./digest-source.ts";
import { type Failure, isOfOrigin } from "./failure.ts";
import { type Digested, isSameDigest } from "./piece-digest.ts";
import type { SealedManifest } from "./signer.ts";
import type { Tickets } from "./tickets.ts";
import { signatureExpiry, type TrackPlace, trackPlaceOf, withoutNumber } from "./track-names.ts";

/** How long the origin's consent to one segment holds for the next ones. */
const ADMISSION_MS = 2 * minute;
/** A ticket ends at random between these times after that consent, so that those who joined together do not return together. */
const TICKET_MS = { least: 3 * minute, most: 5 * minute };
/** A segment that was written earlier is not live, whatever a client says. */
const LIVE_MS = 2 * minute;
/** A segment that was written later may be unfinished. */
const SETTLE_MS = 150;
/** What a track may send to all its followers. */
const PUSHES = { perSecond: 4, burst: 8 };
/** A lender's signature may expire at any time. */
const MAX_LOANS = 2;

/** A new segment of a live track, for those who follow it. */
export interface PushedSegment {
  /** The same for all viewers who get the same bytes by one pattern. */
  readonly track: string;
  readonly pattern: string;
  /** Set while only this address has requested the segment. It may have done so too early. */
  readonly onlyFor: string | undefined;
  readonly seal: () => Pick<SealedManifest, "bytes" | "signature">;
}

/** The origin has served a viewer a live segment of a track. */
export interface Admission {
  readonly track: string;
  /** On the service's clock. */
  readonly acceptedAtMs: number;
  /** That of the viewer's signature, in ms since the epoch. */
  readonly expiresAt: number;
}

/** One request's segments of a live stream. */
export interface Viewing {
  /** See `FollowedTrack.track`. */
  readonly pattern: string | undefined;
  admission?: Admission | undefined;
}

/** What the origin sees of a viewer. */
type Request = Pick<Wanted, "url"> & Pick<Caller, "site" | "session">;

interface Segment {
  /** It is requested like this for all admitted viewers. */
  lender: Request;
  hashed?: HashedSegment;
}

interface HashedSegment {
  readonly outcome: Digested;
  /** The first that has requested it. */
  readonly address: string;
  sentTo?: "address" | "all";
  sealed?: SealedManifest;
}

interface LiveTracksParts extends CachingParts {
  readonly digests: DigestCache;
  readonly tickets: Tickets;
  readonly push?: ((segment: PushedSegment) => void) | undefined;
}

/**
 * Lets a live audience share its requests to the origin. A viewer who is served one current segment is admitted to the track.
 * Each further segment is then requested with one admitted viewer's URL, and its hashes are signed once for all.
 *
 * A client chooses its track's pattern. That discloses nothing: a track has only the segments that the origin has served to
 * a viewer who named the same pattern.
 */
export class LiveTracks {
  readonly #parts: LiveTracksParts;
  /** By pattern and signature. */
  readonly #admissions: ByteCache<Admission>;
  /** By track and number. */
  readonly #segments: ByteCache<Segment>;
  readonly #pushes: ByteCache<TokenBucket>;

  constructor(parts: LiveTracksParts) {
    const { create } = parts.caches;
    this.#parts = parts;
    this.#admissions = create((3 * parts.cacheBytes) / 4, () => 0);
    // With about as much for its list.
    this.#segments = create((3 * parts.cacheBytes) / 16, ({ lender }) => lender.url.href.length + 4096);
    this.#pushes = create(parts.cacheBytes / 16, () => 0);
  }

  /** As `DigestCache.digestOf`. It notes the viewer's admission in `viewing`. */
  async digestOf(wanted: Wanted, terms: Terms, viewing: Viewing): Promise<Digested | Failure | undefined> {
    const { digests, canonical, clock } = this.#parts;
    const { url, range } = wanted;
    const { site, session, address } = terms.caller;
    // With its session id, which may select the stream.
    const place = range ? undefined : trackPlaceOf(canonical(url.href), viewing.pattern);
    if (!place) return digests.digestOf(wanted, terms);
    const own: Request = { url, site, session };
    const key = keyFor(place.pattern, withoutNumber(url, place), site, session?.key || undefined);
    const known = this.#admissions.get(key);
    const isValid = known && clock.now() - known.acceptedAtMs < ADMISSION_MS && Date.now() < known.expiresAt;
    let admission = isValid ? known : undefined;
    let found = admission && (await this.#borrow(this.#segmentOf(admission, place, own), own, wanted, terms));
    if (!found) {
      found = await digests.find(wanted, terms);
      if (found?.type !== "found") return found;
      admission = this.#admit(found, place, url);
      if (admission) this.#admissions.set(key, admission);
    }
    if (found.type === "failed") return found;
    if (admission && isLive(found)) {
      viewing.admission = admission;
      this.#push(this.#segmentOf(admission, place, own), found, { ...admission, ...place, address });
    }
    return found.outcome;
  }

  /** `slot`: see `Ticket`. */
  ticketFor({ track, acceptedAtMs, expiresAt }: Admission, slot: string, caller: Caller): string {
    const { tickets, clock } = this.#parts;
    const { least, most } = TICKET_MS;
    const leftMs = acceptedAtMs + least + Math.random() * (most - least) - clock.now();
    return tickets.write({
      track,
      slot,
      expiresAt: Math.min(Date.now() + leftMs, expiresAt, caller.expiresAt ?? expiresAt),
    });
  }

  /** Undefined if the viewer's own URL has to be tried. */
  async #borrow(
    segment: Segment,
    own: Request,
    wanted: Wanted,
    terms: Terms,
  ): Promise<Found | Failure | undefined> {
    for (let loans = 0; loans < MAX_LOANS && !isSameRequest(segment.lender, own); loans++) {
      const { lender } = segment;
      const { url, ...seen } = lender;
      const found = await this.#parts.digests.find(
        { ...wanted, url },
        { ...terms, caller: { ...terms.caller, ...seen } },
      );
      if (found?.type === "found" && found.variant !== undefined && isLive(found)) return found;
      if (found?.type !== "failed") return undefined;
      // Without a status, it is not the origin's verdict on the lender.
      if (!isOfOrigin(found) || (found.code === "resource-missing" && found.status === undefined))
        return found;
      if (segment.lender === lender) segment.lender = own;
    }
    return undefined;
  }

  #admit(found: Found, { pattern }: TrackPlace, url: URL): Admission | undefined {
    if (found.variant === undefined || !isLive(found)) return undefined;
    return {
      track: keyFor(pattern, found.variant),
      acceptedAtMs: found.acceptedAtMs,
      expiresAt: signatureExpiry(url),
    };
  }

  #segmentOf({ track }: Admission, { digits }: TrackPlace, lender: Request): Segment {
    return ensure(this.#segments, `${track} ${digits}`, () => ({ lender }));
  }

  /** To the followers at the first address that has requested it, and to all once a second one has got the same hashes. */
  #push(
    segment: Segment,
    { outcome, modifiedAt }: Found,
    by: TrackPlace & { track: string; address: string },
  ): void {
    const { signer, clock, push } = this.#parts;
    const { track, pattern, digits, address } = by;
    if (!segment.hashed || !isSameDigest(segment.hashed.outcome, outcome))
      segment.hashed = { outcome, address };
    const { hashed } = segment;
    const to = hashed.address === address ? "address" : "all";
    if (hashed.sentTo === "all" || hashed.sentTo === to || outcome.digest.sizeBytes === 0) return;
    if (Math.abs(Date.now() - modifiedAt) < SETTLE_MS) return;
    if (to === "all" && !ensure(this.#pushes, track, () => new TokenBucket(PUSHES)).take(clock.now())) return;
    hashed.sentTo = to;
    const segments = [{ url: pattern.replace("*", digits), mediaType: outcome.mediaType, ...outcome.digest }];
    const seal = () => (hashed.sealed ??= signer.seal(formatSegmentList({ isLive: true, segments })));
    push?.({ track, pattern, onlyFor: to === "all" ? undefined : address, seal });
  }
}

/** An origin that sends no date is believed. */
function isLive({ modifiedAt }: Found): boolean {
  return !(Date.now() - modifiedAt > LIVE_MS);
}

function isSameRequest(one: Request, other: Request): boolean {
  return (
    one.url.href === other.url.href && one.site === other.site && one.session?.key === other.session?.key
  );
}
