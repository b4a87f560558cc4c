import { RivuletError } from "../../base/errors.ts";
import { deferred } from "../../platform/timers.ts";
import type { ReceivingShare } from "../transfer/receive.ts";
import type { RunningShare } from "../transfer/share.ts";
import type { ReceivedShare, SaveToOptions } from "./api.ts";
import { onDiscardAll } from "./discard-all.ts";
import { MemoryShareSink } from "./memory-sink.ts";
import { OpfsShareSink } from "./opfs-sink.ts";
import { pageShare } from "./page-share.ts";
import { saveInto } from "./save-into.ts";
import type { ShareWorker } from "./worker-client.ts";
import { archiveName, zipFile } from "./zip.ts";

type BrowserSink = OpfsShareSink | MemoryShareSink;

/**
 * Opens the place where a receiver keeps a share: on disk, or in memory where the browser has no disk for the page, as in
 * Firefox's private windows.
 * @throws RivuletError `share-open-elsewhere`, `storage-full`, `file-unwritable`, `worker-unavailable`.
 */
export async function openShareSink(worker: ShareWorker, share: string): Promise<BrowserSink> {
  try {
    return await OpfsShareSink.claim(worker, share);
  } catch (cause) {
    if (cause instanceof RivuletError && cause.code === "storage-unavailable")
      return new MemoryShareSink({ cause });
    throw cause;
  }
}

/** Adds what a page can do with the files: read, save and archive them. */
export function receivedShare(running: ReceivingShare<BrowserSink>, worker: ShareWorker): ReceivedShare {
  const { sink } = running;
  const discard = () => end(running.stop(() => sink.remove()));
  const unlisten = onDiscardAll(() => void discard().catch(() => undefined));
  const { share, end } = pageShare(running, worker, unlisten);
  const file = async (index: number) => (running.has(index) ? sink.file(index) : undefined);
  /** Waits for the file. Undefined when the sender has lost it and everything else is here. */
  const fileWhenComplete = async (index: number) => {
    await until(running, "file", () => running.has(index)).catch(ignoreMissingFiles);
    return file(index);
  };
  const withFolders = Object.defineProperty(share, "emptyFolders", {
    enumerable: true,
    get: () => (running.files.length > 0 ? running.stream.folders : []),
  }) as typeof share & Pick<ReceivedShare, "emptyFolders">;
  return Object.assign(withFolders, {
    done: running.done,
    discard,
    file,
    saveTo: async (folder: FileSystemDirectoryHandle, { onRenamed }: SaveToOptions = {}) => {
      await until(running, "files", () => running.files.length > 0);
      const { files, folders } = running.stream;
      await saveInto({ folder, files, folders, file: fileWhenComplete, onRenamed });
    },
    zip: async () => {
      await running.done.catch(ignoreMissingFiles);
      const { files, folders, modes } = running.stream;
      const name = archiveName(files, folders);
      return zipFile({ name, files, folders, modes, file: fileWhenComplete, worker });
    },
  });
}

/** Waits for a condition that comes with this event. Rejects when it will never hold. */
async function until(running: RunningShare, event: "files" | "file", holds: () => boolean): Promise<void> {
  if (holds()) return;
  const { promise, resolve } = deferred();
  const off = running.on(event, () => holds() && resolve());
  await Promise.race([promise, running.done]).finally(off);
}

/** The other files can still be saved when the sender has lost some. */
function ignoreMissingFiles(error: unknown): void {
  if (!(error instanceof RivuletError) || error.code !== "files-missing") throw error;
}
