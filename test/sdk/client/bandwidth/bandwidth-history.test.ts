import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { browserBandwidthHistory as history } from "#sdk/client/bandwidth/bandwidth-history.ts";

const image = (responseStart: number, responseEnd: number, more = {}) => ({
  name: "https://site.example/a.png",
  initiatorType: "img",
  transferSize: 1_000_000,
  responseStart,
  responseEnd,
  ...more,
});

function ofPage(t: TestContext, entries: readonly object[]): number | undefined {
  const { mock } = t.mock.method(performance, "getEntriesByType", () => entries);
  const bandwidth = history.ofPage("https://site.example/media/");
  mock.restore();
  return bandwidth;
}

test("the page's responses count together, over the time in which any of them arrived", (t) => {
  assert.equal(ofPage(t, [image(5000, 5500), image(0, 500), image(250, 1000)]), 2_000_000);
});

test("small, cached and played files, and those of other servers, say nothing", (t) => {
  const large = { transferSize: 9_000_000 };
  for (const more of [
    {},
    { transferSize: 0 },
    { ...large, initiatorType: "video" },
    { ...large, name: "https://other.example/" },
  ])
    assert.equal(ofPage(t, [image(0, 500, more)]), undefined);
});

test("a measurement is kept for the next pages, for ten minutes, and junk in its place is ignored", (t) => {
  const items = new Map<string, string>();
  const localStorage = {
    getItem: (key: string) => items.get(key) ?? null,
    setItem: (key: string, value: string) => items.set(key, value),
    removeItem: (key: string) => items.delete(key),
  };
  Object.assign(globalThis, { localStorage });
  t.after(() => Reflect.deleteProperty(globalThis, "localStorage"));
  history.write(123_456);
  assert.equal(history.read(), 123_456);
  const later = Date.now() + 601_000;
  t.mock.method(Date, "now", () => later);
  assert.equal(history.read(), undefined);
  for (const junk of ["", "fast", `-5 ${later}`, `Infinity ${later}`]) {
    for (const key of items.keys()) items.set(key, junk);
    assert.equal(history.read(), undefined, junk);
  }
  history.write(undefined);
  assert.equal(items.size, 0);
});
