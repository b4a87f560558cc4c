import { VERSION } from "../base/version.ts";

/** Begins the keys of what a page's scripts share, so that those of two releases share nothing. */
export const SHARED: string = `rivulet ${VERSION} `;

/** A value that a page's scripts share. */
export function pageShared<Value>(name: string, initial: Value): Value {
  const page = globalThis as unknown as Record<symbol, Value>;
  const key = Symbol.for(SHARED + name);
  page[key] ??= initial;
  return page[key];
}
