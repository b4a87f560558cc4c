import assert from "node:assert/strict";
import { test } from "node:test";
import type { Connection } from "#sdk/platform/store/connection.ts";
import { withDeadline } from "#sdk/platform/store/deadline.ts";
import { deferred } from "#sdk/platform/timers.ts";

const connection: Connection = {
  store: async (_mode, use) => use({} as IDBObjectStore),
  close: async () => undefined,
};

test("a transaction that ends in time keeps its result or its error", async () => {
  const { store } = withDeadline(connection, 1000);
  assert.equal(await store("readonly", () => 5), 5);
  assert.equal(await store("readonly", () => undefined), undefined);
  await assert.rejects(
    store("readwrite", () => Promise.reject(new Error("own"))),
    /own/,
  );
});

for (const end of ["commits", "aborts"])
  test(`no transaction starts behind a late one until it ${end}`, async (t) => {
    t.mock.timers.enable({ apis: ["setTimeout"] });
    const { store } = withDeadline(connection, 1000);
    const blocked = deferred();
    const late = store("readwrite", () => blocked.promise.then(() => assert.equal(end, "commits")));
    t.mock.timers.tick(1000);
    await assert.rejects(late, /blocked for over 1000 ms/);

    const read = t.mock.fn(() => 5);
    await assert.rejects(store("readonly", read), /blocked/);
    assert.equal(read.mock.callCount(), 0);

    blocked.resolve();
    await new Promise(setImmediate);
    assert.equal(await store("readonly", read), 5);
  });
