// The connection to the fake IndexedDB stays in a module.
import "#test/support/own-process.ts";
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { forget } from "#sdk/site/forget.ts";

/** How often the database was emptied. */
const cleared: string[] = [];

/** The part of IndexedDB that empties a database. */
function database(name: string) {
  const transaction: { oncomplete?: () => void } = {};
  const clear = () => {
    cleared.push(name);
    queueMicrotask(() => transaction.oncomplete?.());
  };
  const objectStore = () => ({ clear, transaction });
  const request: { result: object; onsuccess?: () => void } = {
    result: { transaction: () => ({ objectStore }) },
  };
  queueMicrotask(() => request.onsuccess?.());
  return request;
}

function forbidden(): never {
  throw new DOMException("Storage is forbidden.", "SecurityError");
}

/** A browser with these workers. */
function browserWith(t: TestContext, workers: readonly (string | undefined)[], open: typeof database) {
  const unregistered: (string | undefined)[] = [];
  const deleted: string[] = [];
  const registrations = workers.map((scriptURL) => ({
    active: scriptURL === undefined ? null : { scriptURL },
    unregister: async () => unregistered.push(scriptURL),
  }));
  const globals = {
    navigator: { serviceWorker: { getRegistrations: async () => registrations } },
    indexedDB: { open, deleteDatabase: (name: string) => deleted.push(name) },
  };
  const before = Object.getOwnPropertyDescriptor(globalThis, "navigator");
  for (const [name, value] of Object.entries(globals))
    Object.defineProperty(globalThis, name, { value, configurable: true, writable: true });
  cleared.length = 0;
  t.after(() => {
    for (const name of Object.keys(globals)) Reflect.deleteProperty(globalThis, name);
    if (before) Object.defineProperty(globalThis, "navigator", before);
  });
  return { globals, unregistered, deleted };
}

// This has to be the first test, as the database is opened only once.
test("where storage is forbidden the rest is forgotten all the same", async (t) => {
  const own = "https://site.example/rivulet-sw.js";
  const { unregistered } = browserWith(t, [own], forbidden);
  await forget();
  assert.deepEqual(unregistered, [own]);
});

test("forget clears storage, and unregisters only Rivulet's own Service Workers", async (t) => {
  const own = ["https://site.example/rivulet-sw.js", "https://site.example/a/rivulet-sw.js?v=2"];
  const others = ["https://site.example/sw.js", "https://site.example/rivulet-sw/other.js", undefined];
  const { unregistered, deleted } = browserWith(t, [...own, ...others], database);
  await forget();
  assert.deepEqual(unregistered, own);
  assert.deepEqual([cleared, deleted], [["rivulet"], ["rivulet-segments"]]);
});

test("a browser without workers can forget too", async (t) => {
  const { globals } = browserWith(t, [], database);
  Reflect.deleteProperty(globals.navigator, "serviceWorker");
  await forget();
  assert.deepEqual(cleared, ["rivulet"]);
});
