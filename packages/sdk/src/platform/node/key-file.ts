import { randomUUID } from "node:crypto";
import { link, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { RivuletError } from "../../base/errors.ts";

/**
 * The text of a key file. A missing one is created, readable only by its owner. `flag`: the one that names it.
 * @throws RivuletError `file-unreadable`, `file-unwritable`.
 */
export async function readOrCreateKeyFile(file: string, create: () => string, flag = ""): Promise<string> {
  const read = () =>
    readFile(file, "utf8").catch((cause: NodeJS.ErrnoException) => {
      if (cause.code === "ENOENT") return undefined;
      const message = `The key file "${file}" cannot be read (${cause.code}). Check its name and permissions.`;
      throw new RivuletError("file-unreadable", message, { cause });
    });
  const existing = await read();
  if (existing !== undefined) return existing;
  const pem = create();
  try {
    await mkdir(dirname(file), { recursive: true, mode: 0o700 });
    await createWhole(file, pem);
    return pem;
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    // Another process was faster.
    const theirs = code === "EEXIST" && (await read());
    if (theirs) return theirs;
    const message = `The key file "${file}" cannot be written (${code}). Choose another path${flag && ` with ${flag}`}.`;
    throw new RivuletError("file-unwritable", message, { cause });
  }
}

/** Another process never reads a file that is still empty, except on a file system without hard links. */
async function createWhole(file: string, text: string): Promise<void> {
  const write = (path: string) => writeFile(path, text, { flag: "wx", mode: 0o600, flush: true });
  const draft = `${file}.${randomUUID()}`;
  try {
    await write(draft);
    // This also fails with EEXIST if the file exists.
    await link(draft, file).catch(() => write(file));
  } finally {
    await rm(draft, { force: true }).catch(() => {});
  }
}
