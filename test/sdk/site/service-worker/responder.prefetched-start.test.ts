// The connection to the fake IndexedDB stays in a module.
import "#test/support/own-process.ts";
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { Responder } from "#sdk/site/service-worker/responder.ts";
import { namesOf } from "#sdk/site/service-worker/stored-part.ts";
import { OriginHeads } from "#sdk/site/service-worker/validation.ts";
import { bytesOf, PIECE_BYTES } from "#test/support/client/sample.ts";
import { bytesIn } from "#test/support/client/site.ts";
import { fakeNetwork } from "#test/support/site/fake-network.ts";
import { fakeRecords } from "#test/support/site/fake-records.ts";
import { listedOf, openWorker, VIDEO } from "#test/support/site/worker-stage.ts";

const BYTES = bytesOf(12 * PIECE_BYTES + 77);
const LAST = BYTES.length - 1;
const listed = await listedOf(BYTES, "video/mp4");
const names = namesOf(listed);
const { stored } = fakeRecords();

/** The store has these pieces, and the page has no leader. */
function stage(t: TestContext, pieces: readonly number[]) {
  const { leaders } = openWorker(t);
  const network = fakeNetwork(t, BYTES);
  stored.clear();
  for (const at of pieces)
    stored.set(names[at] as string, BYTES.slice(at * PIECE_BYTES, (at + 1) * PIECE_BYTES));
  const ask = async (wasPrefetching = true) => {
    const { response } = await new Responder({
      ...{
        request: new Request(VIDEO),
        range: { start: 0, end: BYTES.length },
        pageId: "a",
        isPlayer: false,
      },
      ...{
        listed,
        leaders,
        wasPrefetching,
        heads: new OriginHeads(),
        loads: { meter: () => () => undefined },
      },
      keepAlive: { begin: () => () => undefined, passedThrough: () => undefined },
    }).get();
    return response;
  };
  return { network, ask, ranges: () => network.requests.map(({ range }) => range).sort() };
}

test("the origin sends what an unfinished prefetch has left out, in one response that begins before the page's", async (t) => {
  const { ask, ranges } = stage(t, [0, 1, 2, 3, 6, 7, 8]);
  const response = await ask();
  const expected = ["bytes=0-0", `bytes=${4 * PIECE_BYTES}-${LAST}`];
  assert.deepEqual([response.status, ranges()], [200, expected]);
  assert.deepEqual(await bytesIn(response), BYTES);
  assert.deepEqual(ranges(), expected);
});

for (const [why, pieces, wasPrefetching] of [
  ["less than 256 KiB", [0, 1, 2, 4, 5], true],
  ["the beginning of a file that the HTTP cache may have", [0, 1, 2, 3], false],
] as const)
  test(`the page's own request is sent if the store has ${why}`, async (t) => {
    const { ask, ranges } = stage(t, pieces);
    assert.deepEqual(await bytesIn(await ask(wasPrefetching)), BYTES);
    assert.deepEqual(ranges(), [null]);
  });

test("the page gets another version of that file, and the origin's error, as the origin sends them", async (t) => {
  const { network, ask } = stage(t, [0, 1, 2, 3]);
  network.bytes = bytesOf(BYTES.length + 1, 9);
  assert.deepEqual(await bytesIn(await ask()), network.bytes);
  network.answer = async () => new Response("Gone", { status: 404 });
  assert.equal((await ask()).status, 404);
});

test("a damaged piece of that beginning comes from the origin too", async (t) => {
  const { ask } = stage(t, [0, 1, 2, 3]);
  stored.set(names[2] as string, new Uint8Array(PIECE_BYTES));
  assert.deepEqual(await bytesIn(await ask()), BYTES);
});
