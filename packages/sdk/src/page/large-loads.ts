import { pageShared } from "../platform/page-shared.ts";

/*
 * How `rivulet-early.js` tells `rivulet.js` of large files. Either may run first.
 */

/** `local`: the file is on the device. `needs-engine`: it is too large for memory, so only an engine can keep it. */
type LoadKind = "local" | "download" | "needs-engine";
type Listener = (url: string, kind: LoadKind) => void;

const MAX_REPORTS = 16;

/** The latest, oldest first. */
const reports = (): Parameters<Listener>[] => pageShared("large-loads", []);
const listeners = (): Set<Listener> => pageShared("large-load-listeners", new Set());

/** A script or a player has begun to load a large file. */
export function reportLargeLoad(url: string, kind: LoadKind = "download"): void {
  if (reports().push([url, kind]) > MAX_REPORTS) reports().shift();
  for (const listener of listeners()) listener(url, kind);
}

/** Replays the latest reports first. Returns a function that stops it. */
export function watchLargeLoads(listener: Listener): () => void {
  for (const report of reports()) listener(...report);
  listeners().add(listener);
  return () => listeners().delete(listener);
}
