import { clearScreenDown, createInterface, cursorTo, type Interface, moveCursor } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { printable } from "../output.ts";
import { isInteractive } from "../progress.ts";

type Display = Writable & { readonly isTTY?: boolean; readonly columns?: number };

interface Streams {
  readonly stdin: Readable & { readonly isTTY?: boolean };
  readonly stdout: Display;
  readonly stderr: Display;
}

const PROMPT = "> ";

/** Reads lines, and prints others above the one that is being typed. No text can control the terminal or begin a line. */
export class Screen {
  /** Ends with the input, or with `close`. */
  readonly lines: AsyncIterable<string>;
  readonly #streams: Streams;
  readonly #reader: Interface;
  #hasPrompt: boolean;

  constructor(streams: Streams) {
    const { stdin: input, stderr: output } = streams;
    const terminal = input.isTTY === true && isInteractive(output);
    const reader = createInterface({ input, output, terminal, prompt: PROMPT });
    this.#streams = streams;
    this.#reader = reader;
    this.#hasPrompt = terminal;
    // Taken now, since lines that come before there is an iterator are lost.
    this.lines = reader[Symbol.asyncIterator]();
    if (!terminal) return;
    // Node.js turns this off during a paste, and then puts the text at the end of the line instead of at the cursor.
    Object.defineProperty(reader, "isCompletionEnabled", { get: () => true, set: () => {} });
    // While `readline` reads from a terminal, Ctrl-C is a character.
    reader.on("SIGINT", () => process.emit("SIGINT", "SIGINT"));
    reader.on("SIGCONT", () => reader.prompt(true));
    reader.on("line", () => reader.prompt());
    reader.on("close", () => {
      this.#erasePrompt();
      this.#hasPrompt = false;
    });
    reader.prompt();
  }

  /** A message, or a command's output. */
  print(text: string): void {
    this.#write(this.#streams.stdout, rowsOf(text, this.#streams.stdout.columns));
  }

  /** In one piece, so that it can be copied. Not for text of members. */
  printLink(text: string): void {
    this.#write(this.#streams.stdout, rowsOf(text));
  }

  /** What happens in the room, and what goes wrong. */
  notice(text: string): void {
    this.#write(this.#streams.stderr, rowsOf(`* ${text}`, this.#streams.stderr.columns));
  }

  /** A few characters in front of the prompt. */
  setStatus(text: string): void {
    if (!this.#hasPrompt) return;
    this.#abovePrompt(() => this.#reader.setPrompt(text === "" ? PROMPT : `[${text}] ${PROMPT}`));
  }

  /** Gives the keyboard back. Printing still works. */
  close(): void {
    this.#reader.close();
  }

  #write(stream: Display, rows: readonly string[]): void {
    const write = () => stream.write(`${rows.join("\n")}\n`);
    if (this.#hasPrompt) this.#abovePrompt(write);
    else write();
  }

  #abovePrompt(action: () => void): void {
    this.#erasePrompt();
    action();
    // Otherwise `readline` would go up by the rows of a long input once more, and erase what was printed.
    Object.assign(this.#reader, { prevRows: 0 });
    this.#reader.prompt(true);
  }

  #erasePrompt(): void {
    const { stderr } = this.#streams;
    moveCursor(stderr, 0, -this.#reader.getCursorPos().rows);
    cursorTo(stderr, 0);
    clearScreenDown(stderr);
  }
}

const INDENT = "    ";

/**
 * Makes a text printable and breaks it into rows, all but the first indented. If the terminal broke it, a member could pad
 * a message so that its rest looks like a line of somebody else.
 */
export function rowsOf(text: string, columns = 0): string[] {
  const safe = printable(text);
  if (columns < 2 * INDENT.length) return [safe];
  const rows: string[] = [];
  let row = "";
  let width = 0;
  for (const word of safe.split(/(?<= )/)) {
    for (const part of widthOf(word) > columns - INDENT.length ? word : [word]) {
      if (width + widthOf(part) > columns) {
        rows.push(row);
        row = INDENT;
        width = INDENT.length;
      }
      row += part;
      width += widthOf(part);
    }
  }
  return [...rows, row];
}

/** Never too small: terminals disagree on which characters take two columns, but none before U+1100 does. */
function widthOf(text: string): number {
  let width = 0;
  for (const character of text) width += character < "\u1100" ? 1 : 2;
  return width;
}
