import { dropOldest } from "../../base/drop-oldest.ts";
import { readHlsPlaylist, type Variables } from "../../content/hls-playlist.ts";
import { parseUrl } from "../../platform/urls.ts";

/** What a player was given: a multivariant playlist, or a single media playlist. */
export interface Stream {
  readonly url: string;
  /** The player chooses among renditions, by how long its segments take. */
  readonly isAdaptive: boolean;
}

/** A media playlist, as it was last loaded. */
export interface Track {
  /** Its URL, without a player's directives. */
  readonly id: string;
  readonly stream: Stream;
  readonly isLive: boolean;
  /** The player's response was opaque: it came from another site, without CORS. */
  readonly isOpaque: boolean;
  readonly isEncrypted: boolean;
  readonly hasByteRanges: boolean;
  readonly segments: ReadonlyMap<string, Segment>;
  readonly inits: ReadonlySet<string>;
}

export interface Segment {
  readonly sequence: number;
  readonly durationMs: number;
  /** The URL of its initialization section. */
  readonly init: string | undefined;
}

interface Multivariant extends Stream {
  readonly playlists: ReadonlySet<string>;
  readonly variables: Variables;
}

/** A page may play many streams, one after the other. */
const MAX_STREAMS = 16;
const MAX_TRACKS = 32;

/** The playlists that a page's players have loaded. */
export class Playlists {
  readonly #streams = new Map<string, Multivariant>();
  readonly #tracks = new Map<string, Track>();

  get tracks(): Track[] {
    return [...this.#tracks.values()];
  }

  /** Whether a multivariant playlist names this URL. */
  isNamed(url: string): boolean {
    return this.#parentOf(playlistKey(url)) !== undefined;
  }

  /** The track of this media playlist. */
  trackAt(url: string): Track | undefined {
    return this.#tracks.get(playlistKey(url));
  }

  /** The newest track that has this URL as a segment or an initialization section. */
  trackOf(url: string): Track | undefined {
    return this.tracks.reverse().find(({ segments, inits }) => segments.has(url) || inits.has(url));
  }

  /** `copy.url`: after redirects. Undefined for a text that is no HLS playlist. */
  add(
    request: { readonly url: string; readonly isOpaque: boolean },
    copy: { readonly url: string; readonly text: string },
  ): Track | "multivariant" | undefined {
    const key = playlistKey(request.url);
    const parent = this.#parentOf(key);
    const resolve = (uri: string) => withoutFragment(parseUrl(uri, copy.url)?.href ?? "");
    const segments = new Map<string, Segment>();
    const inits = new Set<string>();
    const variants = new Set<string>();
    let init: string | undefined;
    let hasByteRanges = false;
    const context = { url: new URL(copy.url), ...(parent && { variables: parent.variables }) };
    const playlist = readHlsPlaylist(copy.text, context, {
      init({ uri, range }) {
        init = resolve(uri);
        inits.add(init);
        hasByteRanges ||= range !== undefined;
      },
      segment({ uri, range, sequence, durationMs }) {
        segments.set(resolve(uri), { sequence, durationMs, init });
        hasByteRanges ||= range !== undefined;
      },
      playlist: (uri, { BANDWIDTH }) => void (BANDWIDTH && variants.add(uri)),
    });
    if (!playlist) return undefined;
    if (playlist.playlists.length > 0) {
      const playlists = new Set(playlist.playlists.map((uri) => playlistKey(resolve(uri))));
      const stream = { url: key, isAdaptive: variants.size > 1, playlists, variables: playlist.variables };
      setNewest(this.#streams, key, stream, MAX_STREAMS);
      // The Service Worker may have taken control between the two.
      for (const [url, track] of this.#tracks)
        if (playlists.has(url)) this.#tracks.set(url, { ...track, stream });
      return "multivariant";
    }
    const track: Track = {
      id: key,
      stream: parent ?? this.#tracks.get(key)?.stream ?? { url: key, isAdaptive: false },
      isLive: !playlist.isEnded && !playlist.isVod,
      isOpaque: request.isOpaque,
      isEncrypted: playlist.keys.length > 0,
      hasByteRanges,
      segments,
      inits,
    };
    setNewest(this.#tracks, key, track, MAX_TRACKS);
    return track;
  }

  #parentOf(key: string): Multivariant | undefined {
    return [...this.#streams.values()].reverse().find(({ playlists }) => playlists.has(key));
  }
}

export function withoutFragment(url: string): string {
  return url.replace(/#.*/s, "");
}

/** Without the delivery directives that a player adds to each reload (draft-pantos-hls-rfc8216bis §6.2.5). */
export function playlistKey(url: string): string {
  return withoutFragment(url)
    .replace(/([?&])(_HLS_\w+=[^&]*(&|$))+/g, "$1")
    .replace(/[?&]$/, "");
}

export function setNewest<Value>(map: Map<string, Value>, key: string, value: Value, limit: number): void {
  map.delete(key);
  map.set(key, value);
  dropOldest(map, limit);
}
