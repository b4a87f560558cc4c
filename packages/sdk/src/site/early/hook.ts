/** Replaces a method. `call` gets the original, which is bound to the same object and arguments unless it is given others. */
export function hook<Self, Arguments extends unknown[], Result>(
  owner: object,
  name: string,
  call: (original: (...others: unknown[]) => Result, self: Self, args: Arguments) => Result,
): void {
  const apply = (method: () => Result, self: Self, args: Arguments): Result =>
    call((...others) => Reflect.apply(method, self, others.length > 0 ? others : args), self, args);
  const method: unknown = Reflect.get(owner, name);
  // Fails silently where the page has frozen the method.
  if (typeof method === "function") Reflect.set(owner, name, new Proxy(method, { apply }));
}
