import { pageShared } from "../platform/page-shared.ts";

/*
 * How `rivulet-early.js` tells `rivulet.js` of large files. Either may run first.
 */

/**
 * Resolves with true as soon as peers could take over the download, if its file has this size, and with false at its end. A file
 * that is on the device is never slow.
 */
export type IsSlow = (sizeBytes: number) => Promise<boolean>;

/** `needsEngine`: the file is too large for memory, so only an engine can keep it. */
type Listener = (url: string, isSlow: IsSlow, needsEngine?: boolean) => void;

const MAX_REPORTS = 16;

/** The latest, oldest first. */
const reports = (): Parameters<Listener>[] => pageShared("large-loads", []);
const listeners = (): Set<Listener> => pageShared("large-load-listeners", new Set());

/** A script or a player has begun to load a large file. */
export function reportLargeLoad(url: string, isSlow: IsSlow = async () => true, needsEngine = false): void {
  if (reports().push([url, isSlow, needsEngine]) > MAX_REPORTS) reports().shift();
  for (const listener of listeners()) listener(url, isSlow, needsEngine);
}

/** Replays the latest reports first. Returns a function that stops it. */
export function watchLargeLoads(listener: Listener): () => void {
  for (const report of reports()) listener(...report);
  listeners().add(listener);
  return () => listeners().delete(listener);
}
