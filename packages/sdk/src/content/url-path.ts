import { RivuletError } from "../base/errors.ts";

/**
 * Percent-encodes a file's path as browsers do, so that `logo@2x.png` is the same string in a page and a manifest.
 * @throws RivuletError `file-unreadable` for a name that is not Unicode.
 */
export function encodePath(segments: readonly string[]): string {
  try {
    return segments.map(encodeSegment).join("/");
  } catch (cause) {
    throw notUnicode(segments.join("/"), cause);
  }
}

/** Normalizes a path's percent-encoding. Segments that cannot be decoded stay as they are. */
export function normalizePath(path: string): string {
  if (/^[\w./-]*$/.test(path)) return path;
  return path
    .split("/")
    .map((segment) => {
      try {
        return encodeSegment(decodeURIComponent(segment));
      } catch {
        return segment;
      }
    })
    .join("/");
}

/**
 * What `encodeURIComponent` encodes although a path segment may contain it (RFC 3986 §3.3): $ & + , ; = @
 * The colon stays encoded, because "a:" at the start of a relative URL would be a scheme.
 */
const ALLOWED = /%(24|26|2B|2C|3B|3D|40)/g;

function encodeSegment(segment: string): string {
  return encodeURIComponent(segment).replace(ALLOWED, decodeURIComponent);
}

export function notUnicode(name: string, cause: unknown): RivuletError {
  return new RivuletError(
    "file-unreadable",
    `The name of ${JSON.stringify(name)} is not Unicode. Rename it or --exclude it.`,
    { cause },
  );
}

/** Decodes a path for display. One that cannot be decoded stays as it is. */
export function decoded(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    return path;
  }
}
