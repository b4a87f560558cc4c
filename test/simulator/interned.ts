/** The same text as V8 keeps it for a property's name: two of those are compared by their addresses alone. */
export function interned(text: string): string {
  return Object.keys({ [text]: 0 })[0] as string;
}
