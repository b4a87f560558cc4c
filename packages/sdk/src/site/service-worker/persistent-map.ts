import { second } from "../../base/time.ts";
import { readRecords, writeRecords } from "../../platform/store/listed-files.ts";

/** Changes within this time are written together. */
const SAVE_DELAY_MS = second / 20;

/** A map that survives restarts: browsers terminate an idle Service Worker after half a minute. */
export class PersistentMap<Value> {
  /** Settles when the records of earlier runs are read. */
  readonly loaded: Promise<void>;
  readonly #key: string;
  readonly #values = new Map<string, Value>();
  readonly #prune: (values: Map<string, Value>) => Promise<void> | void;
  #mayStore = false;
  isLoaded = false;
  #saveTimer: ReturnType<typeof setTimeout> | undefined;

  /** `prune` removes what is not needed any more, before the map is written. */
  constructor(key: string, prune: (values: Map<string, Value>) => Promise<void> | void) {
    this.#key = key;
    this.#prune = prune;
    this.loaded = this.#load();
  }

  /** Allows writing on disk from now on. */
  keep(): void {
    if (this.#mayStore) return;
    this.#mayStore = true;
    this.#save();
  }

  /** The visitor has withdrawn their consent, or the site has removed Rivulet. */
  forget(): void {
    this.#mayStore = false;
    this.#values.clear();
  }

  keys(): Iterable<string> {
    return this.#values.keys();
  }

  get(name: string): Value | undefined {
    return this.#values.get(name);
  }

  set(name: string, value: Value): void {
    // Moves it to the end, as the oldest are pruned first.
    this.#values.delete(name);
    this.#values.set(name, value);
    this.#save();
  }

  async #load(): Promise<void> {
    // Storage may be forbidden here.
    for (const [name, value] of await readRecords(this.#key).catch(() => [])) {
      this.#mayStore = true;
      if (!this.#values.has(name)) this.#values.set(name, value as Value);
    }
    this.isLoaded = true;
  }

  #save(): void {
    this.#saveTimer ??= setTimeout(async () => {
      this.#saveTimer = undefined;
      await this.#prune(this.#values);
      if (this.#mayStore) await writeRecords(this.#key, this.#values).catch(() => undefined);
    }, SAVE_DELAY_MS);
  }
}
