import type { Stats } from "node:fs";
import { appendFile, readdir, readFile, rename, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { RivuletError } from "../../base/errors.ts";
import { isSafePath } from "../format/file-list.ts";
import type { FileStream, SharedFile } from "../format/file-stream.ts";
import { storedFiles } from "../transfer/share-manifest.ts";
import { localPath, PART_SUFFIX, PROGRESS_PREFIX } from "./file-names.ts";
import { statsOf, writeNew } from "./new-files.ts";

/** The names that the files of a share got in the target folder. */
interface SavedNames {
  /** The paths that differ from those in the share, by the file's index. */
  readonly renamed: Readonly<Record<number, string>>;
  /** All files were complete, and their parts were being renamed. */
  readonly finishing: boolean;
}

const LOCK_ATTEMPTS = 5;
const LOCK_PAUSE_MS = 100;

/**
 * What the next visit needs to continue an unfinished share, in hidden files of the target folder that are deleted in the end.
 * ID stands for the first 16 hex digits of the share's id:
 *
 *   .rivulet-ID.lock   the id of the process that receives the share
 *   .rivulet-ID.bin    the manifest
 *   .rivulet-ID.json   `SavedNames`
 *   .rivulet-ID.parts  the paths of files that have parts, without `.part`, each a JSON string on a line of its own
 */
export class SavedProgress {
  /** The location of these files without their endings. */
  readonly #stem: string;
  #lastWrite: Promise<void> = Promise.resolve();
  #isLocked = false;

  private constructor(stem: string) {
    this.#stem = stem;
  }

  static of(folder: string, id: string): SavedProgress {
    return new SavedProgress(join(folder, PROGRESS_PREFIX + id.slice(0, 16)));
  }

  /** Locks and returns what other shares left in the folder, except those that are being received. */
  static async lockOthers(folder: string, own: SavedProgress): Promise<SavedProgress[]> {
    const others: SavedProgress[] = [];
    for (const name of await readdir(folder)) {
      const [, stem] = /^(\.rivulet-[0-9a-f]{16})\.json$/.exec(name) ?? [];
      const other = stem && new SavedProgress(join(folder, stem));
      if (!other || other.#stem === own.#stem) continue;
      await other.lock().then(
        () => others.push(other),
        () => undefined,
      );
    }
    return others;
  }

  /** @throws RivuletError `share-open-elsewhere` while another process receives the share into this folder. */
  async lock(): Promise<void> {
    const file = `${this.#stem}.lock`;
    let holder = 0;
    for (let attempt = 0; attempt < LOCK_ATTEMPTS; attempt++) {
      if (await writeNew(file, String(process.pid))) {
        this.#isLocked = true;
        return;
      }
      holder = Number(await readFile(file, "utf8").catch(() => ""));
      if (isAlive(holder)) break;
      // A new lock file is empty until its process has written its id.
      if (holder === 0 && attempt < LOCK_ATTEMPTS - 2) await sleep(LOCK_PAUSE_MS);
      else await rm(file, { force: true });
    }
    throw new RivuletError(
      "share-open-elsewhere",
      `The same files are being received into this folder by process ${holder}. If that process is not Rivulet, delete ${file}.`,
    );
  }

  async unlock(): Promise<void> {
    await this.#lastWrite.catch(() => undefined);
    if (this.#isLocked) await rm(`${this.#stem}.lock`, { force: true });
    this.#isLocked = false;
  }

  async readManifest(): Promise<Uint8Array | undefined> {
    const bytes = await readFile(`${this.#stem}.bin`).catch(() => undefined);
    return bytes && new Uint8Array(bytes);
  }

  writeManifest(bytes: Uint8Array): Promise<void> {
    return this.#replace(".bin", bytes);
  }

  /** Undefined at the first visit, or when the file is damaged. */
  async readNames(): Promise<SavedNames | undefined> {
    const text = await readFile(`${this.#stem}.json`, "utf8").catch(() => undefined);
    try {
      return text === undefined ? undefined : parseNames(JSON.parse(text));
    } catch {
      return undefined;
    }
  }

  writeNames(names: SavedNames): Promise<void> {
    return this.#replace(".json", JSON.stringify(names));
  }

  /** The files whose parts belong to this share. Any other `.part` file belongs to somebody else. */
  async readParts(): Promise<ReadonlySet<string>> {
    const text = await readFile(`${this.#stem}.parts`, "utf8").catch(() => "");
    return new Set(text.split("\n").flatMap(parsePath));
  }

  addParts(...paths: readonly string[]): Promise<void> {
    // Each path begins with a line break, because the last line may be cut off.
    const lines = paths.map((path) => `\n${JSON.stringify(path)}`).join("");
    return this.#inTurn(() => appendFile(`${this.#stem}.parts`, lines));
  }

  replaceParts(paths: readonly string[]): Promise<void> {
    return this.#replace(".parts", paths.map((path) => JSON.stringify(path)).join("\n"));
  }

  async remove(): Promise<void> {
    await this.#lastWrite.catch(() => undefined);
    for (const ending of [".parts", ".json", ".bin"]) await rm(this.#stem + ending, { force: true });
  }

  /** Replaces a file completely or not at all. */
  #replace(ending: string, content: string | Uint8Array): Promise<void> {
    return this.#inTurn(async () => {
      await writeFile(`${this.#stem}.tmp`, content);
      await rename(`${this.#stem}.tmp`, this.#stem + ending);
    });
  }

  #inTurn(write: () => Promise<void>): Promise<void> {
    this.#lastWrite = this.#lastWrite.catch(() => undefined).then(write);
    return this.#lastWrite;
  }
}

function parseNames(value: unknown): SavedNames {
  const { renamed, finishing } = value as Readonly<Record<string, unknown>>;
  const names = Object.entries(renamed as Readonly<Record<string, unknown>>).filter(
    (entry): entry is [string, string] => typeof entry[1] === "string" && isSafePath(entry[1]),
  );
  return { renamed: Object.fromEntries(names), finishing: finishing === true };
}

function parsePath(line: string): string[] {
  try {
    const path: unknown = JSON.parse(line);
    return typeof path === "string" && isSafePath(path) ? [path] : [];
  } catch {
    return [];
  }
}

function isAlive(pid: number): boolean {
  if (!Number.isInteger(pid) || pid <= 0 || pid === process.pid) return false;
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}

interface EarlierParts {
  /** The paths of usable parts, by the file's index in the new share. */
  readonly paths: ReadonlyMap<number, string>;
  /** To be called once the new share has saved these paths: removes them from the earlier shares. */
  release(): Promise<void>;
}

/**
 * Finds the parts that earlier shares of the same files left in the folder. A sender that starts again has a new link, so the
 * files would otherwise be received from the beginning.
 */
export async function findEarlierParts(
  folder: string,
  own: SavedProgress,
  stream: FileStream,
): Promise<EarlierParts> {
  const fileAt = new Map(stream.files.map(({ path }, file) => [path, file]));
  const sharedNames = topNames(stream);
  const paths = new Map<number, string>();
  const releases: (() => Promise<void>)[] = [];
  for (const earlier of await SavedProgress.lockOthers(folder, own)) {
    const parts = new Set(await earlier.readParts());
    const renamed = (await earlier.readNames())?.renamed ?? {};
    const listed = storedFiles((await earlier.readManifest()) ?? new Uint8Array(0));
    let found = 0;
    for (const [index, { path }] of listed?.files.entries() ?? []) {
      const file = fileAt.get(path);
      const local = renamed[index] ?? localPath(path, process.platform);
      if (file === undefined || paths.has(file) || !parts.has(local)) continue;
      if (!(await isUsablePart(folder, local, stream.files[file] as SharedFile))) continue;
      paths.set(file, local);
      parts.delete(local);
      found++;
    }
    // All that the earlier share consisted of is in the new one, so its other parts are of no use.
    const isReplaced = listed && found > 0 && [...topNames(listed)].every((name) => sharedNames.has(name));
    releases.push(async () => {
      if (isReplaced) for (const path of parts) await rm(join(folder, path + PART_SUFFIX), { force: true });
      if (isReplaced || parts.size === 0) await earlier.remove();
      else await earlier.replaceParts([...parts]);
      await earlier.unlock();
    });
  }
  return {
    paths,
    release: async () => {
      for (const release of releases) await release();
    },
  };
}

/** The names of the files and folders that the sender chose. */
function topNames({ files }: FileStream): ReadonlySet<string> {
  return new Set(files.map(({ path }) => path.split("/", 1)[0] as string));
}

/** Cuts off what is too long. False when there is no part, or when the complete file is there beside it. */
async function isUsablePart(folder: string, path: string, file: SharedFile): Promise<boolean> {
  const part = join(folder, path + PART_SUFFIX);
  const stats = await statsOf(part);
  if (!stats?.isFile() || looksComplete(await statsOf(join(folder, path)), file)) return false;
  if (stats.size > file.sizeBytes) await truncate(part, file.sizeBytes);
  return true;
}

/** Some file systems store dates to two seconds. */
const DATE_TOLERANCE_MS = 2000;

/**
 * True for a file with the length and date of the shared one: most likely an earlier visit received it. Its pieces are still
 * compared before they count.
 */
export function looksComplete(
  stats: Stats | undefined,
  { sizeBytes, modifiedAt }: SharedFile,
): stats is Stats {
  if (!stats?.isFile() || modifiedAt === undefined) return false;
  return stats.size === sizeBytes && Math.abs(stats.mtimeMs - modifiedAt) < DATE_TOLERANCE_MS;
}
