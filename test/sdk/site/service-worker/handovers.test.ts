import assert from "node:assert/strict";
import { test } from "node:test";
import { type Handover, Handovers } from "#sdk/site/service-worker/handovers.ts";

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
