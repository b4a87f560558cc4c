import assert from "node:assert/strict";
import { test } from "node:test";
import { type Handover, Handovers } from "#sdk/site/service-worker/handovers.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";

const FILE = "https://site.example/a.bin";

test("a page gets the record of its own latest response once that has its headers, and only for a while", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const handovers = new Handovers();
  const handover = {} as Handover;
  const responding = Promise.withResolvers<{ handover: Handover }>();
  handovers.offer("a", FILE, responding.promise);
  const asked = handovers.get("a", FILE);
  responding.resolve({ handover });
  assert.equal(await asked, handover);
  assert.equal(await handovers.get("b", FILE), undefined);
  t.mock.timers.tick(10_000);
  assert.equal(await handovers.get("a", FILE), undefined);

  handovers.offer("a", FILE, responding.promise);
  handovers.offer("a", FILE, Promise.reject(new TypeError()));
  assert.equal(await handovers.get("a", FILE), undefined);
});

test("a message that overtakes its request waits for it, but not for one that never comes", async (t) => {
  useVirtualTime(t);
  const handovers = new Handovers();
  for (const [ms, url] of [
    [10, `${FILE}.br`],
    [50, FILE],
  ] as const)
    setTimeout(() => handovers.offer("a", url, Promise.resolve({})), ms);
  await handovers.requested("a", FILE);
  assert.equal(performance.now(), 50);
  await handovers.requested("b", FILE);
  assert.equal(performance.now(), 250);
});

test("a response is stopped for the page's own read only if it can be no other request's", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const handovers = new Handovers();
  const stopped: string[] = [];
  const respond = (name: string) =>
    handovers.offer("a", FILE, Promise.resolve({ handover: { taken: () => stopped.push(name) } as never }));
  for (const names of [["first"], ["second"], ["fetch", "XMLHttpRequest"]]) {
    names.forEach(respond);
    await handovers.taken("a", FILE);
  }
  assert.deepEqual(stopped, ["first", "second"]);
});
