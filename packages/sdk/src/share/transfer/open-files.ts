/** Some systems allow a program 256 open files, and sockets count too. */
const MAX_OPEN_FILES = 64;

type Closable = { close(): Promise<void> };

interface OpenFile<Handle> {
  readonly handle: Promise<Handle>;
  users: number;
}

/** Files by their number. The last ones that were used stay open, because a large file is used once for each of its pieces. */
export class OpenFiles<Handle extends Closable> {
  readonly #limit: number;
  readonly #openFile: (file: number) => Promise<Handle>;
  /** In order of use: the first is the least recently used. */
  readonly #open = new Map<number, OpenFile<Handle>>();

  constructor(openFile: (file: number) => Promise<Handle>, limit = MAX_OPEN_FILES) {
    this.#limit = limit;
    this.#openFile = openFile;
  }

  /** Opens the file if necessary. The handle is only valid until `action` has settled. */
  async use<T>(file: number, action: (handle: Handle) => T | Promise<T>): Promise<T> {
    const open = this.#open.get(file) ?? { handle: this.#openFile(file), users: 0 };
    this.#open.delete(file);
    this.#open.set(file, open);
    open.users++;
    try {
      return await action(await open.handle);
    } catch (error) {
      // The next use opens it again, which may help.
      if (this.#open.get(file) === open) this.#open.delete(file);
      throw error;
    } finally {
      open.users--;
      if (open.users === 0 && this.#open.get(file) !== open) await close(open);
      await this.#closeSurplus();
    }
  }

  /** Makes the next use open the file again. */
  async forget(file: number): Promise<void> {
    const open = this.#open.get(file);
    this.#open.delete(file);
    if (open?.users === 0) await close(open);
  }

  /** No file may be in use. */
  async close(): Promise<void> {
    const all = [...this.#open.values()];
    this.#open.clear();
    await Promise.all(all.map(close));
  }

  async #closeSurplus(): Promise<void> {
    for (const [file, open] of this.#open) {
      if (this.#open.size <= this.#limit) return;
      if (open.users > 0) continue;
      this.#open.delete(file);
      await close(open);
    }
  }
}

async function close({ handle }: OpenFile<Closable>): Promise<void> {
  const file = await handle.catch(() => undefined);
  await file?.close();
}
