import { randomUUID } from "node:crypto";
import { rm, writeFile } from "node:fs/promises";
import { join, posix } from "node:path";
import { RivuletError } from "../../base/errors.ts";
import { isSafePath, numbered } from "../format/file-list.ts";
import type { FileStream } from "../format/file-stream.ts";

/*
 * What a file system accepts as a name. Paths are relative to the target folder and have forward slashes.
 */

/** The end of a file's name until the file is complete. */
export const PART_SUFFIX = ".part";

/** The beginning of the names of the files in which a receiver saves its progress. */
export const PROGRESS_PREFIX = ".rivulet-";

/** The journal says which files a receiver may overwrite and delete, so no share may deliver one. */
const JOURNAL = /^\.rivulet-[0-9a-f]{16}\.parts(\/|$)/iu;

/** Most file systems refuse longer names. */
const MAX_NAME_LENGTH = 255;

const FORBIDDEN_ON_WINDOWS = /[<>:"|?*\\]/g;

/** The system whose rules for names hold in a folder. FAT and exFAT volumes have those of Windows wherever they are mounted. */
export async function platformOf(folder: string, { files, folders }: FileStream): Promise<NodeJS.Platform> {
  const paths = [...files.map(({ path }) => path), ...folders];
  if (!paths.some((path) => path.search(FORBIDDEN_ON_WINDOWS) >= 0)) return process.platform;
  const probe = join(folder, `${PROGRESS_PREFIX}${randomUUID()}?`);
  try {
    await writeFile(probe, "", { flag: "wx", mode: 0o600 });
  } catch {
    return "win32";
  }
  await rm(probe, { force: true });
  return process.platform;
}

/**
 * The path of a shared file or folder as this system allows it. The path comes from an untrusted peer, so it must not lead out
 * of the target folder.
 * @throws RivuletError `share-malformed`.
 */
export function localPath(path: string, platform: NodeJS.Platform): string {
  const fitting = safePath(path, platform)
    .split("/")
    .map((name) => shorten(name, MAX_NAME_LENGTH, lengthOn(platform)))
    .join("/");
  const safe = safePath(fitting, platform);
  return JOURNAL.test(safe) ? `_${safe}` : safe;
}

/**
 * Like `localPath`, for a path whose names are short enough.
 * @throws RivuletError `share-malformed`.
 */
export function safePath(path: string, platform: NodeJS.Platform): string {
  if (!isSafePath(path))
    throw new RivuletError("share-malformed", `Invalid file name: ${JSON.stringify(path)}.`);
  return platform === "win32" ? path.split("/").map(windowsName).join("/") : path;
}

/** `a.txt`, `a (2).txt`, `a (3).txt`, …, shortened where the number and `suffix` need the room. Without the suffix. */
export function numberedPath(
  path: string,
  number: number,
  { platform, suffix = "" }: { readonly platform: NodeJS.Platform; readonly suffix?: string },
): string {
  const room = MAX_NAME_LENGTH - suffix.length - numbered("", number).length;
  const name = shorten(posix.basename(path), room, lengthOn(platform));
  return posix.join(posix.dirname(path), numbered(name, number));
}

/** Windows opens a device for these names, whatever extension they have. */
const WINDOWS_DEVICES = /^(con|prn|aux|nul|com[0-9¹²³]|lpt[0-9¹²³])(\.|$)/i;

/** On Windows, a backslash or a colon leads elsewhere, and a dot or space at the end is dropped. */
function windowsName(name: string): string {
  const plain = name.replace(FORBIDDEN_ON_WINDOWS, "_").replace(/[. ]+$/, (end) => "_".repeat(end.length));
  return WINDOWS_DEVICES.test(plain) ? `_${plain}` : plain;
}

type Length = (text: string) => number;

/** Windows counts UTF-16 units, macOS may decompose them first, and the others count bytes. */
function lengthOn(platform: NodeJS.Platform): Length {
  if (platform === "win32") return (text) => text.length;
  return platform === "darwin" ? (text) => text.normalize("NFD").length : Buffer.byteLength;
}

/** What follows a name's last dot is not an extension if it is longer. */
const MAX_EXTENSION_LENGTH = 32;

/** The extension stays. */
function shorten(name: string, maxLength: number, lengthOf: Length): string {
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
