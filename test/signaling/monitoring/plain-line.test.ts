import assert from "node:assert/strict";
import { test } from "node:test";
import { jsonLogger, type LogFields } from "#signaling/monitoring/logger.ts";
import { plainLine } from "#signaling/monitoring/plain-line.ts";

function warning(fields: LogFields, text: string): string {
  const lines: string[] = [];
  jsonLogger("warn", { write: (line) => void lines.push(plainLine(line)) }).warn(fields, text);
  return lines.join("").replace(/^\d\d:\d\d:\d\d /, "");
}

test("a plain line has no tokens, and a pattern in it can be copied", () => {
  assert.equal(
    warning({ url: "/?token=hunter2", reason: "too old" }, "Set '/v\\d+(?=/)'."),
    `Warning: Set '/v\\d+(?=/)'. url=/?… reason="too old"\n`,
  );
});

test("an error shows its causes, and its stack unless it has a code", () => {
  const cause = Object.assign(new Error("no route"), { code: "EHOSTUNREACH" });
  assert.match(
    warning({ error: new Error("broken", { cause }) }, "Failed."),
    /^Warning: Failed\.\n +Error: broken\n +at .*\n +Cause: no route \(EHOSTUNREACH\)\n$/s,
  );
});

test("untrusted text can neither control the terminal nor forge a line", () => {
  const text = "\u001b[2J\u009b\u007f\u202e\u2028\r\n12:00:00 Stopped.";
  const output = warning({ text, nested: { text }, error: new Error(text) }, text);
  assert.doesNotMatch(output, /\n\S/);
  assert.doesNotMatch(output.replaceAll("\n", ""), /[\p{C}\p{Zl}]/u);
  assert.match(output, /^Warning: \\u\{1b\}\[2J/);
});
