import type { Stats } from "node:fs";
import {
  access,
  appendFile,
  constants,
  readdir,
  readFile,
  rename,
  rm,
  truncate,
  writeFile,
} from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../../base/attempt.ts";
import { RivuletError } from "../../base/errors.ts";
import { isOtherProcess } from "../../platform/node/processes.ts";
import { isSafePath } from "../format/file-list.ts";
import type { FileStream, SharedFile } from "../format/file-stream.ts";
import { storedFiles } from "../transfer/share-manifest.ts";
import { PART_SUFFIX, PROGRESS_PREFIX } from "./local-paths.ts";
import { statsOf, writeNew } from "./new-files.ts";

/** The names that the files of a share got in the target folder. */
export interface SavedNames {
  /** The paths of parts, without `.part`, that differ from the paths in the share, by the file's index. */
  readonly renamed: Readonly<Record<number, string>>;
  /** The paths of files that differ from those of their parts. Releases up to 0.2.0 did not write it. */
  readonly final?: Readonly<Record<number, string>>;
  /** All files were complete, and their parts were being renamed. */
  readonly finishing: boolean;
}

/** The manifest has the names and hashes of private files. */
const OWNER_ONLY = 0o600;

const LOCK_ATTEMPTS = 5;
const LOCK_PAUSE_MS = 100;

/**
 * What the next visit needs to continue an unfinished share, in hidden files of the target folder that are deleted in the end.
 * ID stands for the first 16 hex digits of the share's id:
 *
 *   .rivulet-ID.lock   the id of the process that receives the share
 *   .rivulet-ID.bin    the manifest
 *   .rivulet-ID.json   `SavedNames`
 *   .rivulet-ID.parts  the journal: the paths of parts, without `.part`, each a JSON string on a line of its own
 *
 * A share can deliver files with all these names but the journal's. Without a journal, the others are not saved progress.
 */
export class SavedProgress {
  /** The location of these files without their endings. */
  readonly #stem: string;
  #lastWrite: Promise<void> = Promise.resolve();
  #isLocked = false;

  constructor(folder: string, id: string) {
    this.#stem = join(folder, PROGRESS_PREFIX + id.slice(0, 16));
  }

  /** Locks and returns what other shares left in the folder, except those that are being received. */
  static async lockOthers(folder: string, own: SavedProgress): Promise<SavedProgress[]> {
    const others: SavedProgress[] = [];
    for (const name of await readdir(folder)) {
      const [, id] = /^\.rivulet-([0-9a-f]{16})\.parts$/.exec(name) ?? [];
      const other = id && new SavedProgress(folder, id);
      if (!other || other.#stem === own.#stem || !(await other.#hasJournal())) continue;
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
    let holder: number | string = 0;
    for (let tries = 0; tries < LOCK_ATTEMPTS; tries++) {
      if (await writeNew(file, String(process.pid), OWNER_ONLY)) {
        this.#isLocked = true;
        return;
      }
      const text = await readFile(file, "utf8").catch((error: NodeJS.ErrnoException) =>
        error.code === "EACCES" ? undefined : "",
      );
      holder = text === undefined ? "of another user" : Number(text);
      if (typeof holder === "string" || isOtherProcess(holder)) break;
      // A new lock file is empty until its process has written its id.
      if (holder === 0 && tries < LOCK_ATTEMPTS - 2) await sleep(LOCK_PAUSE_MS);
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
    if (!(await this.#hasJournal())) return undefined;
    const text = await readFile(`${this.#stem}.json`, "utf8").catch(() => "");
    return attempt(() => parseNames(JSON.parse(text)));
  }

  writeNames(names: SavedNames): Promise<void> {
    return this.#replace(".json", JSON.stringify(names));
  }

  /** The files whose parts belong to this share. Any other `.part` file belongs to somebody else. */
  async readParts(): Promise<ReadonlySet<string>> {
    const text = await readFile(`${this.#stem}.parts`, "utf8").catch(() => "");
    return new Set(text.split("\n").flatMap(parsePath));
  }

  addPart(path: string): Promise<void> {
    // Each path begins with a line break, because the last line may be cut off.
    const line = `\n${JSON.stringify(path)}`;
    return this.#inTurn(() => appendFile(`${this.#stem}.parts`, line, { mode: OWNER_ONLY }));
  }

  replaceParts(paths: readonly string[]): Promise<void> {
    return this.#replace(".parts", paths.map((path) => JSON.stringify(path)).join("\n"));
  }

  async remove(): Promise<void> {
    await this.#lastWrite.catch(() => undefined);
    for (const ending of [".json", ".bin", ".tmp", ".parts"]) await rm(this.#stem + ending, { force: true });
  }

  /** False also for that of another user. */
  #hasJournal(): Promise<boolean> {
    return access(`${this.#stem}.parts`, constants.R_OK).then(
      () => true,
      () => false,
    );
  }

  /** Replaces a file completely or not at all. */
  #replace(ending: string, content: string | Uint8Array): Promise<void> {
    return this.#inTurn(async () => {
      // One that a crash left would keep its mode.
      await rm(`${this.#stem}.tmp`, { force: true });
      await writeFile(`${this.#stem}.tmp`, content, { mode: OWNER_ONLY });
      await rename(`${this.#stem}.tmp`, this.#stem + ending);
    });
  }

  #inTurn(write: () => Promise<void>): Promise<void> {
    this.#lastWrite = this.#lastWrite.catch(() => undefined).then(write);
    return this.#lastWrite;
  }
}

function parseNames(value: unknown): SavedNames {
  const { renamed, final, finishing } = value as Readonly<Record<string, unknown>>;
  return {
    renamed: parsePaths(renamed),
    ...(final !== undefined && { final: parsePaths(final) }),
    finishing: finishing === true,
  };
}

function parsePaths(value: unknown): Readonly<Record<number, string>> {
  const paths = Object.entries(value as Readonly<Record<string, unknown>>).filter(
    (entry): entry is [string, string] => typeof entry[1] === "string" && isSafePath(entry[1]),
  );
  return Object.fromEntries(paths);
}

function parsePath(line: string): string[] {
  const path: unknown = attempt(() => JSON.parse(line));
  return typeof path === "string" && isSafePath(path) ? [path] : [];
}

interface EarlierParts {
  /** The paths of usable parts, without `.part`, by the file's index in the new share. */
  readonly stems: ReadonlyMap<number, string>;
  /** To be called once the new share has saved these paths: each removes them from one earlier share. */
  readonly releases: readonly (() => Promise<void>)[];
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
  const stems = new Map<number, string>();
  const releases: (() => Promise<void>)[] = [];
  for (const earlier of await SavedProgress.lockOthers(folder, own)) {
    const parts = new Set(await earlier.readParts());
    const { renamed = {}, final = {} } = (await earlier.readNames()) ?? {};
    const listed = storedFiles((await earlier.readManifest()) ?? new Uint8Array(0));
    let found = 0;
    for (const [index, { path }] of listed?.files.entries() ?? []) {
      const file = fileAt.get(path);
      const stem = renamed[index] ?? path;
      if (file === undefined || stems.has(file) || !parts.has(stem)) continue;
      const shared = stream.files[file] as SharedFile;
      if (looksComplete(await statsOf(join(folder, final[index] ?? stem)), shared)) continue;
      const part = join(folder, stem + PART_SUFFIX);
      const stats = await statsOf(part);
      if (!stats?.isFile()) continue;
      if (stats.size > shared.sizeBytes) await truncate(part, shared.sizeBytes);
      stems.set(file, stem);
      parts.delete(stem);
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
  return { stems, releases };
}

/** The names of the files and folders that the sender chose. */
function topNames({ files }: FileStream): ReadonlySet<string> {
  return new Set(files.map(({ path }) => path.split("/", 1)[0] as string));
}

/** Some file systems store dates to two seconds. */
const DATE_TOLERANCE_MS = 2000;

/**
 * True for a file with the length and date of the shared one: most likely an earlier visit received it. Its pieces are still
 * compared before they count.
 */
export function looksComplete(stats: Stats | undefined, { sizeBytes, modifiedAt }: SharedFile): boolean {
  if (!stats?.isFile() || modifiedAt === undefined) return false;
  return stats.size === sizeBytes && Math.abs(stats.mtimeMs - modifiedAt) < DATE_TOLERANCE_MS;
}
