import { equal, hashOf, piece, present, same } from "../contracts/piece-store.ts";
import { blockDatabase, newDatabase, openQuietly } from "./indexeddb-stage.ts";
import { describe, it } from "./mocha.ts";

/** A store with pieces 1 and 2 on disk, whose database another connection blocks. */
async function blockedStore() {
  const name = newDatabase();
  const before = await openQuietly({ name });
  for (const n of [1, 2]) await before.put(hashOf(n), piece(n, 50));
  await before.close();
  const problems: string[] = [];
  const onProblem = ({ code }: { code: string }) => void problems.push(code);
  const store = await openQuietly({ name, refreshMs: 0, deadlineMs: 100, onProblem });
  return { name, store, problems, unblock: await blockDatabase(name) };
}

describe("IndexedDbStore, while a transaction blocks its database", () => {
  it("counts reads as misses, and keeps the pieces for a later visit", async () => {
    const { name, store, unblock } = await blockedStore();
    for (const n of [1, 2]) same(await store.get(hashOf(n)), undefined);
    await store.close();
    unblock();
    const after = await openQuietly({ name });
    for (const n of [1, 2]) same(await after.get(hashOf(n)), piece(n, 50));
    await after.close();
  });

  it("answers from the index that it knows", async () => {
    const { store, unblock } = await blockedStore();
    present(await store.present([hashOf(1), hashOf(3)]), [1]);
    await store.close();
    unblock();
  });

  it("keeps a new piece in memory, and reports why", async () => {
    const { store, problems, unblock } = await blockedStore();
    await store.put(hashOf(3), piece(3, 50));
    same(await store.get(hashOf(3)), piece(3, 50));
    equal(problems.join(), "storage-unavailable");
    await store.close();
    unblock();
  });
});
