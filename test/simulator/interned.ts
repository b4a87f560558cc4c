/** Interns a string, as V8 does for property names, so that comparisons are by address. */
export function interned(text: string): string {
  return Object.keys({ [text]: 0 })[0] as string;
}
