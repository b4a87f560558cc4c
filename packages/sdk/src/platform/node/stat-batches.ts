import { on } from "node:events";
import { Worker } from "node:worker_threads";
import type { FileStats } from "./listed-file.ts";

const FIELDS = 5;

/** Responds to a list of names with the fields of each. A size of -1 means that it is not a readable regular file. */
const THREAD_CODE = `
  const { statSync } = require("node:fs");
  const { parentPort } = require("node:worker_threads");
  parentPort.on("message", (names) => {
    const all = names.split("\\0");
    const fields = new BigInt64Array(all.length * ${FIELDS}).fill(-1n);
    all.forEach((name, index) => {
      try {
        const stats = statSync(name, { bigint: true });
        if (stats.isFile()) fields.set([stats.dev, stats.ino, stats.size, stats.mtimeNs, stats.ctimeNs], index * ${FIELDS});
      } catch {}
    });
    parentPort.postMessage(fields);
  });`;

const BATCH_FILES = 512;

/** Calls `stat` on another core, which is half the work of listing a large folder. The thread starts with the first batch. */
export class StatBatches<File extends { readonly location: string }> {
  readonly #onStats: (file: File, stats: FileStats) => void;
  #worker: Worker | undefined;
  /** In the order of the batches. Ends after the thread's first error. */
  #responses: AsyncIterator<BigInt64Array[], undefined> | undefined;
  readonly #batch: File[] = [];
  /** For each batch that was sent, the files that failed. */
  readonly #failed: Promise<File[]>[] = [];

  constructor(onStats: (file: File, stats: FileStats) => void) {
    this.#onStats = onStats;
  }

  add(file: File): void {
    if (this.#batch.push(file) === BATCH_FILES) this.#failed.push(this.#stat(this.#batch.splice(0)));
  }

  /** Returns the files that are left to the caller: those that failed for any reason, and an incomplete batch. */
  async finish(): Promise<File[]> {
    return [...(await Promise.all(this.#failed.splice(0))).flat(), ...this.#batch.splice(0)];
  }

  [Symbol.dispose](): void {
    void this.#worker?.terminate();
  }

  async #stat(batch: File[]): Promise<File[]> {
    // Node's permission model may forbid threads.
    const fields = await this.#request(batch).catch(() => undefined);
    return batch.filter((file, index) => {
      const field = (offset: number) => fields?.[index * FIELDS + offset] ?? -1n;
      const stats = { dev: field(0), ino: field(1), size: field(2), mtimeNs: field(3), ctimeNs: field(4) };
      if (stats.size >= 0n) this.#onStats(file, stats);
      return stats.size < 0n;
    });
  }

  async #request(batch: File[]): Promise<BigInt64Array | undefined> {
    this.#worker ??= new Worker(THREAD_CODE, { eval: true, execArgv: [] });
    this.#responses ??= on(this.#worker, "message");
    this.#worker.postMessage(batch.map(({ location }) => location).join("\0"));
    return (await this.#responses.next()).value?.[0];
  }
}
