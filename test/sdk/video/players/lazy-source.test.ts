import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { LAZY_START_MS } from "#sdk/client/deadlines.ts";
import { deferred } from "#sdk/platform/timers.ts";
import { guardedSource } from "#sdk/video/players/guarded-source.ts";
import { type LazySegmentSource, lazySource } from "#sdk/video/players/lazy-source.ts";
import { settled } from "../../../support/players/segment-fakes.ts";

/** Returns a function that loads a segment, and resolves with who has responded. */
function playerOf(given: LazySegmentSource) {
  const source = guardedSource(lazySource(given));
  return async (dueInMs: number) => {
    const response = await source.fetch("/1.ts", { playback: { dueInMs } });
    await settled();
    return response.text();
  };
}

/** Mounts a player that buffers ahead, and resolves with who responds to its second segment. */
async function mount(given: LazySegmentSource): Promise<string> {
  const segment = playerOf(given);
  await segment(2000);
  return segment(4000);
}

function loader(t: TestContext) {
  t.mock.method(globalThis, "fetch", async () => new Response("origin"));
  const made: { isDestroyed: boolean; destroy(): void }[] = [];
  const load = t.mock.fn(async () => {
    const name = `Rivulet ${made.length + 1}`;
    const source = {
      line: undefined,
      isDestroyed: false,
      fetch: async () => new Response(name),
      destroy() {
        this.isDestroyed = true;
      },
    };
    made.push(source);
    return source;
  });
  return { load, made };
}

test("segments come from the origin until a promise resolves, and for good if it rejects", async (t) => {
  const { load } = loader(t);
  const { promise, resolve } = deferred();
  const segment = playerOf(promise.then(load));
  assert.equal(await segment(2000), "origin");
  resolve();
  await settled();
  assert.equal(await segment(0), "Rivulet 1");
  assert.equal(await mount(Promise.reject(new Error("offline"))), "origin");
});

test("a function is called when the player first buffers ahead", async (t) => {
  const { load } = loader(t);
  const segment = playerOf(load);
  assert.deepEqual([await segment(0), await segment(0), load.mock.callCount()], ["origin", "origin", 0]);
  assert.deepEqual([await segment(2000), await segment(0)], ["origin", "Rivulet 1"]);
});

test("a player that never gets ahead calls its function after a while", async (t) => {
  const { load } = loader(t);
  const now = t.mock.method(performance, "now", () => 0);
  const segment = playerOf(load);
  await segment(0);
  now.mock.mockImplementation(() => LAZY_START_MS);
  assert.deepEqual([await segment(0), await segment(0)], ["origin", "Rivulet 1"]);
});

test("no login header is taken for a mistake before the option authHeaders is known", async () => {
  const source = guardedSource(
    lazySource(Promise.resolve({ fetch, line: undefined, authHeaders: ["x-key"] })),
  );
  assert.equal(source.authHeaders, "unknown");
  await settled();
  assert.deepEqual(source.authHeaders, ["x-key"]);
});

test("players share the result of one function, concurrently and later", async (t) => {
  const { load } = loader(t);
  const together = await Promise.all([mount(load), mount(load)]);
  assert.deepEqual([...together, await mount(load)], ["Rivulet 1", "Rivulet 1", "Rivulet 1"]);
});

test("the next player calls a function again that has failed", async (t) => {
  t.mock.method(console, "error", () => undefined);
  const { load } = loader(t);
  load.mock.mockImplementationOnce(() => assert.fail("offline"));
  assert.deepEqual([await mount(load), await mount(load)], ["origin", "Rivulet 1"]);
});

test("the next player calls a function again whose result was destroyed", async (t) => {
  const { load, made } = loader(t);
  await mount(load);
  made[0]?.destroy();
  assert.equal(await mount(load), "Rivulet 2");
  made[0]?.destroy();
  assert.equal(await mount(load), "Rivulet 2");
  assert.deepEqual(
    made.map(({ isDestroyed }) => isDestroyed),
    [true, false],
  );
});
