import type { TestContext } from "node:test";

const FACTOR = 30;

/** Until the test ends, a timeout of at least `leastMs` takes so long that it only detects a hang. */
export function lengthenTimeouts(t: TestContext, leastMs: number): void {
  const real = setTimeout;
  t.mock.method(globalThis, "setTimeout", (callback: () => void, delayMs = 0, ...args: []) =>
    real(callback, delayMs >= leastMs ? FACTOR * delayMs : delayMs, ...args),
  );
}
