import { randomUUID } from "node:crypto";
import { type FileHandle, open, realpath, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, sep } from "node:path";
import { emptyBitfield } from "../content/bitfield.ts";
import { isDecoded, storedUrl } from "../content/decoded-files.ts";
import type { Geometry } from "../content/geometry.ts";
import { matchesPiece } from "../content/piece-hash.ts";
import { sha256 } from "../platform/node/sha256.ts";
import { readFully } from "../share/terminal/file-reads.ts";
import { OpenFiles } from "../share/transfer/open-files.ts";
import type { Terminal } from "./command.ts";
import { readDecoded } from "./decoded-files.ts";
import { startProgress } from "./progress.ts";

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

  /** Compares all pieces with the manifest. `different` has the paths of the files that differ or are missing. */
  async verify(progressStream: Terminal["stderr"] | false) {
    const geometry = this.#geometry;
    const files = geometry.indices.end;
    let totalBytes = 0;
    for (let resource = 0; resource < files; resource++) totalBytes += geometry.resource(resource).sizeBytes;
    const progress = startProgress(progressStream, { files, totalBytes });
    const have = emptyBitfield(geometry);
    const different = new Set<string>();
    let haveBytes = 0;
    for (let piece = 0; piece < geometry.end; piece++) {
      const bytes = await this.read(piece);
      if (bytes) have.add(piece);
      else different.add(geometry.resource(geometry.resourceOf(piece)).path);
      haveBytes += bytes?.byteLength ?? 0;
      progress.advance(geometry.length(piece));
    }
    progress.stop();
    return { have, files, totalBytes, haveBytes, different: [...different] };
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
    const names = storedUrl(path).split("?", 1)[0]?.split("/").map(decodeURIComponent) ?? [];
    const location = await realpath(join(this.#root, ...names));
    // The manifest may come from somebody else, and must not make this program send other files.
    if (!location.startsWith(this.#root + sep)) throw new Error(`${path} leads out of the folder`);
    return isDecoded(path) ? openDecoded(location) : open(location);
  }
}

/** A compressed file cannot be read from any position, so this decodes it into a temporary one, which has no name. */
async function openDecoded(location: string): Promise<FileHandle> {
  const temporary = join(tmpdir(), `rivulet-${randomUUID()}`);
  const handle = await open(temporary, "wx+", 0o600);
  try {
    await rm(temporary);
    await writeFile(handle, await readDecoded(location));
    return handle;
  } catch (error) {
    await handle.close();
    throw error;
  }
}
