import { MIB } from "../../base/bytes.ts";

/** After a single buffer, the collection may lag by hundreds of connections on a busy CPU. */
const BUFFERS = 2;

let connectionsMade = 0;

/**
 * Chromium refuses a page's 500th connection, and counts closed ones until they are collected as garbage. They are too
 * small to cause that, but a large buffer does. One that is never written takes no real memory.
 */
export function countConnection(): void {
  if (++connectionsMade % 50 !== 0) return;
  // A promise keeps minifiers from dropping the buffer, and a device that refuses it from failing.
  for (let made = 0; made < BUFFERS; made++)
    new Promise((resolve) => resolve(new ArrayBuffer(256 * MIB).byteLength)).catch(() => undefined);
}
