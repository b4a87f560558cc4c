import { type AnnounceMessage, parseContentId, type Random } from "@rivulet/sdk/protocol";

const ZIPF_EXPONENT = 0.8;
const RENDITIONS = 3;
/** Each rendition has its own video and audio. */
const TRACKS = 2;
/** An hour in segments of 4 s. */
const SEGMENTS = 900;

/** VOD titles, of which each viewer has watched some before. */
export class Catalogue {
  readonly #watched: number;
  /** By rank: the summed popularity of the titles up to this one. */
  readonly #sums: number[] = [];

  constructor({ titles, watched }: { readonly titles: number; readonly watched: number }) {
    if (watched > titles) throw new RangeError(`Nobody has watched ${watched} of ${titles} titles.`);
    this.#watched = watched;
    for (let rank = 1; rank <= titles; rank++)
      this.#sums.push((this.#sums.at(-1) ?? 0) + rank ** -ZIPF_EXPONENT);
  }

  /** What a page with `seedWatched` announces, for one rendition of each title that it has watched. */
  drawAnnounces(random: Random): AnnounceMessage[] {
    const titles = new Set<number>();
    while (titles.size < this.#watched) {
      const point = random.next() * (this.#sums.at(-1) ?? 0);
      titles.add(this.#sums.findIndex((sum) => point < sum));
    }
    return [...titles].flatMap((title) => {
      const firstTrack = (title * RENDITIONS + random.below(RENDITIONS)) * TRACKS;
      const segment = random.below(SEGMENTS);
      return Array.from({ length: TRACKS }, (_, at) => announceOf(firstTrack + at, segment));
    });
  }
}

function announceOf(track: number, segment: number): AnnounceMessage {
  const content = parseContentId(track.toString(16).padStart(64, "0"));
  return {
    type: "announce",
    content,
    want: 0,
    complete: false,
    file: true,
    watched: true,
    playing: { track, segment },
  };
}
