import { readFile, stat } from "node:fs/promises";
import { MIB } from "@rivulet/sdk/content";
import { second } from "@rivulet/sdk/protocol";
import { badOption } from "../config/option-names.ts";
import type { Logger } from "../monitoring/logger.ts";

const POLL_MS = 2 * second;
const MAX_FILE_BYTES = MIB;

interface WatchedFileParts {
  /** Undefined: there is no file. */
  readonly path: string | undefined;
  /** What it holds, for messages, such as `policy`. */
  readonly subject: string;
  /** Puts its content in force, or throws. */
  readonly load: (bytes: Buffer, path: string) => void;
  readonly logger: Logger;
}

/** A file of settings that is read again when it changes. While it is invalid, the last valid version stays in force. */
export class WatchedFile {
  readonly #parts: WatchedFileParts;
  /** The file as it was last read. Times and inodes miss edits on network drives and within one tick of the clock. */
  #bytes: Buffer | undefined;
  #problem: string | undefined;
  /** Reads follow each other, so that an older version never replaces a newer one. */
  #reading: Promise<unknown> = Promise.resolve();
  #poll: NodeJS.Timeout | undefined;

  constructor(parts: WatchedFileParts) {
    this.#parts = parts;
  }

  /** Reads the file, and polls it until `stop`. @throws RivuletError `bad-option` when it is missing or invalid. */
  async start(pollMs = POLL_MS): Promise<void> {
    const { path, subject, load } = this.#parts;
    if (path === undefined) return;
    this.#bytes = await bytesOf(path, subject);
    load(this.#bytes, path);
    this.#watch(pollMs);
  }

  /** Why the file's present content is not in force; undefined when it is. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Undefined when there is no file. */
  get isValid(): boolean | undefined {
    return this.#parts.path === undefined ? undefined : this.#problem === undefined;
  }

  #watch(pollMs: number): void {
    this.#poll = setTimeout(async () => {
      await this.#read("if-changed");
      if (this.#poll) this.#watch(pollMs);
    }, pollMs).unref();
  }

  stop(): void {
    clearTimeout(this.#poll);
    this.#poll = undefined;
  }

  /** Puts the file in force, changed or not. False when there is none or it is invalid. */
  reload(): Promise<boolean> {
    return this.#read("always");
  }

  #read(when: "always" | "if-changed"): Promise<boolean> {
    const { path, subject, load, logger } = this.#parts;
    if (path === undefined) return Promise.resolve(false);
    const result = this.#reading.then(async () => {
      const known = when === "always" ? undefined : this.#bytes;
      try {
        this.#bytes = undefined;
        const bytes = await bytesOf(path, subject);
        this.#bytes = bytes;
        if (!known?.equals(bytes)) {
          load(bytes, path);
          this.#problem = undefined;
        }
      } catch (error) {
        const problem = error instanceof Error ? error.message : String(error);
        const text = `The ${subject} file cannot be used; the previous version stays in force.`;
        if (problem !== this.#problem) logger.error({ problem }, text);
        this.#problem = problem;
      }
      return this.#problem === undefined;
    });
    this.#reading = result;
    return result;
  }
}

/** Opens the path each time, and so follows renames and symbolic links. */
async function bytesOf(path: string, subject: string): Promise<Buffer> {
  try {
    const file = await stat(path);
    // Reading a pipe may never end.
    if (!file.isFile()) throw new Error("it is not a regular file");
    if (file.size > MAX_FILE_BYTES) throw new Error("it is larger than 1 MiB");
    return await readFile(path);
  } catch (cause) {
    // Without the system call and its path, so that one fault has one message.
    const why = (cause instanceof Error ? cause.message : String(cause)).replace(/, \w+ '.*'$/s, "");
    throw badOption(`The ${subject} file ${path} cannot be read: ${why}.`, { cause });
  }
}
