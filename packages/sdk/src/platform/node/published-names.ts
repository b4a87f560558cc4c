import { globMatcher } from "../../base/glob.ts";

/**
 * Files in a web root that are not meant for visitors. In doubt a name is listed here: the file then
 * comes from its origin, which may check authorization, and not from peers.
 */
const PRIVATE_NAMES: readonly RegExp[] = [
  // Settings, repositories and drafts. Well-known URIs (RFC 8615) are public.
  /^\.(?!well-known$)/,
  // Keys of streams, servers and people.
  /\.(key|keyinfo|pem|p12|pfx|jks|keystore|ppk)$|^id_(rsa|dsa|ecdsa|ed25519)$/,
  // Backups of people, editors and merge tools.
  /~$|^#.*#$|^~\$|\.(bak|old|orig|rej|sw[nop]|tmp)$/,
  // Files that the server runs or reads. Visitors get something else by these names, or nothing.
  /\.(php\d?|phtml|phps|inc|aspx?|ashx|jsp|cgi|conf|ini|log|sql)$|^(web\.config|_headers|_redirects)$/,
  // Files that Windows and macOS create.
  /^((eh)?thumbs\.db|__macosx|\$recycle\.bin|system volume information)$/,
  // Only developer tools load source maps.
  /\.([cm]?js|css|wasm)\.map$/,
  // An earlier manifest, and its parts.
  /^rivulet(\.json|-parts)$/,
];

const PRIVATE_NAME = new RegExp(PRIVATE_NAMES.map(({ source }) => source).join("|"));

/** True for the name, without its folder, of a file or folder that sites do not publish. */
export function isPrivateName(name: string): boolean {
  return PRIVATE_NAME.test(name.toLowerCase());
}

/** Shortens a list of names for a report: three or more of a kind become `12 *.js.map`. Small kinds come first. */
export function summarizeNames(names: readonly string[]): readonly string[] {
  const kinds = Map.groupBy(
    names,
    (name) => /[^./](\.[^./]+(?:\.map)?)$/i.exec(name)?.[1]?.toLowerCase() ?? name,
  );
  return [...kinds]
    .sort(([, one], [, other]) => one.length - other.length)
    .flatMap(([kind, all]) => (all.length < 3 ? all : [`${all.length} *${kind}`]));
}

/** Which files are listed although their names are hidden. */
export interface Inclusion {
  /** True for what a glob matches, and for everything in a folder that a glob matches. */
  has(path: string): boolean;
  /** True for a folder in which a glob may match something. */
  leadsTo(folder: string): boolean;
}

export function parseInclusion(globs: readonly string[]): Inclusion {
  const bare = globs.map((glob) => glob.replace(/\/$/, ""));
  const within = bare.map((glob) => (glob.includes("/") ? `${glob}/**` : `**/${glob}/**`));
  const folders = bare.flatMap((glob) => {
    const parts = glob.replace(/^\.?\//, "").split("/");
    return parts.slice(1).map((_, index) => `/${parts.slice(0, index + 1).join("/")}`);
  });
  return { has: fileMatcher([...bare, ...within]), leadsTo: fileMatcher(folders) };
}

/** As `globMatcher`, for names on disks: macOS stores é as two characters, and people type one. */
export function fileMatcher(globs: readonly string[]): (path: string) => boolean {
  if (globs.length === 0) return () => false;
  const matches = globMatcher(globs.map((glob) => glob.normalize()));
  return (path) => matches(path.normalize());
}
