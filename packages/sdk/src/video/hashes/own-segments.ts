import { toBase64Url } from "../../base/bytes.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import { asNamed, type PlayedSegment } from "../../client/media/played-segment.ts";
import type { FileHashes } from "../../content/manifest.ts";
import { type CheckedSegment, placeOf } from "../../content/segment-query.ts";
import { deferred } from "../../platform/timers.ts";

const MAX_GROUPS = 4;
const MAX_PASSED = 64;

/** A segment that this viewer got from the origin. */
export interface OwnSegment {
  readonly segment: PlayedSegment;
  /** Hashes it when first called. */
  readonly hashes: () => Promise<FileHashes>;
  /** See `storableHeaders`. */
  readonly headers: Headers | undefined;
  /** Whether this browser has loaded the same bytes before, so that they may be from the HTTP cache. */
  readonly isKnown: Promise<boolean>;
}

export async function asChecked({ segment, hashes }: OwnSegment): Promise<CheckedSegment> {
  return { ...asNamed(segment), root: toBase64Url((await hashes()).root) };
}

/**
 * The groups of segments for which a source of hashes has described this viewer's own bytes. Audio says nothing about video,
 * nor an advert about the programme. A folder that has passed stays so after an advert.
 */
export class PassedGroups {
  /** By scope: the `headers` of the segment that has passed. */
  readonly #passed = new Map<string, Headers | undefined>();

  has(segment: PlayedSegment): boolean {
    return scopesOf(segment).some((scope) => this.#passed.has(scope));
  }

  /** Peers send no headers, so their segments are kept by those of the group's own one. */
  headers(segment: PlayedSegment): Headers | undefined {
    return this.#passed.get(scopesOf(segment).find((scope) => this.#passed.has(scope)) ?? "");
  }

  add({ segment, headers }: OwnSegment): void {
    for (const scope of scopesOf(segment)) {
      this.#passed.delete(scope);
      dropOldest(this.#passed.set(scope, headers), MAX_PASSED);
    }
  }

  delete(segment: PlayedSegment): void {
    for (const scope of scopesOf(segment)) this.#passed.delete(scope);
  }
}

function scopesOf({ url, group }: PlayedSegment): readonly [string, string] {
  return [`${group} ${new URL(url).origin}`, `${group.split(" ")[0]} ${placeOf(url).folder}`];
}

/** The latest own segment of each group, until it is compared with the service's hashes. */
export class OwnSegments {
  readonly #latest = new Map<string, OwnSegment>();
  #added = deferred();

  get all(): OwnSegment[] {
    return [...this.#latest.values()];
  }

  /** Settles with the next call of `add`. */
  get added(): Promise<void> {
    return this.#added.promise;
  }

  of(segment: PlayedSegment): OwnSegment | undefined {
    return this.#latest.get(scopesOf(segment)[0]);
  }

  add(own: OwnSegment): void {
    const [scope] = scopesOf(own.segment);
    this.#latest.delete(scope);
    dropOldest(this.#latest.set(scope, own), MAX_GROUPS);
    this.#added.resolve();
    this.#added = deferred();
  }

  compared(own: OwnSegment): void {
    if (this.of(own.segment) === own) this.#latest.delete(scopesOf(own.segment)[0]);
  }
}
