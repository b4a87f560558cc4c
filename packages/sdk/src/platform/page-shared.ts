/** A value that all of a page's scripts share. They may be of different releases, so a name keeps its type. */
export function pageShared<Value>(name: string, initial: Value): Value {
  const page = globalThis as unknown as Record<symbol, Value>;
  const key = Symbol.for(`rivulet.${name}`);
  page[key] ??= initial;
  return page[key];
}
