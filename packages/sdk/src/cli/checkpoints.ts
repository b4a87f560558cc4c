import { second } from "../base/time.ts";
import { beforeSignal } from "./signals.ts";

/** The most work that SIGKILL loses. */
const CHECKPOINT_MS = 10 * second;

/**
 * Calls `save` at intervals while `work` runs, before SIGINT or SIGTERM takes effect, and when `work` ends or fails.
 * @param save synchronous, because a signal does not wait
 */
export async function withCheckpoints(work: () => Promise<void>, save: () => void): Promise<void> {
  const timer = setInterval(save, CHECKPOINT_MS);
  const forget = beforeSignal(save);
  try {
    await work();
  } finally {
    clearInterval(timer);
    forget();
    save();
  }
}
