import { mkdir, open, readdir, readFile, rm, rmdir, stat, utimes } from "node:fs/promises";
import { dirname, join } from "node:path";
import { forEachConcurrently } from "../base/concurrency.ts";
import { minute } from "../base/time.ts";
import { parseManifest } from "../content/manifest.ts";
import { PARTS_FOLDER, parseParts, partPath } from "../content/manifest-parts.ts";
import { removeAbandonedDrafts } from "./drafts.ts";
import { FileChanges, precompressedNames } from "./file-changes.ts";
import type { BuiltManifest } from "./manifest-builder.ts";
import { unwritable } from "./output-file.ts";

/** How long a part stays after its index was replaced, for the pages that are open and the caches that have that index. */
export const RETIRED_PART_MS = 60 * minute;

const FILES_AT_ONCE = 8;

/** The files and the folder that belong to the manifest at this location, and that it never lists. */
export function manifestLocations(location: string): string[] {
  return [location, ...precompressedNames(location), join(dirname(location), PARTS_FOLDER)];
}

/**
 * Writes a manifest's parts and then the manifest. Returns false if all were there already.
 * @throws RivuletError `file-unwritable`.
 */
export async function saveManifest(
  location: string,
  { text, newestMs, ...built }: Pick<BuiltManifest, "text" | "parts" | "routeParts" | "newestMs">,
): Promise<boolean> {
  const parts = [...built.parts, ...built.routeParts];
  const folder = dirname(location);
  const previous = await partIdsOf(location);
  await removeAbandonedDrafts(join(folder, PARTS_FOLDER));
  if (parts.length > 0)
    await mkdir(join(folder, PARTS_FOLDER), { recursive: true }).catch((cause: Error) => {
      throw unwritable(join(folder, PARTS_FOLDER), cause);
    });
  let hasNewParts = false;
  const isNew = await FileChanges.apply(async (changes) => {
    await forEachConcurrently(parts, FILES_AT_ONCE, async ({ id, bytes }) => {
      if (await changes.write(join(folder, partPath(id)), bytes)) hasNewParts = true;
    });
    return changes.write(location, Buffer.from(text));
  });
  // Pages distrust a file whose Last-Modified is later than the manifest's, as after a rebuild with the same result.
  if (!isNew && (await stat(location)).mtimeMs < newestMs)
    for (const file of [location, ...precompressedNames(location)]) await touch(file);
  // Leftover parts do no harm, so a failure here is none of the command's.
  if (isNew)
    await removeOldParts(folder, previous, new Set(parts.map(({ id }) => id))).catch(() => undefined);
  return isNew || hasNewParts;
}

/** Deletes a manifest, and the parts that no other manifest names. */
export async function removeManifest(location: string): Promise<void> {
  await FileChanges.apply(async (changes) => changes.delete(location));
  await removeAbandonedDrafts(join(dirname(location), PARTS_FOLDER));
  await removeOldParts(dirname(location), new Set(), undefined).catch(() => undefined);
}

/** The date of a part that no index names is the time when it was retired. Without `current`, none waits to expire. */
async function removeOldParts(
  folder: string,
  previous: ReadonlySet<string>,
  current: ReadonlySet<string> | undefined,
): Promise<void> {
  const partsFolder = join(folder, PARTS_FOLDER);
  const expired = new Map<string, string>();
  for (const name of await readdir(partsFolder)) {
    const id = /^([0-9a-f]{64})\.json(\.gz|\.br|\.zst)?$/.exec(name)?.[1];
    if (id === undefined || current?.has(id)) continue;
    const file = join(partsFolder, name);
    if (previous.has(id)) await touch(file);
    else if (!current || (await stat(file)).mtimeMs < Date.now() - RETIRED_PART_MS) expired.set(file, id);
  }
  if (expired.size === 0) return;
  // Other indexes in this folder have their parts in the same place.
  const used = new Set<string>();
  const others = (await readdir(folder)).filter((name) => name.endsWith(".json"));
  await forEachConcurrently(others, FILES_AT_ONCE, async (name) => {
    for (const id of await partIdsOf(join(folder, name))) used.add(id);
  });
  for (const [file, id] of expired) if (!used.has(id)) await rm(file, { force: true });
  // Fails unless it is empty.
  await rmdir(partsFolder);
}

/** Enough for the fields before `parts`. */
const HEAD_BYTES = 4096;

/** Empty for a file that names no parts. */
async function partIdsOf(location: string): Promise<ReadonlySet<string>> {
  try {
    if (!(await stat(location)).isFile()) return new Set();
    const handle = await open(location);
    const { buffer } = await handle.read(Buffer.alloc(HEAD_BYTES)).finally(() => handle.close());
    if (!/"(parts|routes)":/.test(buffer.toString())) return new Set();
    const { parts = [], routes } = parseManifest(await readFile(location, "utf8"));
    return new Set([...parts, ...(Array.isArray(routes) ? parseParts(routes) : [])].map(({ id }) => id));
  } catch {
    return new Set();
  }
}

async function touch(file: string): Promise<void> {
  // Rounded up, since a file may have been written earlier in this millisecond.
  const now = new Date(Date.now() + 1);
  await utimes(file, now, now).catch(() => undefined);
}
