import { constants, openSync, writeSync } from "node:fs";
import { isatty } from "node:tty";
import { second } from "@rivulet/sdk/protocol";
import { type DestinationStream, pino, stdSerializers, stdTimeFunctions } from "pino";
import type { LogLevel } from "../config/options.ts";
import { ifValid } from "../json/read.ts";
import { plainLine } from "./plain-line.ts";

/** Fields of a line besides its text. `error` is written with its stack and its cause. */
export type LogFields = Readonly<Record<string, unknown>>;

/** The operator's log. No line contains a client's token. */
export interface Logger {
  debug(fields: LogFields, text: string): void;
  info(fields: LogFields, text: string): void;
  warn(fields: LogFields, text: string): void;
  error(fields: LogFields, text: string): void;
}

/** Writes lines of JSON, to standard error by default. If that is a terminal, it gets them as plain text. */
export function jsonLogger(level: LogLevel, output: DestinationStream = standardError()): Logger {
  return pino(
    {
      level,
      // Log collectors add the process and the machine themselves.
      base: null,
      timestamp: stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
      serializers: { error: stdSerializers.errWithCause },
    },
    // Tokens are removed from the finished line, which includes all fields, stacks and causes.
    { write: (line) => output.write(withoutTokens(line)) },
  );
}

/** For tests, and for programs that want no log. */
export const SILENT_LOGGER: Logger = {
  debug: () => {},
  info: () => {},
  warn: () => {},
  error: () => {},
};

/**
 * A URL's whole query, as `%74oken=` names a token just like `token=`. It ends before a quotation mark and the backslash
 * that escapes one, so that the line stays valid JSON.
 */
const QUERY = /\?[^\s"'<>\\?]*=[^\s"'<>\\]*/g;
/** A token on its own: three parts of base64url, of which the first is a JSON object (RFC 7519). */
const TOKEN = /\beyJ[\w-]+\.[\w-]+\.[\w-]*/g;

/** Whoever reads the log must not find a token to connect with. */
function withoutTokens(text: string): string {
  return text.replace(QUERY, redactedQuery).replace(TOKEN, "(token)");
}

/** Part of the patterns that the log suggests for flags. It looks like the start of a query. */
const LOOKAHEAD = "(?=/)";

function redactedQuery(query: string, at: number, text: string): string {
  if (!text.startsWith(LOOKAHEAD, at - 1)) return "?…";
  const hasParameter = /[=&]/.test(`(${query}`.replaceAll(LOOKAHEAD, ""));
  return hasParameter ? `${LOOKAHEAD.slice(1)}…` : query;
}

/** Bytes of lines that wait for a slow reader: some thousands of lines. Further ones are lost. */
const MAX_WAITING_BYTES = 1024 * 1024;
const RETRY_MS = second / 4;
/** How long the end of the process is delayed for a slow reader. */
const FINISH_TIMEOUT_MS = second / 2;
const FINISH_RETRY_MS = 10;

/**
 * Writes lines synchronously where possible, because the last lines before a crash matter most. It never blocks: while
 * the reader is slow or gone, or the disk is full, lines wait. Those that do not fit are counted, and the count is logged
 * when there is room again.
 */
export class LogOutput {
  readonly #fd: number;
  readonly #format: (line: string) => string;
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  #lost = 0;
  #retry: NodeJS.Timeout | undefined;

  /** A pipe, a socket or a terminal must be non-blocking, or a reader that has stopped would stop the process. */
  constructor(fd: number) {
    this.#fd = fd;
    this.#format = isatty(fd) ? plainLine : (line) => line;
  }

  write(line: string): void {
    const bytes = Buffer.from(this.#format(line));
    if (this.#waitingBytes + bytes.length > MAX_WAITING_BYTES) {
      this.#lost += 1;
      return;
    }
    this.#add(bytes);
    if (this.#retry === undefined) this.#send();
  }

  /** To be called at the end of the process, when timers no longer run. */
  finish(): void {
    const pause = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
    const endAt = performance.now() + FINISH_TIMEOUT_MS;
    while (this.#flush() === "EAGAIN" && performance.now() < endAt)
      Atomics.wait(pause, 0, 0, FINISH_RETRY_MS);
  }

  #add(bytes: Buffer): void {
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
  }

  #send(): void {
    this.#retry = undefined;
    if (this.#flush() !== undefined) this.#retry = setTimeout(() => this.#send(), RETRY_MS).unref();
  }

  /** Returns why lines are left; undefined when all are written. */
  #flush(): string | undefined {
    try {
      for (;;) {
        const [first] = this.#waiting;
        if (first === undefined) {
          if (this.#lost === 0) return undefined;
          this.#add(Buffer.from(this.#format(lossLine(this.#lost))));
          this.#lost = 0;
          continue;
        }
        const written = writeSync(this.#fd, first);
        this.#waitingBytes -= written;
        if (written < first.length) this.#waiting[0] = first.subarray(written);
        else this.#waiting.shift();
      }
    } catch (error) {
      return error instanceof Error && "code" in error ? String(error.code) : "unknown";
    }
  }
}

function lossLine(lines: number): string {
  const time = new Date().toISOString();
  const msg = "Log lines were dropped: the reader was too slow, or the disk was full.";
  return `${JSON.stringify({ level: "warn", time, lines, msg })}\n`;
}

const STDERR = 2;
let processOutput: LogOutput | undefined;

/** All servers of a process share its standard error. */
function standardError(): LogOutput {
  if (!processOutput) {
    // In a worker it has no file descriptor, but goes to the same place.
    const output = new LogOutput(nonBlocking(process.stderr.fd ?? STDERR));
    process.on("exit", () => output.finish());
    processOutput = output;
  }
  return processOutput;
}

/**
 * Node makes pipes and sockets non-blocking when `process.stderr` is first used, but not a terminal, where Ctrl-S would
 * stop the process. A terminal that is opened again can be non-blocking for this process alone.
 */
function nonBlocking(fd: number): number {
  if (!isatty(fd)) return fd;
  const flags = constants.O_WRONLY | constants.O_NOCTTY | constants.O_NONBLOCK;
  return ifValid(() => openSync("/dev/stderr", flags)) ?? fd;
}
