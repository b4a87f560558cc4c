import "#test/support/own-process.ts";
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { MIB } from "#sdk/base/bytes.ts";
import { MESSAGES_VERSION } from "#sdk/client/engine-worker/messages.ts";
import { DEFAULTS } from "#sdk/client/options.ts";
import { placeEngine } from "#sdk/client/session/engine-placement.ts";
import { TVS, useNavigator } from "#test/support/platform/user-agents.ts";

for (const engineWorker of [undefined, "/rivulet-worker.js"])
  for (const [startMs, pageDownloads] of [
    [1500, 0],
    [3000, 1],
  ] as const)
    test(`with engineWorker ${engineWorker}, a worker that takes ${startMs} ms to download is ${pageDownloads ? "replaced" : "used"}`, async (t) => {
      t.mock.timers.enable({ apis: ["setTimeout"] });
      const hello = new Promise((resolve) =>
        setTimeout(resolve, startMs, { version: MESSAGES_VERSION, hasChannels: true }),
      );
      const worker = { addEventListener() {}, postMessage() {}, terminate() {} };
      const workerScript = t.mock.fn(async () => ({ prepareEngine: async () => ({}) }));
      const ready = placeEngine({
        options: { ...DEFAULTS, engineWorker },
        environment: { worker: () => ({ url: "/rivulet-worker.js", worker, hello }), workerScript },
        transport() {},
        problem: assert.fail,
      } as never).ready();
      for (let ms = 0; ms < startMs; ms += 100) {
        t.mock.timers.tick(100);
        await setImmediate();
      }
      await ready;
      assert.equal(workerScript.mock.callCount(), pageDownloads);
    });

test("a worker's store has the page's sizes", async () => {
  const store = { store: "indexeddb", quotaBytes: 200 * MIB, memoryBytes: 60 * MIB };
  const posted = Promise.withResolvers<unknown>();
  const worker = { addEventListener() {}, postMessage: posted.resolve, terminate() {} };
  const hello = Promise.resolve({ version: MESSAGES_VERSION, hasChannels: true });
  const placement = placeEngine({
    options: { ...DEFAULTS, ...store },
    environment: { worker: () => ({ url: "/rivulet-worker.js", worker, hello }) },
    transport() {},
    problem: assert.fail,
  } as never);
  assert.ok(JSON.stringify(await posted.promise).includes(JSON.stringify(store)));
  placement.close();
});

test("an engine in the page defers up to 64 MiB of writes, and half of that on a TV", async (t) => {
  const prepareEngine = async ({ maxHeldBytes }: { maxHeldBytes: number }) => ({
    create: maxHeldBytes / MIB,
  });
  const heldMib = (store: string) =>
    placeEngine({
      options: { ...DEFAULTS, store, engineWorker: false },
      environment: { workerScript: async () => ({ prepareEngine }) },
    } as never).ready();
  assert.deepEqual([await heldMib("indexeddb"), await heldMib("memory")], [64, 0]);
  useNavigator(t, { userAgent: TVS.lg });
  assert.equal(await heldMib("indexeddb"), 32);
});
