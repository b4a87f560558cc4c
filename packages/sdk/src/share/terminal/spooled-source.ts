import { randomUUID } from "node:crypto";
import { type FileHandle, open, unlink } from "node:fs/promises";
import { join } from "node:path";
import { RivuletError } from "../../base/errors.ts";
import { fileFacts, unreadable } from "../../platform/node/listed-file.ts";
import { FileSource } from "./file-source.ts";

interface SpoolOptions {
  /** The file's path in the share. */
  readonly name: string;
  /** Where the temporary file takes its space. */
  readonly folder: string;
}

/**
 * Reads a stream to its end into a temporary file, and opens that for sending: a share's size is signed before its first
 * piece is sent, and each receiver requests the pieces again.
 * @throws RivuletError `file-unreadable`, `file-unwritable`, `storage-full`.
 */
export async function openSpooledSource(
  input: AsyncIterable<Uint8Array>,
  { name, folder }: SpoolOptions,
): Promise<FileSource> {
  const failed = (cause: unknown): never => {
    throw spoolError(folder, cause);
  };
  const spool = await openUnlinked(folder).catch(failed);
  try {
    for await (const bytes of input) await spool.appendFile(bytes).catch(failed);
    const file = {
      name,
      location: spool,
      ...fileFacts(await spool.stat({ bigint: true })),
      executable: false,
    };
    return new FileSource({ files: [file], folders: [], skipped: { dotfiles: [], links: [] }, leftOut: [] });
  } catch (cause) {
    await spool.close();
    throw unreadable("The input", cause);
  }
}

/** A file without a name: nobody else can open it, and it is gone however this process ends. */
async function openUnlinked(folder: string): Promise<FileHandle> {
  const location = join(folder, `rivulet-${randomUUID()}`);
  const file = await open(location, "wx+", 0o600);
  await unlink(location);
  return file;
}

function spoolError(folder: string, cause: unknown): RivuletError {
  const { code, message } = cause as NodeJS.ErrnoException;
  return new RivuletError(
    code === "ENOSPC" || code === "EDQUOT" ? "storage-full" : "file-unwritable",
    `The input cannot be buffered in "${folder}" (${message}). Set TMPDIR to a writable folder with enough space.`,
    { cause },
  );
}
