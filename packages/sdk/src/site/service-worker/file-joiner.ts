import { sequence } from "../../base/concurrency.ts";
import { isSegmentPath } from "../../base/http.ts";
import { second } from "../../base/time.ts";
import { resumableBody } from "../../bodies/resumable-body.ts";
import {
  fileKey,
  hasRoomToJoin,
  recordKeys,
  recordsWith,
  writeWholeFile,
} from "../../platform/store/whole-files.ts";
import { sleep } from "../../platform/timers.ts";
import type { KeepAlive } from "./keep-alive.ts";
import type { KnownManifests, ListedFile } from "./listed-files.ts";
import { MIN_JOINED_BYTES, namesOf, piecesPart } from "./stored-part.ts";
import type { OriginHeads } from "./validation.ts";

/** The waits before each attempt. The page is busy with the file at first, and its engine may still be writing. */
const WAITS_MS = [1, 1, 2, 4, 8].map((seconds) => seconds * second);

interface FileJoinerParts {
  readonly manifests: Pick<KnownManifests, "roots">;
  readonly heads: Pick<OriginHeads, "get">;
  readonly keepAlive: Pick<KeepAlive, "begin">;
}

/** Joins the pieces of complete files, one file at a time. A file that the HTTP cache has is not read from the store. */
export class FileJoiner {
  readonly #parts: FileJoinerParts;
  /** The remaining waits of each file, by key. One that cannot be written stays here, as that would fail again. */
  readonly #waits = new Map<string, number[]>();
  readonly #serially = sequence();

  constructor(parts: FileJoinerParts) {
    this.#parts = parts;
  }

  /** Call it when the store may have all of a file. Never rejects. */
  async soon(listed: ListedFile): Promise<void> {
    const key = fileKey(listed.root);
    if (listed.sizeBytes < MIN_JOINED_BYTES || isSegmentPath(listed.listedUrl)) return;
    const hasBegun = this.#waits.has(key);
    this.#waits.set(key, [...WAITS_MS]);
    if (hasBegun) return;
    const release = this.#parts.keepAlive.begin();
    try {
      if (await this.#isComplete(listed, key))
        await this.#serially(() => joinFile(listed, () => this.#parts.manifests.roots));
      this.#waits.delete(key);
    } catch {
      // The pieces stay.
    }
    release();
  }

  async #isComplete(listed: ListedFile, key: string): Promise<boolean> {
    const next = () => this.#waits.get(key)?.shift();
    for (let ms = next(); ms; ms = next()) {
      await sleep(ms);
      if (this.#parts.heads.get(listed)?.isCached || (await isJoined(listed))) return false;
      if (await recordsWith(namesOf(listed))) return true;
    }
    return false;
  }
}

/**
 * Does nothing unless the store has all pieces. An earlier version that has some of them is deleted too, unless it is among the
 * `listedRoots`.
 * @throws if a piece is damaged, or if the file cannot be written.
 */
export async function joinFile(listed: ListedFile, listedRoots: () => readonly Uint8Array[]): Promise<void> {
  const { root, sizeBytes, pieceBytes } = listed;
  const [key, hashes] = [fileKey(root), namesOf(listed)];
  const sources = await recordsWith(hashes);
  if (!sources || !(await hasRoomToJoin(sizeBytes))) return;
  const range = { start: 0, end: sizeBytes };
  // From a stream, so that browsers can keep a large Blob on disk.
  const body = resumableBody({ first: piecesPart(listed, range), range, next: async () => undefined });
  const blob = await new Response(body).blob();
  const kept = new Set([root, ...listedRoots()].map(fileKey));
  const replaced = [...sources].filter((source) => !kept.has(source));
  await writeWholeFile(key, { blob, file: { pieceBytes, hashes }, sources, replaced });
}

/** False too if a tab of an earlier release has stored its pieces again. */
async function isJoined(listed: ListedFile): Promise<boolean> {
  const [first = ""] = namesOf(listed, 0, 1);
  const [record, ofFirst] = await recordKeys([fileKey(listed.root), first]);
  return record !== undefined && ofFirst !== first;
}
