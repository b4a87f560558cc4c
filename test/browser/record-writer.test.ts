import { RecordWriter } from "#sdk/platform/store/record-writer.ts";
import { equal, hashOf, piece, present, same } from "../contracts/piece-store.ts";
import { newDatabase, openQuietly } from "./indexeddb-stage.ts";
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
