import assert from "node:assert/strict";
import { test } from "node:test";
import type { AppLoader } from "#sdk/page/app/app-visit.ts";
import { AppVisit } from "#sdk/page/app/app-visit.ts";
import { replaceFor } from "#test/support/client/replace-for.ts";

test("before consent, a page neither holds nor counts what its player loads", (t) => {
  replaceFor(t, globalThis, { addEventListener() {}, document: { querySelectorAll: () => [] } });
  const visit = new AppVisit({} as AppLoader, { signal: "wss://signal.example" }, undefined);
  const load = () => {
    visit.hold("https://cdn.example/1.ts", new Uint8Array(1000), {});
    visit.bypassed(500);
    return [visit.held.latest.length, visit.stats.originBytes];
  };
  assert.deepEqual(load(), [0, 0]);
  visit.allow();
  assert.deepEqual(load(), [1, 500]);
});
