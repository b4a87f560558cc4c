import { hasOwn } from "./compat.ts";

/**
 * Binds an object's methods and accessors to it. Reactive state, as in Vue or Alpine, calls them through a proxy, which has
 * no private fields.
 */
export function makeProxySafe(self: object): void {
  for (let from = Object.getPrototypeOf(self); from !== Object.prototype; from = Object.getPrototypeOf(from))
    for (const [name, member] of Object.entries(Object.getOwnPropertyDescriptors(from))) {
      if (name === "constructor" || hasOwn(self, name)) continue;
      for (const kind of ["value", "get", "set"] as const)
        if (typeof member[kind] === "function") member[kind] = member[kind].bind(self);
      Object.defineProperty(self, name, member);
    }
}
