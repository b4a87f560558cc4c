import { createHash, randomBytes } from "node:crypto";
import { readlinkSync } from "node:fs";
import { lstat, readdir, unlink } from "node:fs/promises";
import { hostname } from "node:os";
import { dirname, join } from "node:path";
import { attempt } from "../base/attempt.ts";
import { minute } from "../base/time.ts";
import { isOtherProcess } from "../platform/node/processes.ts";

/*
 * A draft is the temporary file that is renamed over its target. Its name says which process writes it, so that a later run
 * can delete those of a killed one:
 *
 *   .rivulet-HOST-PID-START-RANDOM.tmp
 */
const DRAFT = /(?:^|\/)\.rivulet-([0-9a-f]{8})-(\d+)-\d+-[0-9a-f]{16}\.tmp$/;

/** Where process ids are valid. Containers may share a host name. */
const HOST = createHash("sha256")
  .update(`${hostname()}\0${attempt(() => readlinkSync("/proc/self/ns/pid"))}`)
  .digest("hex")
  .slice(0, 8);
const OWN_PREFIX = `.rivulet-${HOST}-${process.pid}-${Math.trunc(performance.timeOrigin)}-`;

/** A process on another host cannot be looked up, so its drafts count as abandoned at this age. */
const MAX_FOREIGN_AGE_MS = 60 * minute;

/** A new name in the target's folder, because renaming is atomic only within a file system. */
export function draftFor(location: string): string {
  return join(dirname(location), `${OWN_PREFIX}${randomBytes(8).toString("hex")}.tmp`);
}

/** @param path with forward slashes */
export function isDraft(path: string): boolean {
  return DRAFT.test(path);
}

/** Deletes the drafts of processes that have ended, not in subfolders. Never fails. */
export async function removeAbandonedDrafts(folder: string): Promise<void> {
  for (const name of await readdir(folder).catch(() => [])) {
    const [, host, pid] = DRAFT.exec(name) ?? [];
    if (!host || name.startsWith(OWN_PREFIX)) continue;
    const draft = join(folder, name);
    const stats = await lstat(draft).catch(() => undefined);
    if (!stats?.isFile()) continue;
    const isInUse =
      host === HOST ? isOtherProcess(Number(pid)) : Date.now() - stats.mtimeMs < MAX_FOREIGN_AGE_MS;
    if (!isInUse) await unlink(draft).catch(() => undefined);
  }
}
