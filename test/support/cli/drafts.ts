import { basename } from "node:path";
import { draftFor } from "#sdk/cli/drafts.ts";

/** Above the largest process id of any system. */
const UNUSED_PID = 2 ** 31 - 1;

/** The name of a draft that another process has written; by default, one on this host that has ended. */
export function draftName({ pid = UNUSED_PID, host }: { pid?: number; host?: string } = {}): string {
  const [prefix, ownHost, , , random] = basename(draftFor("a")).split("-");
  return [prefix, host ?? ownHost, pid, 1, random].join("-");
}
