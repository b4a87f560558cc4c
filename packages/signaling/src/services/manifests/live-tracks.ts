import { formatSegmentList } from "@rivulet/sdk/content";
import { minute } from "@rivulet/sdk/protocol";
import { FetchAllowance, type LimitScale, TokenBucket } from "../../admission/rate-limits.ts";
import { ensure } from "../../maps.ts";
import { type ByteCache, keyFor, shared } from "./cache.ts";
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
/** Addresses that request a new segment by their own URLs at a time, until two agree. */
const MAX_TRIALS = 3;
/** The admissions and segments that one address may add, so that it cannot push those of others out of memory. */
const ENTRIES = { perSecond: 20, burst: 1000 };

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

/** What one address has got by its own URL. */
interface Result {
  readonly outcome: Digested;
  readonly request: Request;
  isPushed?: boolean;
}

interface Segment {
  /** By address, as `trials`. */
  readonly results: Map<string, Result>;
  readonly trials: Map<string, Promise<Digested | Failure | undefined>>;
  /** Two addresses have got this. Its request then stands for all admitted viewers. */
  agreed?: Result | undefined;
}

interface LiveTracksParts extends CachingParts {
  readonly digests: DigestCache;
  readonly tickets: Tickets;
  readonly scaleOf?: LimitScale;
  readonly push?: ((segment: PushedSegment) => void) | undefined;
}

/**
 * Lets a live audience share its requests to the origin. A viewer who is served one current segment is admitted to the track.
 * Once two addresses have got the same bytes for a further segment, all admitted viewers get its hashes, which are signed once.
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
  readonly #entries: FetchAllowance;

  constructor(parts: LiveTracksParts) {
    const { create } = parts.caches;
    this.#parts = parts;
    this.#admissions = create((3 * parts.cacheBytes) / 4, () => 0);
    // Hashes and URLs, about.
    this.#segments = create((3 * parts.cacheBytes) / 16, () => 4096);
    this.#pushes = create(parts.cacheBytes / 16, () => 0);
    this.#entries = new FetchAllowance(ENTRIES, parts.scaleOf);
  }

  /** As `DigestCache.digestOf`. It notes the viewer's admission in `viewing`. */
  async digestOf(wanted: Wanted, terms: Terms, viewing: Viewing): Promise<Digested | Failure | undefined> {
    const { digests, canonical, clock } = this.#parts;
    const { url, range } = wanted;
    const { site, session, address } = terms.caller;
    // With its session id, which may select the stream.
    const place = range ? undefined : trackPlaceOf(canonical(url.href), viewing.pattern);
    if (!place) return digests.digestOf(wanted, terms);
    const key = keyFor(place.pattern, withoutNumber(url, place), site, session?.key || undefined);
    const known = this.#admissions.get(key);
    const isValid = known && clock.now() - known.acceptedAtMs < ADMISSION_MS && Date.now() < known.expiresAt;
    const segment = isValid ? this.#segmentOf(known, place, address) : undefined;
    const tryOwn = async () => {
      const found = await digests.find(wanted, terms);
      if (found?.type !== "found") return found;
      const admission = admissionBy(found, place, url);
      if (!admission) return found.outcome;
      viewing.admission = admission;
      if (known || this.#entries.take(address, 1, clock.now())) this.#admissions.set(key, admission);
      const own = this.#segmentOf(admission, place, address);
      if (own) noteResult(own, address, { outcome: found.outcome, request: { url, site, session } });
      if (own) this.#push(own, found, { ...admission, ...place, address });
      return found.outcome;
    };
    if (!known || !segment) return tryOwn();
    for (let waits = 0; waits <= MAX_TRIALS; waits++) {
      const found = await this.#borrow(segment, wanted, terms);
      if (found) {
        viewing.admission = known;
        this.#push(segment, found, { ...known, ...place, address });
        return found.outcome;
      }
      const { trials } = segment;
      if (!trials.has(address) && trials.size < MAX_TRIALS) return shared(trials, address, tryOwn);
      await (trials.get(address) ?? Promise.race(trials.values()));
    }
    return tryOwn();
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

  /** Looks the segment up by the request that stands for this viewer's. Undefined unless there is one, and it gets what it got. */
  async #borrow(segment: Segment, wanted: Wanted, terms: Terms): Promise<Found | undefined> {
    const { caller } = terms;
    const lent = segment.agreed ?? segment.results.get(caller.address);
    if (!lent) return undefined;
    const { url, ...seen } = lent.request;
    const found = await this.#parts.digests.find(
      { ...wanted, url },
      { ...terms, caller: { ...caller, ...seen } },
    );
    if (
      found?.type === "found" &&
      found.variant !== undefined &&
      isLive(found) &&
      isSameDigest(found.outcome, lent.outcome)
    )
      return found;
    // Its signature has expired, or the segment has changed. The limits of this viewer's address say nothing of that.
    if (!found || (found.type === "failed" && !isOfOrigin(found))) return undefined;
    if (segment.agreed === lent) segment.agreed = undefined;
    for (const [address, { request }] of segment.results)
      if (request === lent.request) segment.results.delete(address);
    return undefined;
  }

  #segmentOf({ track }: Admission, { digits }: TrackPlace, address: string): Segment | undefined {
    const key = `${track} ${digits}`;
    if (!this.#segments.has(key) && !this.#entries.take(address, 1, this.#parts.clock.now()))
      return undefined;
    return ensure(this.#segments, key, () => ({ results: new Map(), trials: new Map() }));
  }

  /** To the followers at an address that has got the hashes, and to all once two addresses agree. */
  #push(
    { agreed, results }: Segment,
    { modifiedAt }: Found,
    by: TrackPlace & { track: string; address: string },
  ): void {
    const { signer, clock, push } = this.#parts;
    const { track, pattern, digits, address } = by;
    const result = agreed ?? results.get(address);
    if (!result || result.isPushed || result.outcome.digest.sizeBytes === 0) return;
    if (Math.abs(Date.now() - modifiedAt) < SETTLE_MS) return;
    if (agreed && !ensure(this.#pushes, track, () => new TokenBucket(PUSHES)).take(clock.now())) return;
    result.isPushed = true;
    const { mediaType, digest } = result.outcome;
    const segments = [{ url: pattern.replace("*", digits), mediaType, ...digest }];
    const seal = () => signer.seal(formatSegmentList({ isLive: true, segments }));
    push?.({ track, pattern, onlyFor: agreed ? undefined : address, seal });
  }
}

function admissionBy(found: Found, { pattern }: TrackPlace, url: URL): Admission | undefined {
  if (found.variant === undefined || !isLive(found)) return undefined;
  return {
    track: keyFor(pattern, found.variant),
    acceptedAtMs: found.acceptedAtMs,
    expiresAt: signatureExpiry(url),
  };
}

function noteResult(segment: Segment, address: string, result: Result): void {
  const { results, agreed } = segment;
  const isSame = (other: Result | undefined) =>
    other !== undefined && isSameDigest(other.outcome, result.outcome);
  if (isSame(agreed)) return;
  if ([...results].some(([other, theirs]) => other !== address && isSame(theirs)))
    segment.agreed = { ...result };
  if (isSame(results.get(address))) return;
  if (results.size > MAX_TRIALS && !results.has(address)) results.clear();
  results.set(address, result);
}

/** An origin that sends no date is believed. */
function isLive({ modifiedAt }: Found): boolean {
  return !(Date.now() - modifiedAt > LIVE_MS);
}
