import type { Page } from "puppeteer-core";
import { waitFor } from "#test/support/wait-for.ts";

/** Source text that defines `inStore`, which gives a function the object store, and resolves with the result of its request. */
const IN_STORE = `const inStore = (use) => new Promise((resolve, reject) => {
  const opening = indexedDB.open("rivulet");
  opening.onsuccess = () => {
    const transaction = opening.result.transaction("pieces", "readwrite");
    const request = use(transaction.objectStore("pieces"));
    transaction.oncomplete = () => resolve(request.result);
    transaction.onabort = () => reject(transaction.error);
    opening.result.close();
  };
});`;

/** The keys of the records with bytes. Rivulet must have created the database. */
export async function storedKeys(page: Page): Promise<string[]> {
  const keys = (await page.evaluate(`{ ${IN_STORE} inStore((store) => store.getAllKeys()) }`)) as string[];
  return keys.filter((key) => !/^(worker|index):/.test(key));
}

export async function waitUntilJoined(page: Page, files = 1): Promise<void> {
  await waitFor(() => storedKeys(page), {
    until: (keys) => keys.filter((key) => key.startsWith("file:")).length === files,
  });
}

/** Writes the record of the page's only joined file again, with one wrong bit, also after it was deleted. */
export async function damageWholeFile(page: Page, at: number): Promise<void> {
  await page.evaluate(`(async () => {
    ${IN_STORE}
    window.intact ??= await inStore((store) => store.getAllKeys(IDBKeyRange.bound("file:", "file;"))).then(async ([key]) => ({
      key,
      bytes: new Uint8Array(await (await inStore((store) => store.get(key))).arrayBuffer()),
    }));
    const damaged = intact.bytes.slice();
    damaged[${at}] ^= 1;
    await inStore((store) => store.put(new Blob([damaged]), intact.key));
  })()`);
}
