import { promisifyRequest } from "idb-keyval";
import { GIB, KIB, MIB } from "../../base/bytes.ts";
import { minute } from "../../base/time.ts";
import { randomId } from "../crypto.ts";
import { isQuotaError } from "./indexeddb-records.ts";

/** More room than this counts as unlimited. */
const MAX_ROOM_BYTES = 4 * GIB;
const PRECISION_BYTES = 64 * KIB;
const PROBE = "probe";

interface StorageBuckets {
  open(name: string, options: { readonly expires: number }): Promise<{ readonly indexedDB: IDBFactory }>;
  delete(name: string): Promise<void>;
}

/**
 * The quota that the browser enforces. Chromium estimates it as the usage plus up to 10 whole GiB, also in a private window,
 * so there it is measured. Undefined where the estimate is true, or nothing better is known.
 */
export async function enforcedQuota({ quota = 0, usage = 0 }: StorageEstimate): Promise<number | undefined> {
  const { storageBuckets } = navigator as { readonly storageBuckets?: StorageBuckets };
  if (!storageBuckets || (quota - usage) % GIB !== 0) return undefined;
  // Buckets share the quota. But within one, a refused transaction fails those that wait behind it, also the site's.
  const name = `rivulet-${randomId()}`;
  try {
    const bucket = await storageBuckets.open(name, { expires: Date.now() + minute });
    const opening = bucket.indexedDB.open(PROBE);
    opening.onupgradeneeded = () => opening.result.createObjectStore(PROBE);
    const database = await promisifyRequest(opening);
    try {
      return usage + (await measureRoom(database));
    } finally {
      database.close();
    }
  } catch {
    return undefined;
  } finally {
    storageBuckets.delete(name).catch(() => undefined);
  }
}

async function measureRoom(database: IDBDatabase): Promise<number> {
  // A blob only refers to its parts, so this one takes a MiB of memory.
  let blob = new Blob([new Uint8Array(MIB)]);
  while (blob.size < MAX_ROOM_BYTES) blob = new Blob([blob, blob]);
  if (await fits(database, blob)) return Number.POSITIVE_INFINITY;
  let roomBytes = 0;
  for (let step = MAX_ROOM_BYTES / 2; step >= PRECISION_BYTES; step /= 2)
    if (await fits(database, blob.slice(0, roomBytes + step))) roomBytes += step;
  return roomBytes;
}

/** A dry run: the blob's key is taken, so it is never stored, but Chromium checks its size against the quota at the commit. */
function fits(database: IDBDatabase, blob: Blob): Promise<boolean> {
  const transaction = database.transaction(PROBE, "readwrite");
  const store = transaction.objectStore(PROBE);
  store.put(0, PROBE);
  store.add(blob, PROBE).onerror = (event) => event.preventDefault();
  return new Promise((resolve, reject) => {
    transaction.oncomplete = () => resolve(true);
    transaction.onabort = () =>
      isQuotaError(transaction.error) ? resolve(false) : reject(transaction.error);
  });
}
