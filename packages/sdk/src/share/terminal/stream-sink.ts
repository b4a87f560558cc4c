import { concatBytes, equalBytes } from "../../base/bytes.ts";
import { syncSha256 } from "../../platform/node/sha256.ts";
import { badOption } from "../../platform/option-rules.ts";
import type { FileStream } from "../format/file-stream.ts";
import type { ShareSink } from "../transfer/ports.ts";

/**
 * Where `rivulet get --stdout` writes a share of one file. A piece counts as stored once the reader has taken it, so a slow
 * reader slows the download. Nothing is kept: there is nothing to resume or to upload. Needs a receiver with `inOrder`.
 */
export class StreamSink implements ShareSink {
  readonly #write: (bytes: Uint8Array) => Promise<void>;
  /** Wakes the pieces that arrived before their turn. */
  readonly #waiting = new Map<number, () => void>();
  #nextPiece = 0;

  /** @param write settles when the bytes have left this program */
  constructor(write: (bytes: Uint8Array) => Promise<void>) {
    this.#write = write;
  }

  /** @throws RivuletError `bad-option` for several files, which a reader could not tell apart. */
  async open({ files }: FileStream): Promise<number> {
    if (files.length === 1) return 0;
    throw badOption(
      `--stdout writes one file, and this share has ${files.length}. Download them with --out DIR instead.`,
    );
  }

  async store(piece: number, parts: readonly Uint8Array[], hash: Uint8Array): Promise<boolean> {
    const bytes = concatBytes(parts);
    if (!equalBytes(syncSha256(bytes), hash)) return false;
    if (piece < this.#nextPiece) return true;
    if (piece > this.#nextPiece) {
      const turn = Promise.withResolvers<void>();
      this.#waiting.set(piece, turn.resolve);
      await turn.promise;
      this.#waiting.delete(piece);
    }
    await this.#write(bytes);
    this.#waiting.get(++this.#nextPiece)?.();
    return true;
  }

  async read(): Promise<undefined> {}

  async readManifest(): Promise<undefined> {}

  async writeManifest(): Promise<void> {}

  async finish(): Promise<void> {}

  async close(): Promise<void> {
    this.#waiting.clear();
  }
}
