import { type FileHandle, open, realpath } from "node:fs/promises";
import { join, sep } from "node:path";
import { type Bitfield, emptyBitfield } from "../content/bitfield.ts";
import type { Geometry } from "../content/geometry.ts";
import { matchesPiece } from "../content/piece-hash.ts";
import { sha256 } from "../platform/node/peer-platform.ts";
import { readFully } from "../share/terminal/file-reads.ts";
import { OpenFiles } from "../share/transfer/open-files.ts";
import type { Terminal } from "./command.ts";
import { startProgress } from "./progress.ts";

interface VerifiedFolder {
  readonly have: Bitfield;
  readonly files: number;
  readonly totalBytes: number;
  /** Bytes that match the manifest and are offered to peers. */
  readonly haveBytes: number;
  /** Paths of files that differ from the manifest or are missing. */
  readonly different: readonly string[];
}

/** Compares all pieces of the folder with the manifest. */
export async function verify(
  folder: SeededFolder,
  geometry: Geometry,
  progressStream: Terminal["stderr"] | undefined,
): Promise<VerifiedFolder> {
  const have = emptyBitfield(geometry);
  const { first, end } = geometry.indices;
  const files = end - first;
  let totalBytes = 0;
  for (let resource = first; resource < end; resource++) totalBytes += geometry.resource(resource).sizeBytes;
  const progress = progressStream && startProgress(progressStream, { files, totalBytes });
  const different: string[] = [];
  let haveBytes = 0;
  for (let resource = first; resource < end; resource++) {
    const pieces = geometry.piecesOf(resource);
    let valid = 0;
    for (let piece = pieces.first; piece < pieces.first + pieces.count; piece++) {
      const bytes = await folder.read(piece);
      progress?.advance(geometry.length(piece));
      if (!bytes) continue;
      have.add(piece);
      valid++;
      haveBytes += bytes.byteLength;
    }
    if (valid < pieces.count) different.push(geometry.resource(resource).path);
  }
  progress?.stop();
  return { have, files, totalBytes, haveBytes, different };
}

/** Reads the pieces of a manifest from a folder. */
export class SeededFolder {
  readonly #root: string;
  readonly #geometry: Geometry;
  /** By the index of the resource. */
  readonly #files = new OpenFiles((resource) => this.#open(resource));

  /** @param root with symlinks resolved */
  constructor(root: string, geometry: Geometry) {
    this.#root = root;
    this.#geometry = geometry;
  }

  /** Undefined when the piece is missing or differs from the manifest. */
  async read(piece: number): Promise<Uint8Array | undefined> {
    const { resource, offset, length } = this.#geometry.locate(piece);
    const bytes = new Uint8Array(length);
    const isComplete = await this.#files
      .use(resource, (handle) => readFully(handle, bytes, offset))
      .catch(() => false);
    if (!isComplete) return undefined;
    return (await matchesPiece(bytes, { geometry: this.#geometry, piece }, sha256)) ? bytes : undefined;
  }

  close(): Promise<void> {
    return this.#files.close();
  }

  async #open(resource: number): Promise<FileHandle> {
    const { path } = this.#geometry.resource(resource);
    const names = path.split("?", 1)[0]?.split("/").map(decodeURIComponent) ?? [];
    const location = await realpath(join(this.#root, ...names));
    // The manifest may come from somebody else, and must not make this program send other files.
    if (!location.startsWith(this.#root + sep)) throw new Error(`${path} leads out of the folder`);
    return open(location);
  }
}
