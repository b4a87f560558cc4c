import { constants, openSync, Utf8Stream } from "node:fs";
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
/** `PIPE_BUF`: a pipe takes this much whole or not at all, so no line is mixed with those of other processes. */
const ATOMIC_BYTES = 4096;
const RETRY_MS = second / 4;
/** How long the end of the process is delayed for a slow reader. */
const FINISH_TIMEOUT_MS = second / 2;

/**
 * Writes lines synchronously where possible, because the last lines before a crash matter most. It never blocks: while
 * the reader is slow or gone, or the disk is full, lines wait. Those that do not fit are counted, and the count is logged
 * when there is room again.
 * @param fd a pipe, a socket or a terminal must be non-blocking, or a reader that has stopped would stop the process
 */
export function logOutput(fd: number): DestinationStream & { finish(): void } {
  const format = isatty(fd) ? plainLine : (line: string) => line;
  let lost = 0;
  let blockUntil = 0;
  const retryEAGAIN = () => performance.now() < blockUntil;
  // With strings, a partial write in the middle of a character would repeat its first bytes.
  const stream = new Utf8Stream({
    fd,
    sync: true,
    contentMode: "buffer",
    maxLength: MAX_WAITING_BYTES,
    maxWrite: ATOMIC_BYTES,
    retryEAGAIN,
  });
  const write = (line: string) => void stream.write(Buffer.from(format(line)));
  const flush = () => stream.flush(() => undefined);
  const reportLoss = () => {
    const lines = lost;
    lost = 0;
    if (lines > 0) write(lossLine(lines));
  };
  const retry = setTimeout(flush, RETRY_MS).unref();
  stream.on("error", () => retry.refresh());
  stream.on("drop", () => lost++);
  stream.on("drain", reportLoss);
  return {
    write,
    /** For the end of the process, when timers no longer run. */
    finish() {
      blockUntil = performance.now() + FINISH_TIMEOUT_MS;
      flush();
      reportLoss();
    },
  };
}

function lossLine(lines: number): string {
  const time = new Date().toISOString();
  const msg = "Log lines were dropped: the reader was too slow, or the disk was full.";
  return `${JSON.stringify({ level: "warn", time, lines, msg })}\n`;
}

const STDERR = 2;
let processOutput: DestinationStream | undefined;

/** All servers of a process share its standard error. */
function standardError(): DestinationStream {
  if (!processOutput) {
    // In a worker it has no file descriptor, but goes to the same place.
    const output = logOutput(nonBlocking(process.stderr.fd ?? STDERR));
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
