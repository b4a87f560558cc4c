import { isUtf8 } from "node:buffer";
import { readFile } from "node:fs/promises";
import { MIB } from "../../base/bytes.ts";
import { savedEncoding } from "../../base/saved-text.ts";
import { type HlsPlaylist, readHlsPlaylist } from "../../content/hls-playlist.ts";
import { decoded, normalizePath } from "../../content/url-path.ts";
import type { ListedFile } from "../../platform/node/listed-file.ts";

/** True for the name of an HLS playlist or an MPEG-DASH manifest. */
export function isPlaylist(name: string): boolean {
  return isHls(name) || /\.mpd$/i.test(name);
}

function isHls(name: string): boolean {
  return /\.m3u8?$/i.test(name);
}

/** What the playlists of a folder say about its files. Paths are those of the Rivulet manifest. */
export interface NamedFiles {
  /** The files that HLS playlists name now. They are complete. */
  readonly complete: ReadonlySet<string>;
  /** Those of them that are LL-HLS parts. */
  readonly parts: ReadonlySet<string>;
  /** The names of the files that HLS playlists refer to, if these have changed since the last reading. */
  readonly mentioned: readonly string[];
  /** True for an initialization segment, which players need for as long as the stream lasts. */
  isInit(path: string): boolean;
  isKey(path: string): boolean;
  /** True for a file that is only complete once a playlist names it. */
  awaitsName(path: string): boolean;
}

type Playlist =
  | { readonly kind: "hls"; readonly names: Required<HlsPlaylist> }
  | { readonly kind: "mpd"; readonly names: MpdNames };

/** How many kinds of files that playlists named earlier are remembered. */
const MAX_FORMER_KINDS = 1024;
/** Of each playlist's parts, the newest count: 6 s of short ones. Viewers who are further behind load segments. */
const MAX_PARTS = 32;
/** Stands for an unknown URL of the folder. */
const UNKNOWN_BASE = "https://folder.invalid/";

/** The playlists of a folder. Those that have changed are read again. */
export class Playlists {
  readonly #base: string;
  readonly #maxSegments: number;
  readonly #known = new Map<string, { readonly fingerprint: string; readonly playlist: Playlist }>();
  /**
   * The kinds (`kindOf`) of the files that playlists name, followed by those that they named earlier. A packager that starts
   * again deletes its playlists first, and its segments must still not be listed before they are complete.
   */
  #namedKinds: readonly string[] = [];
  /** All existing files that a playlist has ever named as keys. */
  readonly #keys = new Set<string>();

  /**
   * @param base the URL of the folder, if it is known, because playlists may contain absolute URLs
   * @param maxSegments how many of each playlist's newest segments count
   */
  constructor(base: string | undefined, maxSegments = Number.POSITIVE_INFINITY) {
    this.#base = base ?? UNKNOWN_BASE;
    this.#maxSegments = maxSegments;
  }

  /** @param files all files of the folder */
  async read(files: readonly ListedFile[]): Promise<NamedFiles> {
    const playlists = files.filter(({ name }) => isPlaylist(name));
    const paths = new Set(playlists.map(({ path }) => path));
    for (const path of this.#known.keys()) if (!paths.has(path)) this.#known.delete(path);
    const mentioned: string[] = [];
    for (const file of playlists) {
      if (this.#known.get(file.path)?.fingerprint === file.fingerprint) continue;
      const playlist = await readPlaylist(file, this.#maxSegments);
      // A playlist that is being written may be unreadable; until it is complete, its last version counts.
      if (playlist) this.#known.set(file.path, { fingerprint: file.fingerprint, playlist });
      if (playlist?.kind !== "hls") continue;
      const { segments, inits, parts, keys } = playlist.names;
      for (const uri of [...segments, ...inits, ...parts, ...keys.slice(-this.#maxSegments)])
        mentioned.push(...this.#pathsOf(uri, file.path).map(decoded));
    }
    return { ...this.#namedFiles(new Set(files.map(({ path }) => path))), mentioned };
  }

  #namedFiles(existing: ReadonlySet<string>): Omit<NamedFiles, "mentioned"> {
    const complete = new Set<string>();
    const inits = new Set<string>();
    const parts = new Set<string>();
    const mpds: MpdNames[] = [];
    const kinds = new Set<string>();
    const keys: NamedKey[] = [];
    for (const [playlistPath, { playlist }] of this.#known) {
      if (playlist.kind === "mpd") {
        mpds.push(playlist.names);
        continue;
      }
      const pathOf = (uri: string) => this.#pathOf(uri, playlistPath, existing);
      for (const uri of playlist.names.inits) inits.add(pathOf(uri));
      for (const uri of [...playlist.names.segments, ...playlist.names.inits]) complete.add(pathOf(uri));
      for (const uri of playlist.names.parts) parts.add(pathOf(uri));
      for (const uri of playlist.names.unfinished) kinds.add(kindOf(pathOf(uri)));
      for (const uri of playlist.names.keys) keys.push({ path: pathOf(uri), uri });
    }
    // A segment of one part may be that part's file.
    for (const path of complete) parts.delete(path);
    for (const path of parts) complete.add(path);
    for (const path of complete) kinds.add(kindOf(path));
    const formerKinds = this.#namedKinds.filter((kind) => !kinds.has(kind));
    this.#namedKinds = [...kinds, ...formerKinds.slice(0, MAX_FORMER_KINDS)];
    const awaitedKinds = new Set(this.#namedKinds);
    for (const path of this.#keys) if (!existing.has(path)) this.#keys.delete(path);
    for (const path of findKeys(keys, [...existing], complete)) this.#keys.add(path);
    for (const path of existing) if (mpds.some((mpd) => mpd.isKey(nameOf(path)))) this.#keys.add(path);
    return {
      complete,
      parts,
      isInit: (path) => inits.has(path) || mpds.some((mpd) => mpd.isInit(nameOf(path))),
      isKey: (path) => this.#keys.has(path) || /\.key$/i.test(path),
      awaitsName: (path) => awaitedKinds.has(kindOf(path)),
    };
  }

  /** The path of the file that a playlist refers to. */
  #pathOf(written: string, playlistPath: string, existing: ReadonlySet<string>): string {
    const [path, beside = path] = this.#pathsOf(written, playlistPath);
    return existing.has(path) ? path : beside;
  }

  /** Where that file may be. */
  #pathsOf(written: string, playlistPath: string): [string] | [string, string] {
    const playlistUrl = this.#base + playlistPath;
    // Packagers on Windows may write backslashes, which browsers accept.
    const uri = written.replaceAll("\\", "/");
    const { href } = URL.parse(uri, playlistUrl) ?? new URL(playlistUrl);
    const url = href.replace(/[?#].*$/, "");
    const path = url.startsWith(this.#base) ? normalizePath(url.slice(this.#base.length)) : "";
    const isAbsolute = /^(\/|[a-z][a-z0-9+.-]*:)/i.test(uri);
    if (!isAbsolute) return [path];
    // The URL of the folder may be unknown, but segments are usually beside their playlist.
    return [path, normalizePath(folderOf(playlistPath) + nameOf(url))];
  }
}

/** Files of one folder and extension are of one kind: if playlists name some of them, they will name the others, too. */
function kindOf(path: string): string {
  const name = nameOf(path);
  return `${folderOf(path)} ${/\.[^.]*$/.exec(name)?.[0].toLowerCase() ?? ""}`;
}

/** A playlist of a whole day in segments of one second has about 4 MiB. */
const MAX_PLAYLIST_BYTES = 16 * MIB;

/** Undefined when the file is not a playlist, or is not completely written. */
async function readPlaylist(file: ListedFile, maxSegments: number): Promise<Playlist | undefined> {
  if (file.sizeBytes > MAX_PLAYLIST_BYTES) return undefined;
  const bytes = await readFile(file.location).catch(() => undefined);
  if (bytes === undefined) return undefined;
  const text = decode(bytes);
  if (isHls(file.name)) {
    const names = readHlsPlaylist(text);
    if (!names) return undefined;
    const newest = { segments: names.segments.slice(-maxSegments), parts: names.parts.slice(-MAX_PARTS) };
    return { kind: "hls", names: { ...names, ...newest } };
  }
  const names = readMpd(text);
  return names && { kind: "mpd", names };
}

/** Playlists are UTF-8. If an editor saved one in another encoding, its keys must still be recognized and not be published. */
function decode(bytes: Uint8Array): string {
  const encoding = savedEncoding(bytes);
  return new TextDecoder(encoding === "utf-8" && !isUtf8(bytes) ? "windows-1252" : encoding).decode(bytes);
}

/**
 * What an MPEG-DASH manifest names. Names are percent-encoded and without folders, because BaseURL elements can add folders.
 */
interface MpdNames {
  /** True for an initialization segment. */
  isInit(name: string): boolean;
  /** True for what decrypts segments: keys (ISO/IEC 23009-4 §6.4) and licences, if they are files. */
  isKey(name: string): boolean;
}

const INITS = /\s(?:initialization|sourceURL)\s*=\s*["']([^"'<>]+)["']/g;
/** Without templates (`$`), because one that consists of a number would match every file. */
const KEYS = /\skeyUriTemplate\s*=\s*["']([^"'<>$]+)["']|<[\w.-]*:?laurl\b[^>]*>\s*([^<>]+?)\s*</gi;

/** Undefined when the text is not an MPEG-DASH manifest, or is not completely written. */
export function readMpd(text: string): MpdNames | undefined {
  if (!/<MPD[\s>]/.test(text)) return undefined;
  return { isInit: nameMatcher(text, INITS), isKey: nameMatcher(text, KEYS) };
}

/** Matches the names that an expression finds in an MPEG-DASH manifest. */
function nameMatcher(text: string, expression: RegExp): (name: string) => boolean {
  const patterns: RegExp[] = [];
  for (const [, attribute, element = ""] of text.matchAll(expression)) {
    const template = attribute ?? element;
    const name = normalizePath(/[^/]*$/.exec(template.replace(/[?#].*$/s, ""))?.[0] ?? "");
    // $RepresentationID$ and the like stand for any text, and $$ for a dollar sign (ISO/IEC 23009-1 §5.3.9.4.4).
    const parts = name.split(/(\$[^$]*\$)/).map((part, index) => {
      if (index % 2 === 0) return RegExp.escape(part);
      return part === "$$" ? "\\$" : "[^/]*";
    });
    if (name !== "") patterns.push(new RegExp(`^${parts.join("")}$`));
  }
  return (name) => patterns.some((pattern) => pattern.test(name));
}

/** The URI of a key, and the path that it leads to. */
type NamedKey = Readonly<Record<"uri" | "path", string>>;

/**
 * The files that HLS playlists name as keys. A file that is wrongly taken for a key only comes from the origin, but a missed
 * key is published. So names are compared without case, and a key that is not at its path may be any file of its name.
 */
function findKeys(keys: readonly NamedKey[], existing: readonly string[], segments: ReadonlySet<string>) {
  if (keys.length === 0) return [];
  const files = new Set(existing.map(comparable));
  const [paths, names] = [new Set<string>(), new Set<string>()];
  for (const { path, uri } of keys) {
    if (files.has(comparable(path))) paths.add(comparable(path));
    else names.add(comparable(nameOf(uri.replace(/[?#].*$/s, "").replaceAll("\\", "/"))));
  }
  // A key with the name of a segment must be another file.
  return existing.filter(
    (path) => paths.has(comparable(path)) || (!segments.has(path) && names.has(comparable(nameOf(path)))),
  );
}

/** The same text for all spellings of a path that Windows or macOS takes for one file. */
function comparable(path: string): string {
  return decoded(path).normalize().toLowerCase();
}

function nameOf(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

/** With a slash at the end, or empty. */
function folderOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/") + 1);
}
