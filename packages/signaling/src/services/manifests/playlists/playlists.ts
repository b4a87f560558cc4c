import type { ManifestOptions } from "../../../config/options.ts";
import { type Failure, failed } from "../common/failure.ts";
import { folderOf, naming } from "../common/naming.ts";
import { withoutQuery } from "../common/quoting.ts";
import type { Section } from "../common/section.ts";
import { exclusion } from "../digests/segment-rules.ts";
import { listedPath } from "../origin/allowed-origins.ts";
import type { CommonParts } from "../origin/common-parts.ts";
import { OriginSlots } from "../origin/fetch-slots.ts";
import { openDash } from "./dash/dash-presentation.ts";
import { openHls } from "./hls.ts";
import type { MappedDocuments } from "./mapped-documents.ts";
import type { ParsedPlaylists } from "./parsed-playlists.ts";
import type { PlaylistDocuments, Reading } from "./playlist-documents.ts";
import { fetchPlaylist, type Presentation, type TrackReading } from "./presentation.ts";

interface PlaylistReaderParts extends CommonParts {
  readonly documents: PlaylistDocuments;
  readonly mapped: MappedDocuments;
  readonly parsed: ParsedPlaylists;
}

/** For those who read only the rendition that is watched. */
export const MAX_TITLE_RENDITIONS = 1000;

/** Each VOD viewer may have a playlist of its own, and those would evict the live ones. See `PlaylistPositions` for their cache. */
const UNCACHED: Pick<ParsedPlaylists, "of"> = { of: async (_document, _context, parse) => parse() };

/** Reads playlists of allowed origins. */
export class PlaylistReader {
  readonly #parts: PlaylistReaderParts;
  /** A parsed playlist takes many times its size, so only a few exist at a time. */
  readonly #slots: OriginSlots;

  constructor(parts: PlaylistReaderParts) {
    const { manifestConcurrentFetches: concurrent, manifestMaxQueuedFetches: queued } = parts.options;
    this.#parts = parts;
    this.#slots = new OriginSlots({ concurrent, queued });
  }

  /** How many calls of `use` wait for a slot. */
  get waiting(): number {
    return this.#slots.waiting;
  }

  /** Opens a multivariant playlist, a media playlist or an MPD. The result of `work` must not keep it in memory. */
  async use<Result>(
    url: URL,
    reading: Reading & { readonly maxRenditions?: number },
    work: (presentation: Presentation) => Promise<Result>,
  ): Promise<Result | Failure> {
    const { documents, mapped, parsed, options, origins } = this.#parts;
    const { maxRenditions = options.manifestMaxRenditions, caller } = reading;
    const parts = {
      ...this.#parts,
      options: { ...options, manifestMaxRenditions: maxRenditions },
      fetch: (reading.isWitness ? mapped : documents).for(reading),
      parsed: reading.isAtEdge ? parsed : UNCACHED,
    };
    const read = async (): Promise<Result | Failure> => {
      const document = await fetchPlaylist(url, parts);
      if (document.type === "failed") return document;
      const isMpd = () => /<(\w{1,32}:)?MPD[\s>]/.test(document.text);
      const opened =
        (await openHls(document, parts)) ?? (isMpd() ? await openDash(document, parts) : undefined);
      if (!opened)
        return failed("playlist-malformed", `${withoutQuery(url.href)} is not an HLS playlist or an MPD.`);
      return opened.type === "failed" ? opened : work(opened);
    };
    // Those that are known need no fetch, and go before a flood of unknown ones.
    const claim = {
      addresses: new Set([caller.address]),
      lane: folderOf(url.href),
      isUrgent: documents.has(url, caller),
    };
    return this.#slots.of(origins.sourceOf(url), reading.isReserved).run(read, claim);
  }
}

/** A media segment, or an initialization section, as a manifest lists it. */
export interface Segment {
  /** Where it is fetched, with the query from the playlist. */
  readonly url: URL;
  /** Its canonical URL. */
  readonly name: string;
  /** Under which a manifest lists it, relative to its origin. */
  readonly path: string;
}

export interface NamedSegments {
  /** Initialization sections, which all segments need. */
  readonly inits: readonly Segment[];
  /** From the oldest to the newest. */
  readonly segments: readonly Segment[];
}

/** The whole files among a track's `newest` segments. A file that is named by byte ranges grows until the track ends. */
export function segmentsOf(reading: TrackReading, options: ManifestOptions, newest: number): NamedSegments {
  const urlsOf = (sections: Iterable<Section>): URL[] =>
    [...sections].flatMap(({ url, range }) => (range && !reading.isEnded ? [] : [url]));
  const inits = urlsOf(reading.inits);
  const segments = urlsOf(reading.segments.slice(-newest));
  const nameOf = naming(
    [...inits, ...segments].map((url) => ({ url })),
    options,
  );
  const toSegment = (url: URL): readonly Segment[] => {
    const name = nameOf({ url });
    const path = listedPath(new URL(name));
    return path === undefined || exclusion([name], options) ? [] : [{ url, name, path }];
  };
  return { inits: unique(inits.flatMap(toSegment)), segments: unique(segments.flatMap(toSegment)) };
}

function unique(segments: readonly Segment[]): readonly Segment[] {
  return [...new Map(segments.map((segment) => [segment.name, segment])).values()];
}

/** The most frequent of the segments' origins. A manifest has one, and adverts are mostly on another. */
export function mainOrigin(origins: readonly string[]): string | undefined {
  const counts = new Map<string, number>();
  for (const origin of origins) counts.set(origin, (counts.get(origin) ?? 0) + 1);
  return [...counts].sort(([, a], [, b]) => b - a)[0]?.[0];
}

/** Only the files of one origin. */
export function onOrigin({ inits, segments }: NamedSegments, origin: string): NamedSegments {
  const isThere = ({ url }: Segment) => url.origin === origin;
  return { inits: inits.filter(isThere), segments: segments.filter(isThere) };
}

/** Media types of playlists, as some have URLs that do not show it, such as `video.php?id=7`. */
const HLS = /^(application|audio)\/(vnd\.apple\.|x-)?mpegurl\s*(;|$)/i;
const DASH = /^application\/dash\+xml\s*(;|$)/i;
/** Some servers give the playlist's type to all files in its folder. */
const SEGMENT = /\.(ts|mp4|m4[asv]|cmf[atv]|aac|mp3|vtt|webm)$/i;

/** The kind of playlist that a resource is by its media type; undefined for other resources. */
export function playlistKind({ pathname }: URL, mediaType: string | undefined): "hls" | "dash" | undefined {
  if (mediaType === undefined || SEGMENT.test(pathname)) return undefined;
  return HLS.test(mediaType) ? "hls" : DASH.test(mediaType) ? "dash" : undefined;
}
