import { generateKeyPairSync, sign } from "node:crypto";
import { mkdir, readdir, rename, rm, rmdir, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { second } from "../../base/time.ts";
import { KEPT_ENTRIES } from "../../content/chain-entry.ts";
import { ChainWriter } from "../../content/chain-writer.ts";
import type { Manifest } from "../../content/manifest.ts";
import { syncSha256 } from "../../platform/node/sha256.ts";
import { writeAtomically } from "../output-file.ts";

/** Tails and their drafts, also those of earlier runs. Nothing else is ever removed. */
const OWN_NAME = /^\.?[0-9a-f]{16}-\d+$/;

/**
 * With an entry for each LL-HLS part, `KEPT_ENTRIES` last only seconds: less than a viewer of whole segments may take from one
 * request to the next. So a full tail stays this long after its first write, and its last entry leads to another tail.
 */
const TAIL_KEPT_MS = 30 * second;

/** Writes a live manifest, and its chain into a folder beside it. */
export class ChainFolder {
  readonly #output: string;
  readonly #folder: string;
  readonly #writer: ChainWriter;
  readonly #warn: (sentence: string) => void;
  /** When each tail of the folder was first written. */
  readonly #writtenAt = new Map<string, number>();

  /** `output`: the absolute name of the manifest. */
  constructor(output: string, warn: (sentence: string) => void) {
    this.#output = output;
    this.#folder = `${output}.chain`;
    this.#writer = nodeChainWriter(`${encodeURIComponent(basename(this.#folder))}/`);
    this.#warn = warn;
  }

  /** @throws RivuletError `file-unwritable` for the manifest. Trouble with the chain is only a warning. */
  async publish(manifest: Manifest, nowMs: number): Promise<void> {
    const text = this.#writer.publish(manifest, nowMs);
    const tails = this.#writer.tails();
    await mkdir(this.#folder).catch(() => undefined);
    // Readers of the manifest request the empty tail. If that fails, so does the second try below.
    await this.#write([...tails].slice(0, 1)).catch(() => undefined);
    // Before the entries: the next run resumes from the manifest, and must not reuse their piece numbers.
    await writeAtomically(this.#output, text);
    try {
      await this.#write(tails);
      await this.#removeAllBut(this.#kept(tails, nowMs));
    } catch (error) {
      const why = (error as Error).message;
      this.#warn(
        `"${this.#folder}" cannot be written (${why}). Meanwhile viewers reload the whole manifest.`,
      );
    }
  }

  /** The key ends with the process, so its entries are of no more use. */
  async remove(): Promise<void> {
    await this.#removeAllBut(new Map())
      .then(() => rmdir(this.#folder))
      .catch(() => undefined);
  }

  #kept(tails: ReadonlyMap<string, unknown>, nowMs: number): ReadonlyMap<string, unknown> {
    for (const name of tails.keys()) if (!this.#writtenAt.has(name)) this.#writtenAt.set(name, nowMs);
    // With fewer tails the chain has begun again, or skipped an entry, so older ones lead nowhere.
    const keptMs = tails.size > KEPT_ENTRIES ? TAIL_KEPT_MS : 0;
    for (const [name, at] of this.#writtenAt)
      if (!tails.has(name) && nowMs >= at + keptMs) this.#writtenAt.delete(name);
    return this.#writtenAt;
  }

  /** Without waiting for the disk: after a crash there is another chain. */
  async #write(tails: Iterable<[string, Uint8Array]>): Promise<void> {
    for (const [name, bytes] of tails) {
      const draft = join(this.#folder, `.${name}`);
      await writeFile(draft, bytes);
      await rename(draft, join(this.#folder, name));
    }
  }

  async #removeAllBut(kept: ReadonlyMap<string, unknown>): Promise<void> {
    for (const name of await readdir(this.#folder))
      if (OWN_NAME.test(name) && !kept.has(name)) await rm(join(this.#folder, name), { force: true });
  }
}

/** True for a tail of any manifest: it is no segment. */
export function isChainFile(location: string): boolean {
  return dirname(location).endsWith(".chain") && OWN_NAME.test(basename(location));
}

export function nodeChainWriter(folder: string): ChainWriter {
  return new ChainWriter({
    folder,
    sha256: syncSha256,
    newSigner() {
      const { publicKey, privateKey } = generateKeyPairSync("ed25519");
      const key = publicKey.export({ format: "raw-public" }).toString("base64url");
      return { key, sign: (bytes) => sign(null, bytes, privateKey) };
    },
  });
}
