import { mkdir, readFile, writeFile } from "node:fs/promises";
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
    await writeFile(file, pem, { flag: "wx", mode: 0o600, flush: true });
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
