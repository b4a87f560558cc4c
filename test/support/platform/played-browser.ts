import type { TestContext } from "node:test";

/** The globals by which `preflightsRanges` knows Chromium 87. */
export const CHROMIUM_87 = { Path2D: class {} };

/** Sets globals until the test ends. */
export function playBrowser(t: TestContext, globals: object): void {
  for (const [name, value] of Object.entries(globals)) {
    const before = Object.getOwnPropertyDescriptor(globalThis, name);
    Object.defineProperty(globalThis, name, { value, configurable: true });
    t.after(() =>
      before ? Object.defineProperty(globalThis, name, before) : Reflect.deleteProperty(globalThis, name),
    );
  }
}
