import { Worker } from "node:worker_threads";

export interface FileStats {
  /** What tells the file's versions apart. */
  readonly tag: string;
  readonly inode: bigint;
  readonly isFile: boolean;
  readonly sizeBytes: number;
  /** In ms since the epoch. */
  readonly modifiedAt: number;
}

/** Each is complete in itself, so one that is given up leaves no file open. */
interface Calls {
  stat(path: string): FileStats;
  realpaths(...paths: string[]): string[];
  /** Fewer bytes at the file's end. It follows no link. */
  read(path: string, start: number, length: number): FileStats & { readonly bytes: Uint8Array };
}

/** It implements `Calls`. `O_NONBLOCK`: opening a named pipe would otherwise block. */
const SOURCE = `
const fs = require("node:fs");
const { parentPort } = require("node:worker_threads");
const { O_RDONLY, O_NOFOLLOW, O_NONBLOCK } = fs.constants;
const describe = (stats) => ({
  tag: '"' + [stats.ino, stats.size, stats.ctimeNs].join("-") + '"',
  inode: stats.ino,
  isFile: stats.isFile(),
  sizeBytes: Number(stats.size),
  modifiedAt: Number(stats.mtimeMs),
});
const calls = {
  stat: (path) => describe(fs.statSync(path, { bigint: true })),
  realpaths: (...paths) => paths.map((path) => fs.realpathSync.native(path)),
  read(path, start, length) {
    const file = fs.openSync(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
    try {
      const stats = describe(fs.fstatSync(file, { bigint: true }));
      const bytes = new Uint8Array(stats.isFile ? Math.max(0, Math.min(length, stats.sizeBytes - start)) : 0);
      return { ...stats, bytes: bytes.subarray(0, bytes.length && fs.readSync(file, bytes, 0, bytes.length, start)) };
    } finally {
      fs.closeSync(file);
    }
  },
};
parentPort.on("message", ([id, name, args]) => {
  try {
    const result = calls[name](...args);
    parentPort.postMessage({ id, result }, result.bytes ? [result.bytes.buffer] : []);
  } catch ({ code }) {
    parentPort.postMessage({ id, code });
  }
});
`;

/** The `code` of a call's error while the folder does not respond. */
export const HUNG = "RIVULET_FOLDER_HUNG";

interface Pending {
  resolve(result: never): void;
  reject(error: Error): void;
}

/**
 * Makes the file system calls of one mapped folder. A call to a mount whose server is down keeps its thread, and Node's pool has
 * only four: for all folders, token checks, DNS and the policy file.
 */
export class FolderThread {
  readonly #silenceMs: number;
  readonly #pending = new Map<number, Pending>();
  #worker: Worker | undefined;
  #silence: NodeJS.Timeout | undefined;
  #isHung = false;
  #isClosed = false;
  #calls = 0;

  /** After `silenceMs` without a result, all calls fail until the thread is back. */
  constructor(silenceMs: number) {
    this.#silenceMs = silenceMs;
  }

  /** Rejects with an error that has a `code`. */
  call<Name extends keyof Calls>(
    name: Name,
    ...args: Parameters<Calls[Name]>
  ): Promise<ReturnType<Calls[Name]>> {
    if (this.#isHung || this.#isClosed) return Promise.reject(withCode(HUNG));
    return new Promise((resolve, reject) => {
      this.#worker ??= this.#start();
      this.#worker.postMessage([this.#calls, name, args]);
      this.#pending.set(this.#calls++, { resolve, reject });
      // It also keeps the process alive during a call.
      this.#silence ??= setTimeout(() => {
        this.#isHung = true;
        this.#rejectAll(HUNG);
      }, this.#silenceMs);
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#rejectAll(HUNG);
    void this.#worker?.terminate();
  }

  #start(): Worker {
    const worker = new Worker(SOURCE, { eval: true, execArgv: [] });
    worker.on("message", ({ id, result, code }: { id: number; result?: never; code?: string }) => {
      const pending = this.#pending.get(id);
      this.#pending.delete(id);
      this.#isHung = false;
      if (this.#pending.size > 0) this.#silence?.refresh();
      else this.#stopTimer();
      if (result === undefined) pending?.reject(withCode(code));
      else pending?.resolve(result);
    });
    worker.on("error", ({ code }: NodeJS.ErrnoException) => {
      this.#worker = undefined;
      this.#isHung = false;
      this.#rejectAll(code);
    });
    worker.unref();
    return worker;
  }

  #rejectAll(code: string | undefined): void {
    this.#stopTimer();
    for (const { reject } of this.#pending.values()) reject(withCode(code));
    this.#pending.clear();
  }

  #stopTimer(): void {
    clearTimeout(this.#silence);
    this.#silence = undefined;
  }
}

function withCode(code: string | undefined): Error {
  return Object.assign(new Error(code), { code });
}
