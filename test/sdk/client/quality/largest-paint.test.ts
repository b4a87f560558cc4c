import "../../../support/own-process.ts";
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { watchLargestPaint } from "#sdk/client/quality/largest-paint.ts";

interface Page {
  readonly paints: readonly number[];
  /** When the page became hidden, by its `visibility-state` entries. */
  readonly hidden?: readonly number[];
  readonly activationStart?: number;
  readonly document?: { hidden?: boolean; prerendering?: boolean };
}

function open(t: TestContext, { paints, hidden = [], activationStart = 0, document = {} }: Page) {
  const listeners = new Map<string, (event: object) => void>();
  Object.assign(globalThis, {
    document,
    addEventListener: (type: string, listener: () => void) => listeners.set(type, listener),
    removeEventListener: (type: string) => listeners.delete(type),
    requestAnimationFrame: (callback: () => void) => callback(),
    PerformanceObserver: class {
      static supportedEntryTypes: string[] = ["largest-contentful-paint"];
      observe = () => undefined;
      disconnect = () => undefined;
      takeRecords = () => paints.map((startTime) => ({ startTime }));
    },
  });
  t.mock.method(performance, "getEntriesByType", (type: string) =>
    type === "navigation"
      ? [{ activationStart }]
      : hidden.map((startTime) => ({ name: "hidden", startTime })),
  );
  const reported: number[] = [];
  const end = watchLargestPaint((lcpMs) => reported.push(lcpMs));
  return { reported, end, fire: (type: string, event: object) => listeners.get(type)?.(event) };
}

test("the last paint is final at the viewer's first input, and is reported once", (t) => {
  const { reported, end, fire } = open(t, { paints: [100, 800] });
  fire("click", { isTrusted: false });
  assert.deepEqual([...reported], []);
  fire("click", { isTrusted: true });
  assert.deepEqual([...reported], [800]);
  end();
  assert.deepEqual(reported, [800]);
});

for (const [name, page, expected] of [
  ["paints after the page was hidden do not count", { paints: [100, 800], hidden: [500] }, [100]],
  ["a page that was opened in the background has none", { paints: [800], hidden: [0] }, []],
  ["nor has it in a browser without visibility entries", { paints: [800], document: { hidden: true } }, []],
  [
    "a prerendered page counts from its activation",
    { paints: [5200], hidden: [0], activationStart: 5000 },
    [200],
  ],
  ["a paint before the activation takes no time", { paints: [900], hidden: [0], activationStart: 5000 }, [0]],
] as const)
  test(name, (t) => {
    const { reported, end } = open(t, page);
    end();
    assert.deepEqual(reported, expected);
  });

test("a page's view does not end while it is prerendered", (t) => {
  const document = { hidden: true, prerendering: true };
  const { reported, end } = open(t, { paints: [5200], activationStart: 5000, document });
  end();
  assert.deepEqual([...reported], []);
  document.prerendering = false;
  end();
  assert.deepEqual(reported, [200]);
});

test("a return from the back/forward cache is another view", (t) => {
  const { reported, fire } = open(t, { paints: [] });
  t.mock.method(performance, "now", () => 9030);
  fire("pageshow", { persisted: false, timeStamp: 0 });
  fire("pageshow", { persisted: true, timeStamp: 9000 });
  assert.deepEqual(reported, [30]);
});
