import { segmentUrl } from "../client/media/byte-ranges.ts";
import { canonicalNames, hasOwnTokens } from "../client/media/canonical-names.ts";
import { keyOfSegment, type PlayedSegment, type SegmentAddress } from "../client/media/played-segment.ts";
import type { CheckedOptions } from "../client/options.ts";
import type { SegmentPlace } from "../content/segment-query.ts";
import { type IgnoreRules, withoutSession } from "../content/stream-urls.ts";
import { keyOf } from "../platform/urls.ts";
import { placeAtService } from "./stored/placement.ts";
import { suggestRules } from "./token-hint.ts";

/** The names of a title and its segments, by the rules of the signaling server and of the page. */
export class StreamNames {
  /** The name of the swarm in which the title's viewers meet. */
  readonly title: string;
  /** The same, if the option `streamId` has named it. */
  readonly ownTitle: string | undefined;
  /** The same for all viewers' URLs of one segment. */
  readonly canonical: (url: string) => string;
  readonly #atService: (url: string) => string;
  readonly byService: (url: string) => string;

  constructor(playlist: string, service: IgnoreRules, options: CheckedOptions) {
    const { mediaQuery } = options;
    const { title, ownTitle, canonical, byService } = canonicalNames(playlist, service, options);
    this.canonical = canonical;
    this.byService = byService;
    // With `match`, a signature may select the bytes.
    this.#atService = mediaQuery === "match" ? keyOf : byService;
    this.ownTitle = ownTitle;
    this.title = title;
  }

  /** A segment's URL and range, without a signature. */
  pathOf({ url, range }: SegmentAddress): string {
    return segmentUrl(this.#atService(url), range);
  }

  /** The same as the service pushes it: without a session id either. */
  pushedAs(segment: SegmentAddress): string {
    return withoutSession(this.pathOf(segment));
  }

  /** The keys under which the service may list a segment. */
  listedAs(segment: SegmentAddress, isLive: boolean): string[] {
    return isLive ? [keyOfSegment(segment), this.pushedAs(segment)] : [keyOfSegment(segment)];
  }

  placeOf(segment: PlayedSegment): SegmentPlace {
    return placeAtService(segment, this);
  }

  /** False where `mediaQuery: "match"` demands a part of the URL that the service drops. */
  mayBeListed(url: string): boolean {
    return this.#atService(url) === this.byService(url);
  }

  /** See `suggestRules`. */
  suggestRules(url: string): string | undefined {
    const segment = this.canonical(url);
    return hasOwnTokens(this.title, segment) ? suggestRules(segment) : undefined;
  }
}
