// In place of built-ins that Chromium 85 lacks. A polyfill would change the page's globals.

/** `items.at(-1)`. */
export function lastOf<Items extends readonly unknown[]>(items: Items): Items[number] | undefined {
  return items[items.length - 1];
}

/** `Object.hasOwn`. */
export function hasOwn(object: object, key: PropertyKey): boolean {
  return Object.getOwnPropertyDescriptor(object, key) !== undefined;
}
