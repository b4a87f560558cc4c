/** A shorter part is more likely a rendition, a language or a segment's number. */
const MIN_ID_LENGTH = 6;
/** An owner pastes the result into a shell, and clients choose the URLs. So only these characters are copied from them. */
const NAME = /^\w[\w.-]{0,63}$/;
const UUID = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/;
const WORDS = new RegExp(`[/_.-]?(?:${UUID.source}|[^/_.-]+)|.`, "g");
const COMPONENTS = /\/[^/]*/g;

/** The one part in which two viewers' URLs of a segment differ. */
export interface UrlDifference {
  /** That of the first URL. It may be a credential. */
  readonly part: string;
  /** With which the signaling server ignores it. They have `REGEX` where no safe pattern was found. */
  readonly flags: string;
}

/** Takes two canonical URLs. Undefined unless they differ only in the query, or in one part of the path that may be an id. */
export function urlDifference(own: string, other: string): UrlDifference | undefined {
  const [a, b] = [own, other].map((url) => /^(\w+:\/\/[^/]+)([^?]*)\??(.*)/s.exec(url));
  if (!a || !b || a[1] !== b[1]) return undefined;
  if (a[2] === b[2]) return queryDifference(a[3] ?? "", b[3] ?? "");
  return a[3] === b[3] ? pathDifference([a[2] ?? "", b[2] ?? ""]) : undefined;
}

type Pair = readonly [own: string, other: string];

function queryDifference(own: string, other: string): UrlDifference | undefined {
  const others = new Set(other.split("&"));
  const parameters = own.split("&").filter((one) => !others.has(one));
  const names = parameters.map((one) => one.slice(0, Math.max(0, one.indexOf("="))));
  if (names.length === 0 || names.length > 4 || !names.every((name) => NAME.test(name))) return undefined;
  return {
    part: parameters.join("&"),
    flags: names.map((name) => `--manifest-ignore-query ${name}`).join(" "),
  };
}

function pathDifference(paths: Pair): UrlDifference | undefined {
  const component = onlyDifference(paths, COMPONENTS);
  const isFolder = component && paths[0].includes(`${component[0]}/`);
  const parts = isFolder ? component : component && onlyDifference(paths, WORDS);
  // Each part begins with its separator.
  if (!parts || parts.some(({ length }) => length <= MIN_ID_LENGTH)) return undefined;
  const shape = shapeOf(parts);
  const patterns = isFolder ? [`${shape}(?=/)`, `^${shape}(?=/)`] : [shape];
  const removesOnlyPart = (pattern: string) =>
    paths.every((path, at) => path.match(new RegExp(pattern, "g"))?.join() === parts[at]);
  const pattern = patterns.find(removesOnlyPart);
  return { part: parts[0], flags: `--manifest-ignore-path ${pattern ? `"${pattern}"` : "REGEX"}` };
}

function onlyDifference(paths: Pair, piece: RegExp): Pair | undefined {
  const [own = [], other = []] = paths.map((path): string[] => path.match(piece) ?? []);
  const pairs = own.map((one, at): Pair => [one, other[at] ?? ""]).filter(([a, b]) => a !== b);
  return own.length === other.length && pairs.length === 1 ? pairs[0] : undefined;
}

/** A pattern for these parts and for those of other viewers. It has their common label, and nothing of their values. */
function shapeOf(parts: Pair): string {
  const [own, other] = parts.map(
    (part) => /^[/_.-](?:[a-z_-]{1,20}=|[a-z_-]{1,20}(?=\d{5,}$)|[a-z]{1,20}[_-])/i.exec(part)?.[0],
  );
  const label = own && own === other ? own : (/^[/_.-]/.exec(parts[0])?.[0] ?? "");
  const start = label.replace(".", "\\.");
  if (label.endsWith("=")) return `${start}[^/]*`;
  const values = parts.map((part) => part.slice(label.length));
  const areAll = (pattern: RegExp) => values.every((value) => pattern.test(value));
  if (areAll(/^\d+$/)) return `${start}\\d${label.length > 1 ? "+" : `{${MIN_ID_LENGTH},}`}`;
  const [shortest, longest] = values.map(({ length }) => length).sort((a, b) => a - b);
  const characters = areAll(/^[0-9a-f-]+$/) ? "[0-9a-f-]" : label.startsWith("/") ? "[^/]" : "[^/_.-]";
  return `${start}${characters}{${shortest}${shortest === longest ? "" : ","}}`;
}
