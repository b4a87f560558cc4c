import type { RunningShare, ShareProgress } from "../transfer/share.ts";

/** Longer than it takes to recover a lost connection. */
const IDLE_MS = 60_000;

/**
 * Keeps the screen on during transfers, because phones suspend the page, and with it the transfer, when the screen turns off.
 * Does nothing in browsers without wake locks, or that refuse one to save the battery.
 */
export function keepScreenOn({ on }: Pick<RunningShare, "on">): void {
  if (!("wakeLock" in navigator)) return;
  const setWanted = screenLock();
  let transferredBytes = 0;
  let idleTimer: ReturnType<typeof setTimeout> | undefined;
  on("progress", (progress) => {
    const bytes = progress.doneBytes + progress.uploadedBytes;
    const isOver = isTransferOver(progress);
    if (bytes === transferredBytes && !isOver) return;
    transferredBytes = bytes;
    clearTimeout(idleTimer);
    if (!isOver) idleTimer = setTimeout(() => setWanted(false), IDLE_MS);
    setWanted(!isOver);
  });
}

function isTransferOver({ state, peers }: ShareProgress): boolean {
  if (state === "seeding") return peers.every(({ complete }) => complete === 1);
  return state === "failed" || state === "stopped";
}

function screenLock(): (isWanted: boolean) => void {
  let isWanted = false;
  /** Requests and releases run one after another, so that no lock is forgotten. */
  let lock = Promise.resolve<WakeLockSentinel | undefined>(undefined);
  const update = (): void => {
    lock = lock.then(async (held) => {
      if (!isWanted) return void (await held?.release());
      if (document.visibilityState !== "visible" || held?.released === false) return held;
      return navigator.wakeLock.request("screen").catch(() => undefined);
    });
  };
  return (wanted) => {
    if (isWanted === wanted) return;
    isWanted = wanted;
    // Browsers release the lock when the page is hidden, and grant none while it is.
    if (isWanted) document.addEventListener("visibilitychange", update);
    else document.removeEventListener("visibilitychange", update);
    update();
  };
}
