import { ifValid } from "../json/read.ts";

interface LogEntry {
  readonly level: string;
  readonly time: string;
  readonly msg: string;
  readonly [field: string]: unknown;
}

interface LoggedError {
  readonly message: unknown;
  readonly code?: unknown;
  readonly stack?: unknown;
  readonly cause?: unknown;
}

const LABELS: Readonly<Record<string, string>> = { debug: "Debug: ", warn: "Warning: ", error: "Error: " };
/** With these, a client's text could control the terminal, forge a line, or reorder one. */
const CONTROLS = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/** A JSON line of the log, for a person at a terminal. An error follows on indented lines. */
export function plainLine(json: string): string {
  const entry = ifValid((): LogEntry => JSON.parse(json));
  const lines = entry ? linesOf(entry) : [json.trimEnd()];
  return `${lines.map(escaped).join("\n    ")}\n`;
}

function linesOf({ level, time, msg, error, ...fields }: LogEntry): string[] {
  const clock = new Date(time).toTimeString().slice(0, 8);
  const pairs = Object.entries(fields).map(([name, value]) => ` ${name}=${valueText(value)}`);
  return [`${clock} ${LABELS[level] ?? ""}${msg}${pairs.join("")}`, ...errorLines(error)];
}

function errorLines(error: unknown, prefix = ""): string[] {
  if (error === undefined) return [];
  if (!isError(error)) return [prefix + valueText(error)];
  const { message, code, stack, cause } = error;
  // An error with a code is an expected one, whose stack tells an operator nothing.
  const own = code ? [`${prefix}${message} (${code})`] : `${prefix}${stack || message}`.split("\n");
  return [...own, ...errorLines(cause, "Cause: ")];
}

function isError(value: unknown): value is LoggedError {
  return typeof value === "object" && value !== null && "message" in value;
}

function valueText(value: unknown): string {
  return typeof value === "string" && /^[^\s"]+$/.test(value) ? value : JSON.stringify(value);
}

function escaped(text: string): string {
  return text.replace(CONTROLS, (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`);
}
