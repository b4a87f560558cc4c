import { pageShared } from "../platform/page-shared.ts";

/*
 * How `rivulet-early.js` tells `rivulet.js` of large files. Either may run first.
 */

type Listener = (url: string, needsEngine: boolean) => void;

const MAX_REPORTS = 16;

/** The latest, oldest first. */
const reports = (): Parameters<Listener>[] => pageShared("large-loads", []);
const listeners = (): Set<Listener> => pageShared("large-load-listeners", new Set());

/** A large download or a player has begun. `needsEngine`: the file is too large for memory, so only an engine can keep it. */
export function reportLargeLoad(url: string, needsEngine: boolean): void {
  if (reports().push([url, needsEngine]) > MAX_REPORTS) reports().shift();
  for (const listener of listeners()) listener(url, needsEngine);
}

/** Replays the latest reports first. Returns a function that stops it. */
export function watchLargeLoads(listener: Listener): () => void {
  for (const report of reports()) listener(...report);
  listeners().add(listener);
  return () => listeners().delete(listener);
}
