import { readFileSync } from "node:fs";
import { attempt } from "../../base/attempt.ts";

/** True if another process has this id. A file with this process's own id may be of an earlier one, as in a container. */
export function isOtherProcess(pid: number): boolean {
  if (!Number.isInteger(pid) || pid <= 0 || pid === process.pid) return false;
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EPERM") return false;
  }
  // In a container without an init process, nothing reaps a killed orphan.
  return !/^State:\s+Z/m.test(attempt(() => readFileSync(`/proc/${pid}/status`, "latin1")) ?? "");
}
