import assert from "node:assert/strict";
import { test } from "node:test";
import { type Handover, Handovers } from "#sdk/site/service-worker/handovers.ts";

const FILE = "https://site.example/a.bin";

test("a page gets the record of its own latest response, of that version, and only for a while", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const handovers = new Handovers();
  const handover = { version: "1" } as Handover;
  handovers.offer("a", FILE, handover);
  assert.equal(handovers.get("a", FILE, "1"), handover);
  assert.equal(handovers.get("b", FILE, "1"), undefined);
  assert.equal(handovers.get("a", FILE, "2"), undefined);
  handovers.offer("a", FILE, undefined);
  assert.equal(handovers.get("a", FILE, "1"), undefined);
  handovers.offer("a", FILE, handover);
  t.mock.timers.tick(10_000);
  assert.equal(handovers.get("a", FILE, "1"), undefined);
});
