import { lstatSync, readdirSync, readlinkSync } from "node:fs";
import { attempt } from "../../base/attempt.ts";

/** `/proc/PID/fd/N` has the owner's write permission if the file is open for writing. */
const OPEN_FOR_WRITING = 0o200;

/** Those of these files that a process has open for writing. Only Linux tells, and only of processes that we may inspect. */
export function openForWriting(locations: ReadonlySet<string>): ReadonlySet<string> {
  const found = new Set<string>();
  if (locations.size === 0 || process.platform !== "linux") return found;
  for (const pid of namesIn("/proc").filter((name) => /^\d+$/.test(name)))
    for (const descriptor of namesIn(`/proc/${pid}/fd`)) {
      const link = `/proc/${pid}/fd/${descriptor}`;
      try {
        const location = readlinkSync(link);
        if (locations.has(location) && lstatSync(link).mode & OPEN_FOR_WRITING) found.add(location);
      } catch {
        // It was closed meanwhile.
      }
    }
  return found;
}

function namesIn(folder: string): string[] {
  return attempt(() => readdirSync(folder)) ?? [];
}
