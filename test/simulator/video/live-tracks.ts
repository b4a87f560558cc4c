import type { SegmentName } from "./playlist.ts";

/** As in the service: so many of a track's viewers request the hashes of a segment that has not been pushed. */
const REQUESTERS = 128;

export type Follower = (segment: SegmentName) => void;

/** The manifest service's side of a broadcast: it pushes a segment's hashes to a track's viewers when it is published. */
export class LiveTracks {
  readonly #renditions = new Map<Follower, number>();

  /** The viewer follows this rendition from now on, or none. */
  follow(follower: Follower, rendition: number | undefined): void {
    if (rendition === undefined) this.#renditions.delete(follower);
    else this.#renditions.set(follower, rendition);
  }

  /** One in this many followers sends a request, and the others wait for the push. */
  oneIn(rendition: number): number {
    return Math.ceil(this.#followersOf(rendition).length / REQUESTERS);
  }

  published(index: number): void {
    for (const [follower, rendition] of [...this.#renditions]) follower({ index, rendition });
  }

  #followersOf(rendition: number): Follower[] {
    return [...this.#renditions].flatMap(([follower, followed]) => (followed === rendition ? follower : []));
  }
}
