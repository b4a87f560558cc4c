import { existsSync, realpathSync } from "node:fs";
import { basename, dirname, isAbsolute, join, relative, sep } from "node:path";

/** Resolves the symlinks in the part of a path that exists. */
export function realLocation(path: string): string {
  if (existsSync(path)) return realpathSync.native(path);
  return dirname(path) === path ? path : join(realLocation(dirname(path)), basename(path));
}

/** True for the folder itself and what is below it. Both must have their symlinks resolved. */
export function isWithin(folder: string, location: string): boolean {
  const path = relative(folder, location);
  return path !== ".." && !path.startsWith(`..${sep}`) && !isAbsolute(path);
}
