import { watchPageEnd } from "../../platform/page-lifecycle.ts";
import type { RunningShare } from "../transfer/share.ts";
import type { OpenShare } from "./api.ts";
import type { ShareWorker } from "./worker-client.ts";

/** What a page sees of a sender or a receiver. `end` closes the worker last, because that has the files open. */
export function pageShare(running: RunningShare, worker: ShareWorker, onEnd?: () => void) {
  const unwatch = watchPageEnd({ onEnd: () => running.leave() });
  const end = async (ending: Promise<void>) => {
    unwatch();
    onEnd?.();
    await ending.finally(() => worker.close());
  };
  const share: OpenShare = {
    get files() {
      return running.files;
    },
    get progress() {
      return running.progress;
    },
    on: running.on,
    stop: () => end(running.stop()),
  };
  return { share, end };
}
