// Also runs in browsers.

const SHOWN_BYTES = 8;

/** The lengths and the first differing offset. Undefined if the bytes are equal. */
export function byteDifference(actual: Uint8Array, expected: Uint8Array): string | undefined {
  const at = firstDifference(actual, expected);
  if (at === undefined) return undefined;
  const shown = (bytes: Uint8Array) =>
    `<${Array.from(bytes.subarray(at, at + SHOWN_BYTES), (byte) => byte.toString(16).padStart(2, "0")).join(" ")}>`;
  return `${actual.length} bytes, expected ${expected.length}; at offset ${at}: ${shown(actual)}, expected ${shown(expected)}`;
}

export function firstDifference(
  actual: ArrayLike<unknown>,
  expected: ArrayLike<unknown>,
): number | undefined {
  const length = Math.min(actual.length, expected.length);
  for (let at = 0; at < length; at++) if (actual[at] !== expected[at]) return at;
  return actual.length === expected.length ? undefined : length;
}
