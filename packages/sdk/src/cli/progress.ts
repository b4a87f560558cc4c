import cliProgress from "cli-progress";
import { formatBytes } from "../base/bytes.ts";
import { RateMeter } from "../base/rates.ts";
import { second } from "../base/time.ts";
import type { Terminal } from "./command.ts";
import { beforeSignal } from "./signals.ts";

interface Progress {
  advance(bytes: number): void;
  /** Removes the bar; may be called twice. */
  stop(): void;
}

/** How often progress is shown. A shorter run shows none. */
const BAR_INTERVAL_MS = second / 4;
const LOG_INTERVAL_MS = 10 * second;

/** Shows the progress of hashing, with bytes, rate and remaining time: as a bar on a terminal, and as lines in a log. */
export function startProgress(
  stream: Terminal["stderr"] | false,
  { files, totalBytes }: { readonly files: number; readonly totalBytes: number },
): Progress {
  if (!stream) return { advance: () => {}, stop: () => {} };
  const hasBar = isInteractive(stream);
  const bar = openBar(stream);
  const rate = new RateMeter();
  const show = (): void => {
    const doneBytes = rate.total;
    const bytesPerSecond = rate.rate(performance.now());
    const left =
      bytesPerSecond === 0 ? "…" : `${formatSeconds((totalBytes - doneBytes) / bytesPerSecond)} left`;
    const text = `${formatTransfer({ doneBytes, totalBytes, bytesPerSecond })} | ${left}`;
    if (hasBar) bar.show(doneBytes, totalBytes, text);
    else stream.write(`Hashing ${files} file(s): ${text}\n`);
  };
  const timer = setInterval(show, hasBar ? BAR_INTERVAL_MS : LOG_INTERVAL_MS).unref();
  return {
    advance: (bytes) => rate.add(bytes, performance.now()),
    stop() {
      clearInterval(timer);
      bar.stop();
    },
  };
}

export function formatTransfer(
  progress: Record<"doneBytes" | "totalBytes" | "bytesPerSecond", number>,
): string {
  const { doneBytes, totalBytes, bytesPerSecond } = progress;
  return `${formatBytes(doneBytes)} of ${formatBytes(totalBytes)} | ${formatBytes(Math.round(bytesPerSecond))}/s`;
}

/** For example `3 min 20 s`. */
export function formatSeconds(seconds: number): string {
  const whole = Math.ceil(seconds);
  if (whole < 60) return `${whole} s`;
  const minutes = Math.floor(whole / 60);
  if (minutes < 60) return `${minutes} min ${whole % 60} s`;
  const hours = Math.floor(minutes / 60);
  // The first estimate, from a few bytes, may be years.
  return hours < 24 ? `${hours} h ${minutes % 60} min` : "over a day";
}

/** True for a terminal that can replace a line and that somebody may be watching. */
export function isInteractive(stream: Terminal["stderr"], env = process.env): boolean {
  return stream.isTTY === true && env.TERM !== "dumb" && !env.CI;
}

interface Bar {
  show(done: number, total: number, text: string): void;
  /** Removes the bar; may be called twice. */
  stop(): void;
}

/** Prepares a progress bar, which only appears on an interactive terminal. It is removed even if a signal ends the program. */
export function openBar(stream: Terminal["stderr"]): Bar {
  if (!isInteractive(stream)) return { show: () => {}, stop: () => {} };
  const bar = new cliProgress.SingleBar({
    stream,
    format: "{bar} {percentage}% | {text}",
    barCompleteChar: "█",
    barIncompleteChar: "░",
    hideCursor: false,
    clearOnComplete: true,
    fps: 8,
  });
  /** Set while the bar is shown. */
  let forget: (() => void) | undefined;
  const stop = () => {
    forget?.();
    forget = undefined;
    bar.stop();
  };
  return {
    show(done, total, text) {
      if (forget) return bar.update(done, { text });
      forget = beforeSignal(stop);
      bar.start(total, done, { text });
    },
    stop,
  };
}
