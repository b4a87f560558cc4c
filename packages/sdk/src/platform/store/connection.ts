import { promisifyRequest, type UseStore } from "idb-keyval";

const OBJECT_STORE = "pieces";

/** A release that raises it keeps earlier ones, whose tabs may still be open, out of its records. */
const VERSION = 1;

export interface Connection {
  readonly store: UseStore;
  close(): Promise<void>;
}

/**
 * A connection that opens at its first use, and again after it was lost. It closes when somebody deletes or upgrades the
 * database, which would otherwise wait for it. `onGone` is called when the records may be gone.
 */
export function connect(
  name: string,
  onGone?: () => void,
  onCreate?: (store: IDBObjectStore) => void,
): Connection {
  let current: Promise<IDBDatabase> | undefined;
  const drop = (connection: Promise<IDBDatabase>) => {
    if (current === connection) current = undefined;
  };
  const open = () => {
    const request = indexedDB.open(name, VERSION);
    request.onupgradeneeded = () => {
      const created = request.result.createObjectStore(OBJECT_STORE);
      onCreate?.(created);
    };
    const connection = promisifyRequest(request);
    connection.then(
      (database) => {
        database.onversionchange = database.onclose = () => {
          database.close();
          drop(connection);
          onGone?.();
        };
      },
      () => drop(connection),
    );
    return connection;
  };
  const store: UseStore = async (mode, use) => {
    current ??= open();
    const connection = current;
    const database = await connection;
    let transaction: IDBTransaction;
    try {
      transaction = database.transaction(OBJECT_STORE, mode);
    } catch (error) {
      // Safari loses connections without a `close` event.
      database.close();
      drop(connection);
      throw error;
    }
    return use(transaction.objectStore(OBJECT_STORE));
  };
  return { store, close: async () => (await current)?.close() };
}
