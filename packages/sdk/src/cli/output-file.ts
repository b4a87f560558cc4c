import type { Stats } from "node:fs";
import { open, realpath, rename, rm, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { RivuletError } from "../base/errors.ts";
import { badOption } from "../platform/option-rules.ts";
import { draftFor, removeAbandonedDrafts } from "./drafts.ts";

/**
 * Checks that a file can be written, and deletes the drafts that killed runs left beside it. Returns its absolute name
 * with symbolic links resolved.
 * @throws RivuletError `bad-option` when its folder is missing, or when the name is that of something else.
 */
export async function setUpOutput(file: string): Promise<string> {
  const folder = await realpath(dirname(file)).catch((cause: unknown) => {
    const message = `The output folder "${dirname(file)}" does not exist; create it first.`;
    throw new RivuletError("bad-option", message, { cause });
  });
  const target = await realpath(file).catch(() => join(folder, basename(file)));
  const stats = await stat(target).catch(() => undefined);
  // Renaming would replace a device such as /dev/null.
  if (stats && !stats.isFile()) throw badOption(`"${file}" is not a regular file.`);
  await removeAbandonedDrafts(dirname(target));
  return target;
}

/** Replaces a file completely or not at all, because a web server may be sending it at this moment. */
export async function writeAtomically(location: string, text: string): Promise<void> {
  const draft = draftFor(location);
  try {
    await writeDraft(draft, text);
    await rename(draft, location);
  } catch (cause) {
    await rm(draft, { force: true });
    throw unwritable(location, cause);
  }
}

/** Creates a file with the owner and mode of `old`, and waits until it is on the disk. */
export async function writeDraft(draft: string, content: string | Buffer, old?: Stats): Promise<void> {
  const handle = await open(draft, "wx");
  try {
    await handle.writeFile(content);
    // Only root may give a file away, and some file systems have neither owners nor modes.
    if (old) await handle.chown(old.uid, old.gid).catch(() => undefined);
    if (old) await handle.chmod(old.mode).catch(() => undefined);
    await handle.sync();
  } finally {
    await handle.close();
  }
}

export function unwritable(location: string, cause: unknown): RivuletError {
  const reason = (cause as Error).message.replace(/, \w+ '.*/s, "");
  return new RivuletError("file-unwritable", `"${location}" cannot be written (${reason}).`, { cause });
}
