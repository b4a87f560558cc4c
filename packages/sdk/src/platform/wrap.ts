import { attempt } from "../base/attempt.ts";

/** `original` calls the wrapped method on the same object, and with the same arguments unless it is given others. */
type Wrapper<Self, Arguments, Result> = (
  original: (...others: unknown[]) => Result,
  self: Self,
  args: Arguments,
) => Result;

/**
 * The one way to wrap a browser API. The method may be another library's wrapper already, and one may wrap it later. If it is
 * missing or frozen, nothing happens. If `wrapper` throws, the page gets the outcome of the method, which runs once.
 */
export function wrap<Self, Arguments extends unknown[], Result>(
  owner: object | undefined,
  name: string,
  wrapper: Wrapper<Self, Arguments, Result>,
): void {
  const method: unknown = owner && attempt(() => Reflect.get(owner, name));
  if (!owner || typeof method !== "function") return;
  const proxy: unknown = new Proxy(method, {
    apply(_, self: Self, args: Arguments): Result {
      let outcome = (): Result => Reflect.apply(method, self, args);
      const original = (...others: unknown[]): Result => {
        try {
          const result: Result = Reflect.apply(method, self, others.length > 0 ? others : args);
          outcome = () => result;
          return result;
        } catch (error) {
          outcome = () => {
            throw error;
          };
          throw error;
        }
      };
      try {
        return wrapper(original, self, args);
      } catch {
        return outcome();
      }
    },
    // Libraries recognize the browser's own methods by their source text.
    get: (_, key, receiver) =>
      key === "toString" && receiver === proxy ? () => String(method) : Reflect.get(method, key),
  });
  attempt(() => Reflect.set(owner, name, proxy));
}

/** That of the objects which `new XMLHttpRequest()` returns. A library may have replaced the class with a plain function. */
export function xhrPrototype(): object | undefined {
  return attempt(() => {
    const prototype: object = XMLHttpRequest.prototype;
    return "send" in prototype ? prototype : Object.getPrototypeOf(new XMLHttpRequest());
  });
}
