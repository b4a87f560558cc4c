import type { IndexedSegment } from "#sdk/platform/store/segment-index.ts";
import type { Viewer } from "../../../support/pages/stage.ts";
import { waitFor } from "../../../support/wait-for.ts";

/** It does not create a database that is missing. */
function read(
  { page }: Pick<Viewer, "page">,
  database: string,
  method: "getAll" | "getAllKeys",
): Promise<unknown> {
  return page.evaluate(`(async () => {
    const done = (request) => new Promise((resolve, reject) => {
      request.onsuccess = () => resolve(request.result);
      request.onerror = () => reject(new Error(request.error));
    });
    if (!(await indexedDB.databases()).some(({ name }) => name === "${database}")) return [];
    const database = await done(indexedDB.open("${database}"));
    const all = await done(database.transaction("pieces").objectStore("pieces").${method}());
    database.close();
    return JSON.parse(JSON.stringify(all, (_, value) => (value instanceof Uint8Array ? undefined : value)));
  })()`);
}

/** The keys of the store's records that hold bytes. */
export async function records(viewer: Pick<Viewer, "page">): Promise<string[]> {
  const keys = (await read(viewer, "rivulet", "getAllKeys")) as string[];
  return keys.filter((key) => !key.startsWith("index:"));
}

/** Without their hashes. */
export function indexEntries(viewer: Viewer): Promise<IndexedSegment[]> {
  return read(viewer, "rivulet-segments", "getAll") as Promise<IndexedSegment[]>;
}

/** For Chromium. */
export async function clearHttpCache({ page }: Viewer): Promise<void> {
  const session = await page.createCDPSession();
  await session.send("Network.clearBrowserCache");
  await session.detach();
}

/** Waits until `rivulet-stored.js` has run. A player loads its playlists meanwhile. */
export async function reloadWithStore({ page }: Viewer): Promise<void> {
  await page.reload();
  await page.evaluate("Rivulet.allow()");
  const url = "performance.getEntriesByType('resource').find(({ name }) => /-stored/.test(name))?.name";
  await waitFor(() => page.evaluate(url));
  await page.evaluate(`import(${url}).then(() => undefined)`);
}
