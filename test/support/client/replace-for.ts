import { setMaxListeners } from "node:events";
import type { TestContext } from "node:test";

/**
 * Replaces properties until the test and its `after` hooks have ended. Unlike `t.mock`, it does not record each call with
 * a stack trace.
 */
export function replaceFor(t: TestContext, target: object, values: Readonly<Record<string, unknown>>): void {
  const originals = Object.keys(values).map(
    (name) => [name, Object.getOwnPropertyDescriptor(target, name)] as const,
  );
  for (const [name, value] of Object.entries(values))
    Object.defineProperty(target, name, { value, configurable: true, writable: true });
  setMaxListeners(0, t.signal);
  t.signal.addEventListener("abort", () => {
    // A mock of a replaced property would bring the replacement back.
    t.mock.reset();
    for (const [name, original] of originals) {
      if (original) Object.defineProperty(target, name, original);
      else Reflect.deleteProperty(target, name);
    }
  });
}
