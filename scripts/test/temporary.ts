// The folder that takes all that tests write to the system's temporary folder.
import { chmodSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** It is removed when this process exits. */
export function makeTemporaryFolder() {
  const folder = mkdtempSync(join(tmpdir(), "rivulet-test-"));
  // Some tests run programs as another user, who needs access.
  chmodSync(folder, 0o755);
  process.on("exit", () => removeFolder(folder));
  return folder;
}

export function removeFolder(folder: string) {
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
}

/** Makes a folder, and returns the environment variables with which a test process writes to it. */
export function writingTo(folder: string) {
  mkdirSync(folder, { recursive: true });
  // `CACHE_DIRECTORY` is for the hashes of signaling servers that run as commands.
  return { TMPDIR: folder, CACHE_DIRECTORY: join(folder, "cache") };
}
