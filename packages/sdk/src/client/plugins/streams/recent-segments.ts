import { toBase64Url } from "../../../base/bytes.ts";
import { dropOldest } from "../../../base/drop-oldest.ts";
import { minute } from "../../../base/time.ts";
import { type FileHashes, formatHashes, parseFileHashes } from "../../../content/manifest.ts";
import type { Hasher } from "../../../engine/ports.ts";
import { watchPageEnd } from "../../../platform/page-lifecycle.ts";
import type { PageStorage } from "../../page-storage.ts";

/** Enough for a reload. The origin may have replaced a single segment by then, which nothing here would notice. */
const MAX_AGE_MS = 10 * minute;
const MAX_SEGMENTS = 512;
const MAX_CHARACTERS = 200_000;

/** With the fields of `formatHashes`. */
type Row = { readonly id: string; readonly at: number };

/** Lets the next page take the segments that this one played from the store. It keeps no URL, only a hash of each. */
export class RecentSegments {
  readonly #storage: PageStorage;
  readonly #hasher: Hasher;
  readonly #earlier: Map<string, Row>;
  readonly #added = new Map<string, Row>();
  readonly #unwatch: () => void;

  constructor(storage: PageStorage, hasher: Hasher) {
    this.#storage = storage;
    this.#hasher = hasher;
    this.#earlier = this.#read();
    this.#unwatch = watchPageEnd({ onEnd: () => undefined, onHidden: () => this.#write() });
  }

  /** What an earlier page got for a segment. `key`: see `keyOfSegment`. */
  async find(key: string): Promise<FileHashes | undefined> {
    const row = this.#earlier.size > 0 ? this.#earlier.get(await this.#idOf(key)) : undefined;
    try {
      return row && isFresh(row) ? parseFileHashes(row, "") : undefined;
    } catch {
      return undefined;
    }
  }

  /** Only for what the origin or the service has just confirmed. */
  async add(key: string, file: FileHashes): Promise<void> {
    const id = await this.#idOf(key);
    dropOldest(this.#added.set(id, { ...formatHashes(file), id, at: Date.now() }), MAX_SEGMENTS);
  }

  close(): void {
    this.#unwatch();
    this.#write();
  }

  async #idOf(key: string): Promise<string> {
    return toBase64Url((await this.#hasher(new TextEncoder().encode(key))).subarray(0, 16));
  }

  #read(): Map<string, Row> {
    try {
      const rows: Row[] = JSON.parse(this.#storage.read("segments") ?? "[]");
      return new Map(rows.filter(isFresh).map((row) => [row.id, row]));
    } catch {
      return new Map();
    }
  }

  #write(): void {
    const rows = [...new Map([...this.#read(), ...this.#added]).values()].filter(isFresh);
    let characters = 0;
    const newest = rows
      .sort((a, b) => b.at - a.at)
      .map((row) => JSON.stringify(row))
      .filter(({ length }) => {
        characters += length;
        return characters <= MAX_CHARACTERS;
      });
    this.#storage.write("segments", newest.length > 0 ? `[${newest}]` : undefined);
  }
}

function isFresh({ at }: Row): boolean {
  return Math.abs(Date.now() - at) < MAX_AGE_MS;
}

/** False for a response that may depend on a login, which the next page may not have. */
export function isReusable(headers: Headers): boolean {
  return !/private|no-store|cookie|authorization|\*/i.test(
    `${headers.get("cache-control")} ${headers.get("vary")}`,
  );
}
