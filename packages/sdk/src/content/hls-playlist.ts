import { MIB } from "../base/bytes.ts";
import { second } from "../base/time.ts";

/** A parsed HLS playlist. Files are given by their URIs, unresolved. */
export interface HlsPlaylist {
  /** Media segments; they are complete, because packagers list no others (RFC 8216 §6.2.1). */
  readonly segments: readonly string[];
  /** Media initialization sections (EXT-X-MAP), needed until the stream ends. */
  readonly inits: readonly string[];
  /** LL-HLS parts, and files that are still growing. They are complete once they are listed as segments. */
  readonly unfinished: readonly string[];
  readonly keys: readonly string[];
  /**
   * The media playlists of a multivariant playlist, by priority: audio, video, alternate languages and angles,
   * subtitles. I-frame playlists (EXT-X-I-FRAME-STREAM-INF) are omitted.
   */
  readonly playlists: readonly string[];
  /** The duration of the longest segment, ms; undefined in a multivariant playlist. */
  readonly targetDurationMs: number | undefined;
  /** True when no more segments will be added. */
  readonly isEnded: boolean;
  /** True for EXT-X-PLAYLIST-TYPE:VOD, which promises that the playlist never changes. */
  readonly isVod?: boolean;
  /** The media sequence number that the next segment will have. */
  readonly nextSequence?: number;
  /** Defined by EXT-X-DEFINE, and replaced in the URIs above. Media playlists may import them. */
  readonly variables?: Variables;
}

export type Variables = ReadonlyMap<string, string>;

/** Where a playlist may take variables from. */
interface PlaylistContext {
  /** Its own URL. */
  readonly url?: { readonly searchParams: { get(name: string): string | null } };
  /** Those of the multivariant playlist that lists it. */
  readonly variables?: Variables;
}

/** Characters that variables may add in total. Without a limit, a few nested variables could exhaust memory. */
const MAX_SUBSTITUTED = 4 * MIB;

/** Parses an HLS playlist; undefined if the text is not one, or is still empty. */
export function readHlsPlaylist(
  text: string,
  context: PlaylistContext = {},
): Required<HlsPlaylist> | undefined {
  const lines = text
    .replace(/^\uFEFF/, "")
    .split(/\r\n?|\n/)
    .map((line) => line.trim());
  // IPTV channel lists have attributes on this line.
  if (!/^#EXTM3U(\s|$)/.test(lines[0] ?? "")) return undefined;
  const isEnded = lines.includes("#EXT-X-ENDLIST");
  const isVod = lines.some((line) => /^#EXT-X-PLAYLIST-TYPE:\s*VOD$/.test(line));
  let targetDurationMs: number | undefined;
  let nextSequence = 0;
  const segments: string[] = [];
  const inits: string[] = [];
  const unfinished: string[] = [];
  const keys: string[] = [];
  /** Segments that are missing (EXT-X-GAP). */
  const gaps: string[] = [];
  // A file that is listed by byte ranges grows until the stream ends, and its hashes would change all the time.
  const ranged = isEnded ? segments : unfinished;

  // Media playlists: those of EXT-X-STREAM-INF, one rendition of each group and the default ones, the other renditions.
  const variants: string[] = [];
  const main: string[] = [];
  const alternates: string[] = [];
  const subtitles: string[] = [];
  const groups = new Set<string>();

  const variables = new Map<string, string>();
  let budget = MAX_SUBSTITUTED;
  const substitute = (reference: string, name: string): string => {
    const replacement = variables.get(name);
    if (replacement === undefined || replacement.length > budget) return reference;
    budget -= replacement.length;
    return replacement;
  };

  /** The list that the next URI line belongs to. */
  let next: string[] | undefined;
  for (const written of lines) {
    const line = written.replace(/\{\$([\w-]+)\}/g, substitute);
    const [tag = "", value = ""] = line.split(/:(.*)/, 2);
    switch (tag) {
      case "#EXTINF":
        next ??= segments;
        nextSequence++;
        break;
      case "#EXT-X-MEDIA-SEQUENCE":
        if (/^\s*\d{1,15}$/.test(value)) nextSequence += Number(value);
        break;
      case "#EXT-X-BYTERANGE":
        if (next !== gaps) next = ranged;
        break;
      case "#EXT-X-GAP":
        next = gaps;
        break;
      case "#EXT-X-DEFINE":
        for (const [name, replacement] of definitionOf(value, context)) variables.set(name, replacement);
        break;
      case "#EXT-X-STREAM-INF":
        next = variants;
        break;
      case "#EXT-X-MEDIA": {
        const { TYPE, "GROUP-ID": group = "", DEFAULT, URI } = attributesOf(value);
        if (!URI) break;
        if (TYPE === "SUBTITLES") subtitles.push(URI);
        else (DEFAULT === "YES" || !groups.has(group) ? main : alternates).push(URI);
        groups.add(group);
        break;
      }
      case "#EXT-X-TARGETDURATION":
        targetDurationMs = durationOf(value) ?? targetDurationMs;
        break;
      case "#EXT-X-MAP":
        (attributesOf(value).BYTERANGE ? ranged : inits).push(...uriOf(value));
        break;
      case "#EXT-X-KEY":
      case "#EXT-X-SESSION-KEY":
        keys.push(...uriOf(value));
        break;
      case "#EXT-X-PART":
      case "#EXT-X-PRELOAD-HINT":
        unfinished.push(...uriOf(value));
        break;
      default:
        if (line === "" || line.startsWith("#")) break;
        next?.push(line);
        next = undefined;
    }
  }
  const playlists = [...main, ...variants, ...alternates, ...subtitles];
  return {
    segments,
    inits,
    unfinished,
    keys,
    playlists,
    targetDurationMs,
    isEnded,
    isVod,
    nextSequence,
    variables,
  };
}

/** The variable that a tag defines (draft-pantos-hls-rfc8216bis §4.4.2.3); none when its source is missing. */
function definitionOf(
  attributes: string,
  { url, variables }: PlaylistContext,
): [name: string, replacement: string][] {
  const { NAME, VALUE, IMPORT, QUERYPARAM } = attributesOf(attributes);
  if (NAME) return [[NAME, VALUE ?? ""]];
  const name = IMPORT ?? QUERYPARAM ?? "";
  const replacement = IMPORT ? variables?.get(name) : url?.searchParams.get(name);
  return replacement === undefined || replacement === null ? [] : [[name, replacement]];
}

/** Whole seconds (RFC 8216 §4.3.3.1), which some packagers write with a fraction. */
function durationOf(written: string): number | undefined {
  const text = written.trim();
  return /^\d{1,6}(\.\d{1,6})?$/.test(text) && Number(text) > 0 ? Number(text) * second : undefined;
}

function uriOf(attributes: string): string[] {
  const { URI } = attributesOf(attributes);
  return URI ? [URI] : [];
}

/** An attribute list (RFC 8216 §4.2). Some packagers write spaces into it. */
function attributesOf(text: string): Readonly<Record<string, string>> {
  const attribute = /\s*([A-Z0-9-]+)\s*=\s*(?:"([^"]*)|([^,"]*))[^,]*,?/y;
  const found: Record<string, string> = {};
  for (let one = attribute.exec(text); one; one = attribute.exec(text))
    found[one[1] ?? ""] = one[2] ?? one[3]?.trim() ?? "";
  return found;
}
