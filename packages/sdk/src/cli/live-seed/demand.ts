import type { ManifestIndex } from "../../client/manifest/manifest-index.ts";
import { TrackNames } from "../../content/track-names.ts";
import { withoutQuery } from "../../content/url-query.ts";
import { ENGINE_DEFAULTS } from "../../engine/options.ts";

/** Of each track, only this many segments at the live edge are seeded. */
const EDGE_SEGMENTS = 8;
/** The newest files that are sorted into tracks; a stream remembers many more. */
const MAX_FILES = 512;
/** How many segments are fetched beyond the last one that a viewer used. A track that all have left wastes as many. */
const AHEAD_SEGMENTS = 3;

/** Chooses the segments that are worth a copy over the site's link: those of the renditions that viewers play. */
export class Demand {
  readonly #manifest: ManifestIndex;
  readonly #names = new TrackNames();
  /** Each track's segments at the live edge, the oldest first. */
  #tracks = new Map<string, number[]>();
  #used = new Set<number>();
  #namedEnd = 0;

  constructor(manifest: ManifestIndex) {
    this.#manifest = manifest;
    this.grew();
  }

  /** Call when the manifest lists more. */
  grew(): void {
    const manifest = this.#manifest;
    const { end } = manifest.geometry.indices;
    const first = Math.max(manifest.geometry.indices.first, end - MAX_FILES);
    for (let at = Math.max(first, this.#namedEnd); at < end; at++) this.#names.played(manifest.listedUrl(at));
    this.#namedEnd = end;
    this.#tracks = new Map();
    for (let resource = first; resource < end; resource++) {
      // Pages get these from the origin anyway.
      if (manifest.resource(resource).sizeBytes <= ENGINE_DEFAULTS.smallResourceBytes) continue;
      const url = manifest.listedUrl(resource);
      // Names without a sequence number are told apart by folder and extension.
      const track = this.#names.nameOf(url) ?? withoutQuery(url).replace(/[^/]*?(\.\w+)?$/, "*$1");
      this.#tracks.set(track, [...(this.#tracks.get(track) ?? []), resource].slice(-EDGE_SEGMENTS));
    }
    this.#used = new Set([...this.#tracks.values()].flat().filter((resource) => this.#used.has(resource)));
  }

  /** A viewer has downloaded some of a segment from us. */
  used(resource: number): void {
    this.#used.add(resource);
  }

  /**
   * The segments to have, by track. A track that nobody plays is left out.
   * @param isInUse whether a viewer wants or has a segment now
   */
  choose(isInUse: (resource: number) => boolean): Map<string, number[]> {
    const chosen = new Map<string, number[]>();
    for (const [track, segments] of this.#tracks) {
      for (const resource of segments)
        if (!this.#used.has(resource) && isInUse(resource)) this.used(resource);
      const wanted = segments.filter((_, at) =>
        segments.slice(Math.max(0, at - AHEAD_SEGMENTS), at + 1).some((earlier) => this.#used.has(earlier)),
      );
      // A name that was used again has other bytes at the origin.
      const current = wanted.filter((one) => this.#manifest.find(this.#manifest.listedUrl(one)) === one);
      if (current.length > 0) chosen.set(track, current);
    }
    return chosen;
  }
}
