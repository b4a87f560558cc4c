import type { Writable } from "node:stream";
import { formatBytes } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import type { ShareProgress } from "../share/transfer/share.ts";
import type { Call, Terminal } from "./command.ts";
import { formatSeconds, formatTransfer, openBar } from "./progress.ts";

/** What `send`, `get` and `seed` report: sentences and a progress bar for people, or lines of JSON with `--json`. */
export interface Output {
  /** Reports an event to a program and, if there is a sentence, to people. */
  report(event: OutputEvent, sentence?: string): void;
  /** For people only. */
  print(sentence: string): void;
  /** The result of the command. For people, only these lines go to stdout, so that a pipe gets nothing else. */
  result(event: OutputEvent, lines: readonly string[]): void;
  showProgress(progress: ShareProgress): void;
  /** Removes the progress bar for good. */
  endProgress(): void;
}

/** One line of JSON. */
interface OutputEvent {
  readonly type:
    | ("link" | "skipped" | "files" | "received" | "done")
    | ("code" | "code-accepted")
    | ("checked" | "stream" | "track" | "listening" | "signaling" | "viewers")
    | ("problem" | "stopped" | "error");
  readonly [name: string]: unknown;
}

export function problemEvent({ code, message }: Pick<RivuletError, "code" | "message">): OutputEvent {
  return { type: "problem", code, message };
}

export function reportStopped({ report }: Output, uploadedBytes: number): void {
  report({ type: "stopped", uploadedBytes }, `Stopped: ${formatBytes(uploadedBytes)} sent.`);
}

/** Does a command's work. With `--json`, a failure is reported as an event, too. */
export async function withOutput<Given extends Call<{ json: string }>, T>(
  call: Given,
  work: (call: Given, output: Output) => Promise<T>,
  terminal = call.terminal,
): Promise<T> {
  const output = call.values.json ? jsonOutput(terminal) : textOutput(terminal);
  try {
    return await work(call, output);
  } catch (error) {
    if (error instanceof RivuletError)
      output.report({ type: "error", code: error.code, message: error.message });
    throw error;
  } finally {
    output.endProgress();
  }
}

function jsonOutput({ stdout }: Terminal): Output {
  const write = (event: object) => void stdout.write(`${jsonLine(event)}\n`);
  return {
    report: write,
    print: () => {},
    result: write,
    showProgress: ({ fileDoneBytes: _, peers, error, remainingMs, tracker, ...stats }) => {
      if (stats.state === "stopped") return;
      write({
        type: "progress",
        ...stats,
        remainingMs: remainingMs ?? null,
        peers: peers.length,
        signaling: tracker,
      });
    },
    endProgress: () => {},
  };
}

function textOutput({ stdout, stderr }: Terminal): Output {
  const bar = openBar(stderr);
  /** What the bar showed last. */
  let shown: ShareProgress | undefined;
  let isOver = false;
  const showProgress = (progress: ShareProgress) => {
    // Sending has no end that a bar could show.
    if (isOver || progress.totalBytes === 0 || ["seeding", "stopped"].includes(progress.state)) return;
    shown = progress;
    bar.show(progress.doneBytes, progress.totalBytes, barText(progress));
  };
  const print = (sentence: string) => {
    bar.stop();
    printLines(stderr, [sentence]);
    if (shown) showProgress(shown);
  };
  const endProgress = () => {
    isOver = true;
    bar.stop();
  };
  return {
    report: (_, sentence) => {
      if (sentence !== undefined) print(sentence);
    },
    print,
    result: (_, lines) => {
      endProgress();
      printLines(stdout, lines);
    },
    showProgress,
    endProgress,
  };
}

function barText(progress: ShareProgress): string {
  const { peers, remainingMs, state, missingBytes } = progress;
  const estimate = remainingMs === undefined ? state : `${formatSeconds(remainingMs / 1000)} left`;
  const left = state === "waiting" ? `waiting: no peer has ${formatBytes(missingBytes)}` : estimate;
  return `${formatTransfer(progress)} | ${left}${peers.length === 0 ? "" : ` | ${peers.length} connected`}`;
}

/**
 * Characters that control a terminal, are invisible, or reverse the text after them, so that the name of a program seems to
 * end in `.pdf`. File names come from untrusted peers.
 */
const UNSAFE = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}\u00ad\u200b\u2060-\u2064\ufeff]/gu;

/**
 * Writes lines. On a terminal, unsafe characters appear as `<U+202E>`; a program at the other end of a pipe gets them
 * unchanged.
 */
export function printLines(stream: Writable & { readonly isTTY?: boolean }, lines: readonly string[]): void {
  const shown = stream.isTTY === true ? lines.map(printable) : lines;
  stream.write(shown.map((line) => `${line}\n`).join(""));
}

/** With unsafe characters, line breaks among them, as `<U+202E>`. */
export function printable(text: string): string {
  return text.replace(UNSAFE, (character) => `<U+${hexCode(character).toUpperCase()}>`);
}

/** JSON on one line, with unsafe characters escaped. */
export function jsonLine(value: object): string {
  return JSON.stringify(value).replace(UNSAFE, (character) => `\\u${hexCode(character)}`);
}

function hexCode(character: string): string {
  return character.charCodeAt(0).toString(16).padStart(4, "0");
}
