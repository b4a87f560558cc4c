import assert from "node:assert/strict";
import { PassThrough } from "node:stream";
import { test } from "node:test";
import { rowsOf, Screen } from "#sdk/cli/room/screen.ts";

test("a long line is broken between words", () => {
  assert.deepEqual(rowsOf("<ann#1> one two three four", 20), ["<ann#1> one two ", "    three four"]);
});

test("no padding brings a member's text to the start of a row", () => {
  for (const padding of [" ", "x", "\u3000", "\n"])
    for (let count = 0; count < 90; count++) {
      const rows = rowsOf(`<eve#2> ${padding.repeat(count)}<ann#1> yes`, 40);
      for (const row of rows) assert.ok(row.replaceAll("\u3000", "  ").length <= 40, row);
      for (const row of rows.slice(1)) assert.match(row, /^ {4}.*$/);
    }
});

test("a message appears above two rows that are being typed, and the typing goes on", async (context) => {
  const stdin = Object.assign(new PassThrough(), { isTTY: true });
  const display = Object.assign(new PassThrough({ encoding: "utf8" }), { isTTY: true, columns: 20 });
  const { env } = process;
  process.env = { TERM: "xterm" };
  context.after(() => Object.assign(process, { env }));
  const screen = new Screen({ stdin, stdout: display, stderr: display });
  const typed = "more than fits into a row";
  for (const key of typed) stdin.emit("data", key);
  display.read();
  screen.print("<bob#1> hi");
  // Up one row and erase; the message; the input again, without going up.
  assert.equal(display.read().replaceAll("\u001b[", "^"), `^1A^1G^0J<bob#1> hi\n^1G^0J> ${typed}^8G`);
  stdin.end(`${"\u001b[D".repeat(3)}single \r`);
  const lines: string[] = [];
  for await (const line of screen.lines) lines.push(line);
  assert.deepEqual(lines, ["more than fits into a single row"]);
});
