import { attempt } from "../../base/attempt.ts";
import { sleep } from "../../platform/timers.ts";

/** The OPFS folder of all received shares, and the channel on which open ones are told to discard themselves. */
export const SHARES = "rivulet-share";

/** Together 3 s, for other tabs to close their files. */
const ATTEMPTS = 15;
const PAUSE_MS = 200;

/** Deletes all received shares of this origin. One that a frozen tab has open is deleted by that tab when it resumes. */
export async function discardAllShares(): Promise<void> {
  const channel = attempt(() => new BroadcastChannel(SHARES));
  for (let left = ATTEMPTS; left > 0; left--) {
    // Repeated for a share that was still opening.
    channel?.postMessage("discard");
    // There may be no such folder, or no OPFS.
    if (await deleteClosedShares().catch(() => true)) break;
    await sleep(PAUSE_MS);
  }
  channel?.close();
}

/** Resolves with true if none is left. */
async function deleteClosedShares(): Promise<boolean> {
  const shares = await (await navigator.storage.getDirectory()).getDirectoryHandle(SHARES);
  let isEmpty = true;
  for await (const id of shares.keys())
    await shares.removeEntry(id, { recursive: true }).catch(() => {
      isEmpty = false;
    });
  return isEmpty;
}

/** Calls `discard` when any tab calls `discardAllShares`. Returns a function that stops listening. */
export function onDiscardAll(discard: () => void): () => void {
  const channel = attempt(() => new BroadcastChannel(SHARES));
  channel?.addEventListener("message", discard, { once: true });
  return () => channel?.close();
}
