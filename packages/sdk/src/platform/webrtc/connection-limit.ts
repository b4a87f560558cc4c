import { MIB } from "../../base/bytes.ts";

let connectionsMade = 0;

/**
 * Chromium refuses a page's 500th connection, and counts closed ones until they are collected as garbage. They are too
 * small to cause that, but a large buffer does. One that is never written takes no real memory.
 */
export function countConnection(): void {
  // A promise keeps minifiers from dropping the buffer, and a device that refuses it from failing.
  if (++connectionsMade % 100 === 0)
    new Promise((resolve) => resolve(new ArrayBuffer(256 * MIB))).catch(() => undefined);
}
