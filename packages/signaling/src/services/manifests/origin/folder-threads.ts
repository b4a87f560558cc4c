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
  /** Fewer bytes at the file's end, and none if it still has `knownTag`. It follows no link. */
  read(
    path: string,
    start: number,
    length: number,
    knownTag?: string,
  ): FileStats & { readonly bytes: Uint8Array };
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
  read(path, start, length, knownTag) {
    const file = fs.openSync(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
    try {
      const stats = describe(fs.fstatSync(file, { bigint: true }));
      const isWanted = stats.isFile && stats.tag !== knownTag;
      const bytes = new Uint8Array(isWanted ? Math.max(0, Math.min(length, stats.sizeBytes - start)) : 0);
      return { ...stats, bytes: bytes.subarray(0, bytes.length && fs.readSync(file, bytes, 0, bytes.length, start)) };
    } finally {
      fs.closeSync(file);
    }
  },
};
parentPort.on("message", ([name, args]) => {
  try {
    const result = calls[name](...args);
    parentPort.postMessage({ result }, result.bytes ? [result.bytes.buffer] : []);
  } catch ({ code }) {
    parentPort.postMessage({ code });
  }
});
`;

/** The `code` of a call's error while the folder does not respond. */
export const HUNG = "RIVULET_FOLDER_HUNG";

/** Each takes about 7 MB. Stalled ones come on top, at most one for each folder. */
const POOL_SIZE = 3;
/** A thread without a result for this long has stalled, and no other folder waits for it. */
const STALL_MS = 100;

interface Call {
  readonly message: readonly [name: keyof Calls, args: readonly unknown[]];
  resolve(result: never): void;
  reject(error: Error): void;
}

/** The unfinished calls of one folder. */
interface Lane {
  readonly folder: string;
  readonly queued: Call[];
  /** Those that a thread has, in the order of their results. */
  sent: Call[];
  readonly silence: NodeJS.Timeout;
  isHung: boolean;
}

interface Thread {
  readonly worker: Worker;
  state: "starting" | "running" | "stalled";
  /** Undefined while it is idle. */
  lane?: Lane | undefined;
  stall?: NodeJS.Timeout;
}

/**
 * Makes the file system calls of mapped folders, which take turns on a few threads. A call to a mount whose server is down keeps its
 * thread, so that one is replaced. Node's own pool has only four: for all folders, token checks, DNS and the policy file.
 */
export class FolderThreads {
  readonly #silenceMs: number;
  readonly #threads = new Set<Thread>();
  readonly #lanes = new Map<string, Lane>();
  /** For a thread, in order of arrival. */
  readonly #waiting = new Set<Lane>();
  #isClosed = false;

  /** After `silenceMs` without a result, all calls of a folder fail until its thread is back. */
  constructor(silenceMs: number) {
    this.#silenceMs = silenceMs;
  }

  /** Rejects with an error that has a `code`. */
  call<Name extends keyof Calls>(
    folder: string,
    name: Name,
    ...args: Parameters<Calls[Name]>
  ): Promise<ReturnType<Calls[Name]>> {
    if (this.#isClosed || this.#lanes.get(folder)?.isHung) return Promise.reject(withCode(HUNG));
    return new Promise((resolve, reject) => {
      const lane = this.#lanes.getOrInsertComputed(folder, () => this.#laneOf(folder));
      lane.queued.push({ message: [name, args], resolve, reject });
      if (lane.sent.length === 0) this.#waiting.add(lane);
      this.#dispatch();
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const lane of this.#lanes.values()) this.#giveUp(lane);
    for (const thread of this.#threads) this.#end(thread);
  }

  #laneOf(folder: string): Lane {
    // It also keeps the process alive during a call.
    const silence = setTimeout(() => this.#giveUp(lane), this.#silenceMs);
    const lane: Lane = { folder, queued: [], sent: [], silence, isHung: false };
    return lane;
  }

  #giveUp(lane: Lane): void {
    for (const { reject } of [...lane.sent, ...lane.queued.splice(0)]) reject(withCode(HUNG));
    clearTimeout(lane.silence);
    lane.isHung = true;
    if (this.#waiting.delete(lane)) this.#lanes.delete(lane.folder);
  }

  get #pool(): Thread[] {
    return [...this.#threads].filter(({ state }) => state !== "stalled");
  }

  #dispatch(): void {
    for (const lane of this.#waiting) {
      const pool = this.#pool;
      const thread = pool.find((one) => !one.lane) ?? (pool.length < POOL_SIZE ? this.#start() : undefined);
      if (!thread) return;
      this.#waiting.delete(lane);
      thread.lane = lane;
      lane.sent = lane.queued.splice(0);
      for (const { message } of lane.sent) thread.worker.postMessage(message);
      this.#watch(thread);
    }
  }

  #watch(thread: Thread): void {
    clearTimeout(thread.stall);
    if (thread.state !== "running" || !thread.lane) return;
    thread.stall = setTimeout(() => {
      thread.state = "stalled";
      this.#dispatch();
    }, STALL_MS).unref();
  }

  #start(): Thread {
    const worker = new Worker(SOURCE, { eval: true, execArgv: [] });
    const thread: Thread = { worker, state: "starting" };
    this.#threads.add(thread);
    worker.on("online", () => {
      thread.state = "running";
      this.#watch(thread);
    });
    worker.on("message", ({ result, code }: { result?: never; code?: string }) => {
      const { lane } = thread;
      const call = lane?.sent.shift();
      if (result === undefined) call?.reject(withCode(code));
      else call?.resolve(result);
      if (lane?.isHung === false) lane.silence.refresh();
      if (lane?.sent.length === 0) this.#release(thread, lane);
      else this.#watch(thread);
    });
    worker.on("error", ({ code }: NodeJS.ErrnoException) => {
      const { lane } = thread;
      for (const { reject } of lane?.sent.splice(0) ?? []) reject(withCode(code));
      this.#end(thread);
      if (lane) this.#release(thread, lane);
    });
    worker.unref();
    return thread;
  }

  #release(thread: Thread, lane: Lane): void {
    clearTimeout(thread.stall);
    thread.lane = undefined;
    thread.state = "running";
    if (this.#pool.length > POOL_SIZE) this.#end(thread);
    if (lane.queued.length > 0) this.#waiting.add(lane);
    else {
      clearTimeout(lane.silence);
      this.#lanes.delete(lane.folder);
    }
    this.#dispatch();
  }

  #end(thread: Thread): void {
    this.#threads.delete(thread);
    void thread.worker.terminate();
  }
}

function withCode(code: string | undefined): Error {
  return Object.assign(new Error(code), { code });
}
