import { setTimeout } from "node:timers/promises";
import { formatBytes } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import { isVanished } from "../../platform/node/list-files.ts";
import type { Terminal } from "../command.ts";
import type { HashCache } from "../hash-cache.ts";
import { deniedNote } from "../htaccess/access-rules.ts";
import { type BuildOptions, buildManifest, type Uploads } from "../manifest-builder.ts";
import { saveManifest } from "../manifest-files.ts";
import { printLines } from "../output.ts";
import { stopOnSignal } from "../signals.ts";
import { QUIET_MS, UploadTracker } from "./upload-tracker.ts";

const MIN_PAUSE_MS = second / 2;
/** The pause after a scan, as a multiple of its duration, so that scans take about a tenth of the time. */
const PAUSE_FACTOR = 9;

interface WatchOptions extends BuildOptions {
  readonly cache: HashCache;
  /** The manifest's location. */
  readonly output: string;
}

/**
 * Keeps an ordinary manifest up to date until SIGINT or SIGTERM. It polls, because file system events do not cross network
 * mounts, and are lost in bursts.
 * @throws RivuletError if the first manifest cannot be written. Later failures are reported, and retried.
 */
export async function watchUploads(options: WatchOptions, { stderr }: Terminal): Promise<void> {
  const { output } = options;
  const tracker = new UploadTracker();
  const { signal, stopped, stop } = stopOnSignal();
  let problems = new Set<string>();
  let hasWritten = false;
  let firstScanEndMs = Number.POSITIVE_INFINITY;

  /** Returns the duration of the scan, without the hashing, ms. */
  const update = async (): Promise<number> => {
    const known = problems;
    problems = new Set();
    const warn = ({ message }: Pick<Error, "message">) => {
      if (!known.has(message)) printLines(stderr, [message]);
      problems.add(message);
    };
    const uploads: Uploads = {
      complete: async (files) => tracker.complete(files, Date.now()),
      onSkipped: (_, error) => void (isVanished(error) || warn(error)),
    };
    const startMs = performance.now();
    let scanMs = 0;
    try {
      const onPlan = () => {
        scanMs = performance.now() - startMs;
      };
      const built = await buildManifest({ ...options, uploads, onPlan, progress: stderr });
      if (built.deniedNames.length > 0) warn({ message: deniedNote(built.deniedNames) });
      // After a restart, the existing manifest must not lose the files that have yet to prove complete.
      const isEarly = !hasWritten && tracker.waiting > 0 && startMs < firstScanEndMs + QUIET_MS;
      firstScanEndMs = Math.min(firstScanEndMs, performance.now());
      if (isEarly || signal.aborted) return scanMs;
      if ((await saveManifest(output, built)) || !hasWritten)
        printLines(stderr, [`${built.files} file(s), ${formatBytes(built.totalBytes)} in ${output}.`]);
      hasWritten = true;
      if (built.hashedFiles === 0) return performance.now() - startMs;
    } catch (error) {
      if (!hasWritten || !(error instanceof RivuletError)) throw error;
      warn(error);
    }
    return scanMs;
  };

  printLines(stderr, [`Watching ${options.directory} for uploads. Press Ctrl-C to stop.`]);
  try {
    while (!signal.aborted) {
      // A signal does not wait for a large file to be hashed.
      const scanMs = await Promise.race([update(), stopped.then(() => 0)]);
      const pauseMs = Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * scanMs);
      await setTimeout(pauseMs, undefined, { signal }).catch(() => undefined);
    }
  } finally {
    stop();
  }
}
