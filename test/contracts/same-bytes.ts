import { byteDifference } from "../../scripts/test/byte-difference.ts";

/** For the suites that also run in browsers, which have no node:assert. */
export function same(found: Uint8Array | undefined, expected: Uint8Array | undefined): void {
  const difference = found && expected && byteDifference(found, expected);
  if (difference) throw new Error(difference);
  if (!found !== !expected) throw new Error(`${sizeOf(found)}, expected ${sizeOf(expected)}`);
}

function sizeOf(bytes: Uint8Array | undefined): string {
  return bytes ? `${bytes.length} bytes` : "nothing";
}
