import { execFile } from "node:child_process";
import { createReadStream, createWriteStream, fstatSync, statSync } from "node:fs";
import type { Writable } from "node:stream";
import { attempt } from "../base/attempt.ts";
import { RivuletError } from "../base/errors.ts";
import { printable } from "./output.ts";

/*
 * Standard input and output as carriers of a file's bytes. For a block device or a folder, Node.js makes `process.stdin` an
 * empty stream, and `process.stdout` one that discards everything.
 */

export function standardInput(): AsyncIterable<Uint8Array> {
  const stats = fstatSync(0);
  return stats.isBlockDevice() || stats.isDirectory() ? createReadStream("", { fd: 0 }) : process.stdin;
}

/** The path if it is a pipe, `-` for any name of standard input, and otherwise undefined. */
export function pipeAt(path: string): string | undefined {
  if (path === "-") return path;
  const stats = attempt(() => statSync(path));
  // A here-document may be a deleted file.
  if (!stats || stats.isDirectory() || (stats.isFile() && stats.nlink > 0)) return undefined;
  if (path === "/dev/stdin" || path === "/dev/fd/0") return "-";
  return stats.isFIFO() ? path : undefined;
}

/** True while a shell runs this process in the background, where reading the terminal suspends it. False without `ps`. */
export function isBackgroundJob(): Promise<boolean> {
  if (process.platform === "win32") return Promise.resolve(false);
  // Node.js has no `tcgetpgrp`.
  return new Promise((resolve) => {
    execFile("ps", ["-o", "pgid=", "-o", "tpgid=", "-p", String(process.pid)], (error, stdout) => {
      const [group, foregroundGroup = 0] = stdout.trim().split(/\s+/).map(Number);
      resolve(!error && foregroundGroup > 0 && foregroundGroup !== group);
    });
  });
}

type Stdout = Writable & { readonly isTTY?: boolean; readonly fd?: number };

/**
 * Returns a function that writes bytes, and settles when they have left this program. A terminal gets them as text with
 * unsafe characters escaped, because they come from an untrusted peer.
 * @throws RivuletError `file-unwritable`, from that function.
 */
export function byteWriter(stdout: Stdout): (bytes: Uint8Array) => Promise<void> {
  const { fd, isTTY } = stdout;
  const isDevice = fd !== undefined && fstatSync(fd).isBlockDevice();
  // The callback of `write` gets the error too.
  const stream = isDevice ? createWriteStream("", { fd }).on("error", () => {}) : stdout;
  const decoder = new TextDecoder();
  const asText = (bytes: Uint8Array): string =>
    decoder
      .decode(bytes, { stream: true })
      .replace(/\r\n/g, "\n")
      .replace(/[^\n\t]+/g, printable);
  return (bytes) =>
    new Promise((resolve, reject) => {
      stream.write(isTTY ? asText(bytes) : bytes, (cause) => {
        if (!cause) return resolve();
        const message = `Cannot write to standard output: ${cause.message}.`;
        reject(new RivuletError("file-unwritable", message, { cause }));
      });
    });
}

/** True for the error of a `byteWriter` whose reader has exited, as `head` does. */
export function isBrokenPipe(error: unknown): boolean {
  if (!(error instanceof RivuletError)) return false;
  const code = (error.cause as NodeJS.ErrnoException | undefined)?.code;
  // Some shells and Node.js connect programs with sockets.
  return code === "EPIPE" || code === "ECONNRESET";
}
