import {
  type HlsPart,
  type HlsSection,
  type HlsSegment,
  readHlsPlaylist,
  type Variables,
} from "@rivulet/sdk/content";
import { type Failure, failed } from "../common/failure.ts";
import { quoted } from "../common/quoting.ts";
import type { Section } from "../common/section.ts";
import type { AllowedOrigins } from "../origin/allowed-origins.ts";
import {
  byPriority,
  fetchPlaylist,
  isRelativePath,
  lazySegments,
  type PlaylistDocument,
  type Presentation,
  type ReaderParts,
  readingsOf,
  type Track,
  type TrackKind,
  type TrackReading,
} from "./presentation.ts";

type Attributes = Readonly<Record<string, string>>;

/** The newest of a playlist. It should have those of only three segments. */
const MAX_PARTS = 256;
/** Memory of what is parsed for a URI, about. */
const URI_BYTES = 192;

/** Undefined if the document is not an HLS playlist. */
export async function openHls(
  document: PlaylistDocument,
  parts: ReaderParts,
): Promise<Presentation | Failure | undefined> {
  const { url, foundAt, text } = document;
  const { origins, problems, options } = parts;
  if (!text.includes("#EXT-X-STREAM-INF") && !text.includes("#EXT-X-MEDIA:"))
    return /^\s*#EXTM3U/.test(text) ? ofMediaPlaylist(document, parts) : undefined;
  const { root, described } = await parts.parsed.of(document, "multivariant", () =>
    parseMultivariant(document),
  );
  if (!root) return undefined;
  if (root.playlists.length === 0) return ofMediaPlaylist(document, parts);

  const byUrl = new Map<string, Track>();
  const foreign: string[] = [];
  const counts = new Map<string, number>();
  for (const uri of root.playlists) {
    const read = origins.read(uri, foundAt);
    if (read.type === "failed") foreign.push(uri);
    if (read.type === "failed" || byUrl.has(read.url.href)) continue;
    const attributes = described.get(uri) ?? {};
    const kind = kindOf(attributes);
    const name = [kind, attributes["GROUP-ID"], attributes.NAME, attributes.RESOLUTION]
      .filter(Boolean)
      .join("/");
    const count = counts.get(name) ?? 0;
    counts.set(name, count + 1);
    byUrl.set(read.url.href, { id: `${name}/${count}`, kind, url: read.url });
  }
  if (byUrl.size === 0)
    return failed(
      "resource-origin-not-allowed",
      `${quoted(url.href)} lists no playlist on an allowed origin.`,
    );
  const { manifestMaxRenditions } = options;
  const beyond = new Set(byPriority([...byUrl.values()], ({ kind }) => kind).slice(manifestMaxRenditions));
  const tracks = [...byUrl.values()].filter((track) => !beyond.has(track));
  const surplus = [...beyond].map((track) => track.url.href);
  const limit = `a stream may have at most ${manifestMaxRenditions} renditions (manifestMaxRenditions)`;
  problems.leftOut(url, surplus, limit);
  problems.leftOut(url, foreign, "their origins are not in --origins");
  const { variables } = root;
  return {
    type: "presentation",
    format: "hls",
    tracks,
    read: async (wanted) =>
      readingsOf(await Promise.all(wanted.map((track) => fetchTrack(track, parts, variables)))),
  };
}

function parseMultivariant({ text, foundAt }: PlaylistDocument) {
  const described = new Map<string, Attributes>();
  const playlist = (uri: string, attributes: Attributes) =>
    described.has(uri) || described.set(uri, attributes);
  const root = readHlsPlaylist(text, { url: foundAt }, { playlist, init() {}, segment() {} });
  return { root, described, sizeBytes: memoryOf(root) };
}

/** Variables can make its URIs much longer than its text. */
function memoryOf(playlist: ReturnType<typeof readHlsPlaylist>): number {
  if (!playlist) return 0;
  const { segments, inits, parts, unfinished, keys, playlists, variables } = playlist;
  return [segments, inits, parts, unfinished, keys, playlists, [...variables.values()]]
    .flat()
    .reduce((sum, { length }) => sum + URI_BYTES + length, 0);
}

function kindOf({ TYPE, CODECS }: Attributes): TrackKind {
  if (TYPE === "SUBTITLES") return "text";
  const isAudio = CODECS?.split(",").every((codec) => /^\s*(mp4a|[ae]c-[34]|opus|flac|alac)/i.test(codec));
  return TYPE === "AUDIO" || isAudio ? "audio" : "video";
}

/** A stream that is one media playlist. */
function ofMediaPlaylist(document: PlaylistDocument, parts: ReaderParts): Presentation {
  const track: Track = { id: "video/0", kind: "video", url: document.url };
  const read = () => readMediaPlaylist(document, { track }, parts);
  return {
    type: "presentation",
    format: "hls",
    tracks: [track],
    read: async (wanted) => readingsOf(await Promise.all(wanted.map(read))),
  };
}

async function fetchTrack(
  track: Track,
  parts: ReaderParts,
  variables: Variables,
): Promise<TrackReading | Failure> {
  const document = await fetchPlaylist(track.url, parts);
  if (document.type === "failed") return document;
  return readMediaPlaylist(document, { track, variables }, parts);
}

async function readMediaPlaylist(
  document: PlaylistDocument,
  { track, variables }: { readonly track: Track; readonly variables?: Variables },
  { origins, parsed }: ReaderParts,
): Promise<TrackReading | Failure> {
  const { writtenAt, file } = document;
  const parse = () => parseMediaPlaylist(document, origins, variables);
  const { media } = await parsed.of(document, JSON.stringify([...(variables ?? [])]), parse);
  if (!media) return failed("playlist-malformed", `${quoted(track.url.href)} is not an HLS playlist.`);
  return { ...media, track, writtenAt, file };
}

function parseMediaPlaylist(
  { text, foundAt }: PlaylistDocument,
  origins: AllowedOrigins,
  variables: Variables | undefined,
): { readonly media?: Omit<TrackReading, "track">; readonly sizeBytes: number } {
  const maps: HlsSection[] = [];
  const written: { readonly segment: HlsSegment; readonly map: number }[] = [];
  const listedParts: HlsPart[] = [];
  const playlist = readHlsPlaylist(
    text,
    { url: foundAt, ...(variables && { variables }) },
    {
      init: (section) => maps.push(section),
      segment: (segment) => written.push({ segment, map: maps.length - 1 }),
      part: (part) => listedParts.push(part),
      playlist() {},
    },
  );
  if (!playlist) return { sizeBytes: 0 };

  const allowed = (uri: string): URL | undefined => {
    const read = origins.read(uri, foundAt);
    return read.type === "allowed" ? read.url : undefined;
  };
  // Keys are secrets, even if the playlist also names one as media.
  const keys = new Set(playlist.keys.flatMap((uri) => allowed(uri) ?? []).map(withoutQuery));
  const listable = (uri: string): URL | undefined => {
    const url = allowed(uri);
    return url && !(keys.size > 0 && keys.has(withoutQuery(url))) ? url : undefined;
  };
  const inits = new Map<string, Section>();
  const initOfMap = maps.map(({ uri, range }) => {
    const url = listable(uri);
    const key = `${url} ${range?.offset} ${range?.sizeBytes}`;
    if (url && !inits.has(key)) inits.set(key, { url, range });
    return inits.get(key);
  });
  const kept = written.filter(
    ({ segment: { uri } }) => (keys.size === 0 && isRelativePath(uri)) || listable(uri),
  );
  const segments = lazySegments(kept.length, (index) => {
    const { segment, map } = kept[index] as (typeof kept)[number];
    const { uri, range, durationMs, sequence } = segment;
    const url = new URL(uri.replace(/#.*/, ""), foundAt);
    return { url, range, durationMs, position: sequence, init: initOfMap[map] };
  });
  const parts = listedParts.slice(-MAX_PARTS).flatMap(({ uri, range, durationMs, sequence }) => {
    const url = listable(uri);
    return url ? { url, range, durationMs, position: sequence, init: initOfMap.at(-1) } : [];
  });
  const { isEnded } = playlist;
  return { media: { isEnded, inits: [...inits.values()], segments, parts }, sizeBytes: memoryOf(playlist) };
}

function withoutQuery({ origin, pathname }: URL): string {
  return origin + pathname;
}
