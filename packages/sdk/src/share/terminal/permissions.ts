import { chmod, stat } from "node:fs/promises";
import type { FileStream, SharedFile } from "../format/file-stream.ts";

/*
 * The modes of received files and folders. Each is created with its mode, so the system applies the umask, and nothing is ever
 * more readable than it will be in the end.
 */

/** Limits this process's umask to group and others. With one such as 177, it could not write into its own new folders. */
export function keepOwnerPermissions(): void {
  // The umask can be read only by setting it.
  process.umask(process.umask(0o077) & 0o077);
}

/** The mode of a finished file, before the umask. Its owner has to read it, to verify and upload it. */
export function fileMode({ files, modes }: FileStream, file: number): number {
  const { path, executable } = files[file] as SharedFile;
  return (modes.get(path) ?? (executable ? 0o777 : 0o666)) | 0o400;
}

export function partMode(stream: FileStream, file: number): number {
  return fileMode(stream, file) | 0o200;
}

/** `path` is that in the share. The owner has to write there, also at later visits. */
export function folderMode({ modes }: FileStream, path: string): number {
  return (modes.get(path) ?? 0o777) | 0o700;
}

/**
 * Takes away the permissions that `mode` lacks, and adds its owner's. Whoever may read the file may run it if `mode` says so,
 * because parts of earlier releases and links were not created executable. Some file systems have no permissions.
 */
export async function limitMode(location: string, mode: number): Promise<void> {
  const current = (await stat(location)).mode & 0o777;
  const limited = (current | ((current & 0o044) >> 2) | 0o700) & mode;
  if (limited !== current) await chmod(location, limited).catch(() => undefined);
}
