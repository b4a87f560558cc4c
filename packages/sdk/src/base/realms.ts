/**
 * `instanceof` for a built-in class, which also holds for a value from another realm: a frame, a window or a `vm` context
 * has classes of its own, with the same tags.
 */
export function isInstance<T>(
  value: unknown,
  type: { readonly prototype: T; readonly name: string },
): value is T {
  // A typed array's prototype has no tag.
  const wanted = tagOf(type.prototype) ?? type.name;
  // A subclass has its own tag, as `File` has.
  for (let each = value; typeof each === "object" && each; each = Object.getPrototypeOf(each))
    if (each === type.prototype || tagOf(each) === wanted) return true;
  return false;
}

function tagOf(value: unknown): string | undefined {
  return (value as { readonly [Symbol.toStringTag]?: string })[Symbol.toStringTag];
}
