import { RecordWriter } from "#sdk/platform/store/record-writer.ts";
import { equal, hashOf, piece, present, same } from "../contracts/piece-store.ts";
import { newDatabase, openQuietly, replacing } from "./indexeddb-stage.ts";
import { describe, it } from "./mocha.ts";

describe("RecordWriter", () => {
  it("shares the store's records and its quota", async () => {
    const name = newDatabase();
    const before = await openQuietly({ name });
    for (const n of [1, 2, 3]) await before.put(hashOf(n), piece(n, 25));
    await before.close();
    const writer = new RecordWriter(name, 100, new AbortController().signal);
    for (const n of [1, 4, 5]) await writer.put(hashOf(n), piece(n, 25));
    const after = await openQuietly({ name });
    present(await after.present([1, 2, 3, 4, 5].map(hashOf)), [1, 3, 4, 5]);
    same(await after.get(hashOf(5)), piece(5, 25));
    await after.close();
  });

  const writers = {
    "it keeps": async (name: string) => new RecordWriter(name, 1000, new AbortController().signal),
    "the store keeps": (name: string) => openQuietly({ name, quotaBytes: 1000 }),
  };
  for (const [who, open] of Object.entries(writers))
    for (const [what, estimate, kept] of [
      ["half of what the site's data leaves of the browser's quota", { quota: 400, usage: 300 }, 2],
      ["its own quota where the browser states none", {}, 4],
      ["its own quota where the browser refuses an estimate", undefined, 4],
    ] as const)
      it(`${who} ${what}`, async () => {
        const name = newDatabase();
        let ownBytes = 0;
        const value = async (): Promise<StorageEstimate> => {
          if (!estimate) throw new TypeError("Storage is turned off.");
          return "usage" in estimate ? { ...estimate, usage: estimate.usage + ownBytes } : estimate;
        };
        await replacing(navigator.storage, { member: "estimate", value }, async () => {
          const writer = await open(name);
          for (const n of [1, 2, 3, 4]) {
            await writer.put(hashOf(n), piece(n, 25));
            ownBytes = Math.min(n, 2) * 25;
          }
          if ("close" in writer) await writer.close();
        });
        const store = await openQuietly({ name });
        equal((await store.present([1, 2, 3, 4].map(hashOf))).size, kept);
        await store.close();
      });

  it("drops a queued write when its page has ended", async () => {
    const [name, page] = [newDatabase(), new AbortController()];
    const writing = new RecordWriter(name, 100, page.signal).put(hashOf(1), piece(1, 25));
    page.abort("destroyed");
    equal(await writing.catch((reason) => reason), "destroyed");
    const store = await openQuietly({ name });
    present(await store.present([hashOf(1)]), []);
    await store.close();
  });
});
