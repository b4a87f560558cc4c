import { randomUUID } from "node:crypto";
import { rm, writeFile } from "node:fs/promises";
import { join, posix } from "node:path";
import { RivuletError } from "../../base/errors.ts";
import { isSafePath, numbered } from "../format/file-list.ts";
import type { FileStream } from "../format/file-stream.ts";
import {
  FORBIDDEN_ON_WINDOWS,
  type Length,
  MAX_NAME_LENGTH,
  shorten,
  windowsName,
} from "../format/local-names.ts";

/*
 * Where a share is stored on this system. Paths are relative to the target folder and have forward slashes.
 */

/** The end of a file's name until the file is complete. */
export const PART_SUFFIX = ".part";

/** The beginning of the names of the files in which a receiver saves its progress. */
export const PROGRESS_PREFIX = ".rivulet-";

/** The journal says which files a receiver may overwrite and delete, so no share may deliver one. */
const JOURNAL = /^\.rivulet-[0-9a-f]{16}\.parts(\/|$)/iu;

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

/** Windows counts UTF-16 units, macOS may decompose them first, and the others count bytes. */
function lengthOn(platform: NodeJS.Platform): Length {
  if (platform === "win32") return (text) => text.length;
  return platform === "darwin" ? (text) => text.normalize("NFD").length : Buffer.byteLength;
}
