import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import type { PieceStore } from "../../engine/ports.ts";
import { resultWithin } from "../timers.ts";
import { IndexedDbStore } from "./indexeddb.ts";
import { DATABASE } from "./indexeddb-records.ts";
import { MemoryStore } from "./memory.ts";

interface OpenStoreOptions {
  /** `indexeddb`: pieces outlive the page where the browser allows it. `memory`: they never do. */
  readonly kind: "indexeddb" | "memory";
  /** Name of the database. */
  readonly name?: string;
  /** How many bytes of pieces to keep on disk. */
  readonly quotaBytes: number;
  /** How many bytes of pieces to keep in memory: with a disk the recent ones, without it all there are. */
  readonly memoryBytes: number;
  /** How long the caller waits for the database, ms. After that pieces stay in memory until it is open. */
  readonly openWaitMs?: number;
  /** When a database that is still not open is given up, ms. */
  readonly openTimeoutMs?: number;
  /** Receives why pieces do not outlive the page (`storage-unavailable`), or why no more are written (`storage-full`). */
  readonly onProblem: (error: RivuletError) => void;
}

const DEFAULTS = { name: DATABASE, openWaitMs: 3 * second, openTimeoutMs: 60 * second };

/** Opens the best store that is available. Never rejects, because a page must work where storage is forbidden. */
export async function openStore(given: OpenStoreOptions): Promise<PieceStore> {
  const options = { ...DEFAULTS, ...given };
  const memory = new MemoryStore({ quotaBytes: options.memoryBytes });
  if (options.kind === "memory") return memory;
  const opening = openInTime(IndexedDbStore.open(options), options.openTimeoutMs).catch((cause: unknown) => {
    const message = `Pieces are kept in memory only, for this visit. ${cause instanceof Error ? cause.message : cause}`;
    options.onProblem(new RivuletError("storage-unavailable", message, { cause }));
    return undefined;
  });
  const opened = opening.then((disk) => disk ?? memory);
  return (await resultWithin(options.openWaitMs, opened)) ?? lateStore(memory, opening);
}

/** Some browsers never complete a request to open a database: while another tab upgrades it, or after a crash. */
async function openInTime(opening: Promise<IndexedDbStore>, timeoutMs: number): Promise<IndexedDbStore> {
  const store = await resultWithin(timeoutMs, opening);
  if (store) return store;
  // It may still open, and nobody would use it then.
  opening.then((late) => late.close()).catch(() => undefined);
  throw new RivuletError("storage-unavailable", `IndexedDB did not open within ${timeoutMs} ms.`);
}

/** Keeps pieces in memory while a slow disk opens, and moves them there when it has. */
function lateStore(memory: MemoryStore, opening: Promise<PieceStore | undefined>): PieceStore {
  let store: PieceStore = memory;
  let onChange: (() => void) | undefined;
  memory.watch(() => onChange?.());
  void opening.then((disk) => {
    if (!disk || memory.isClosed) return disk?.close();
    store = disk;
    disk.watch?.(() => onChange?.());
    // All in one task, so that no read finds a piece in neither store.
    for (const [hash, bytes] of memory.pieces) void disk.put(hash, bytes);
    return memory.close();
  });
  return {
    present: (hashes, mayBeOutdated) => store.present(hashes, mayBeOutdated),
    get: (hash) => store.get(hash),
    put: (hash, bytes, fileBytes) => store.put(hash, bytes, fileBytes),
    touch: (hashes) => store.touch(hashes),
    played: (hash, title) => store.played?.(hash, title),
    watch: (listener) => {
      onChange = listener;
    },
    delete: (hash) => store.delete(hash),
    close: () => store.close(),
  };
}
