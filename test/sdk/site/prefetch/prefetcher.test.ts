import "../../../support/own-process.ts";
import assert from "node:assert/strict";
import { test } from "node:test";
import { PrefetchLedger } from "#sdk/site/prefetch/ledger.ts";
import { Prefetcher } from "#sdk/site/prefetch/prefetcher.ts";
import { ChangingConditions } from "../../../support/client/changing-conditions.ts";

const NEXT = "https://site.example/next.glb";

test("prefetching pauses while pieces of the page's own files arrive, and while the connection is metered", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const conditions = new ChangingConditions("none");
  let fetching: readonly string[] = [];
  const prefetcher = new Prefetcher({
    source: {
      hasPeers: true,
      need: () => undefined,
      lists: (url) => url === NEXT,
      urls: () => [NEXT],
      find: (url) => ({
        url,
        sizeBytes: 9,
        missingBytes: () => 9,
        isOffered: async () => true,
      }),
      fetchInBackground: (urls) => {
        fetching = urls;
      },
    },
    budgetBytes: 100,
    conditions,
    ledger: new PrefetchLedger(undefined),
    routes: { find: async () => ({ urls: [], guesses: [] }) },
    site: undefined,
  });
  const after = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += 50) {
      t.mock.timers.tick(50);
      await new Promise(setImmediate);
    }
    return fetching;
  };
  prefetcher.want({}, { page: "https://site.example/", hints: [["named", NEXT]] });
  assert.deepEqual(await after(100), [NEXT]);
  for (let piece = 0; piece < 5; piece++) {
    prefetcher.onPiece("https://site.example/own.glb", 1, false);
    assert.deepEqual(await after(200), []);
  }
  assert.deepEqual(await after(300), [NEXT]);
  conditions.become("no-peers");
  assert.deepEqual(await after(100), []);
});
