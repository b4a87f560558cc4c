import { numbered } from "./file-list.ts";

/*
 * What a file system accepts as a name. Names come from an untrusted peer, and are checked by `isSafePath` only.
 */

/** Most file systems refuse longer names. */
export const MAX_NAME_LENGTH = 255;

export const FORBIDDEN_ON_WINDOWS = /[<>:"|?*\\]/g;

/** Windows opens a device for these names, whatever extension they have. */
const WINDOWS_DEVICES = /^(con|conin\$|conout\$|prn|aux|nul|com[0-9¹²³]|lpt[0-9¹²³]) *(\.|$)/i;

/** On Windows, a backslash or a colon leads elsewhere, and a dot or space at the end is dropped. */
export function windowsName(name: string): string {
  const plain = name.replace(FORBIDDEN_ON_WINDOWS, "_").replace(/[. ]+$/, (end) => "_".repeat(end.length));
  return WINDOWS_DEVICES.test(plain) ? `_${plain}` : plain;
}

/** Equal for the names that are one file on Windows or macOS, such as `A` and `a`. */
export function caseless(name: string): string {
  return name.normalize("NFC").toUpperCase();
}

export type Length = (text: string) => number;

/** What follows a name's last dot is not an extension if it is longer. */
const MAX_EXTENSION_LENGTH = 32;

/** The extension stays. */
export function shorten(name: string, maxLength: number, lengthOf: Length): string {
  if (lengthOf(name) <= maxLength) return name;
  const dot = name.lastIndexOf(".");
  const extension = dot > 0 && lengthOf(name.slice(dot)) <= MAX_EXTENSION_LENGTH ? name.slice(dot) : "";
  let [end, length] = [0, lengthOf(extension)];
  // Cuts between two characters, never within one.
  for (const character of name) {
    length += lengthOf(character);
    if (length > maxLength) break;
    end += character.length;
  }
  return name.slice(0, end) + extension;
}

const encoder = new TextEncoder();
const utf8Length: Length = (text) => encoder.encode(text).byteLength;

/** On Windows, `LONGNA~1.TXT` may be a second name of `long name.txt`. */
const SHORT_ALIAS = /^([^. ]{1,6})~(?=\d(\.[^. ]{1,3})?$)/;

/** A name that Windows, macOS and Linux all accept. */
export function portableName(name: string, maxBytes = MAX_NAME_LENGTH): string {
  // UTF-8 has one replacement for all lone surrogates.
  const plain = windowsName(name.replace(/\p{Cs}/gu, "_").replace(SHORT_ALIAS, "$1_"));
  return windowsName(shorten(plain, maxBytes, utf8Length));
}

interface Entry {
  name: string;
  readonly children: Map<string, Entry>;
}

/**
 * Gives each of a share's paths, and each folder on them, a path of its own that every system accepts. Returns the function
 * that looks these up.
 */
export function portablePaths(paths: Iterable<string>, maxBytes = MAX_NAME_LENGTH): (path: string) => string {
  const root: Entry = { name: "", children: new Map() };
  const folders = new Set<Entry>();
  const entriesOn = (path: string): Entry[] => {
    let parent = root;
    return path.split("/").map((name) => {
      const entry = parent.children.get(name) ?? { name, children: new Map() };
      parent.children.set(name, entry);
      folders.add(parent);
      parent = entry;
      return entry;
    });
  };
  for (const path of paths) entriesOn(path);
  for (const { children } of folders) rename(children.values(), maxBytes);
  return (path) =>
    entriesOn(path)
      .map(({ name }) => name)
      .join("/");
}

/** Room for ` (100000)`. */
const NUMBER_BYTES = 9;

/** A name that needs no change keeps its place: `a:b` gives way to `a_b`. */
function rename(siblings: Iterable<Entry>, maxBytes: number): void {
  const taken = new Set<string>();
  const take = (name: string): boolean => taken.size < taken.add(caseless(name)).size;
  const changing = [...siblings].filter(({ name }) => portableName(name, maxBytes) !== name || !take(name));
  // Counting from 2 for each would be quadratic in the names that a sender makes collide.
  const lastNumbers = new Map<string, number>();
  for (const entry of changing) {
    const stem = portableName(entry.name, maxBytes - NUMBER_BYTES);
    let number = lastNumbers.get(caseless(stem)) ?? 1;
    entry.name = portableName(entry.name, maxBytes);
    while (!take(entry.name)) entry.name = numbered(stem, ++number);
    lastNumbers.set(caseless(stem), number);
  }
}
