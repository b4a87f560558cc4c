import { asRivuletError, RivuletError, toPlain } from "../../base/errors.ts";
import { FileStream } from "../format/file-stream.ts";
import { blobCrcs } from "./crc32.ts";
import { hashPieces } from "./file-source.ts";
import { OpfsShare } from "./opfs.ts";
import { claimFolder, forgetShares, listShares } from "./opfs-folders.ts";
import {
  buffersOf,
  type CallArgs,
  type CallName,
  type CallResult,
  type FromShareWorker,
  type HashedSpans,
  type ToShareWorker,
} from "./worker-messages.ts";

type Handlers = {
  readonly [Name in CallName]: (args: CallArgs<Name>, id: number) => Promise<CallResult<Name>>;
};

/** Runs the page's calls in the share worker. */
export class ShareWorkerHost {
  readonly #send: (message: FromShareWorker, transfer?: Transferable[]) => void;
  readonly #shares = new Map<string, OpfsShare>();
  /** By call id. */
  readonly #hashing = new Map<number, AbortController>();
  readonly #handlers: Handlers = {
    hash: (args, id) => this.#hash(id, args),
    crc: ({ blobs }) => blobCrcs(blobs),
    claim: async ({ share }) => void this.#shares.set(share, new OpfsShare(share, await claimFolder(share))),
    description: ({ share }) => this.#share(share).readManifest(),
    describe: ({ share, bytes }) => this.#share(share).writeManifest(bytes),
    begin: ({ share, sizes, pieceBytes }) => this.#share(share).open(sizes, pieceBytes),
    held: ({ share }) => this.#share(share).storedBytes(),
    read: ({ share, piece }) => this.#share(share).read(piece),
    store: ({ share, piece, parts, hash }) => this.#share(share).store(piece, parts, hash),
    copy: ({ share, volume, from, to }) => this.#share(share).readVolume(volume, from, to),
    volume: ({ share, volume }) => this.#share(share).volumeFile(volume),
    finish: ({ share }) => this.#share(share).finish(),
    close: async ({ share }) => this.#release(share)?.close(),
    remove: async ({ share }) => this.#release(share)?.remove(),
    list: () => listShares(),
    forget: ({ maxAgeMs }) => forgetShares(maxAgeMs),
  };

  constructor(send: (message: FromShareWorker, transfer?: Transferable[]) => void) {
    this.#send = send;
  }

  async receive(message: ToShareWorker): Promise<void> {
    const { id } = message;
    if (message.ask === "cancel") return this.#hashing.get(id)?.abort();
    try {
      const answer = await this.#handlers[message.ask](message.question as never, id);
      this.#send({ id, answer }, buffersOf(answer));
    } catch (cause) {
      const text = cause instanceof Error ? cause.message : String(cause);
      this.#send({ id, ...toPlain(asRivuletError(cause, "worker-unavailable", text)) });
    }
  }

  async #hash(id: number, { files, pieceBytes, withBytes, withSpans }: CallArgs<"hash">): Promise<void> {
    const abort = new AbortController();
    this.#hashing.set(id, abort);
    try {
      const stream = new FileStream(
        files.map(({ file, path }) => ({ path, sizeBytes: file.size })),
        pieceBytes,
      );
      const onBlock = (bytes: Uint8Array<ArrayBuffer>, start: number) =>
        this.#send({ id, part: { start, bytes } }, [bytes.buffer]);
      const onSpans = (part: HashedSpans) => this.#send({ id, part });
      const options = {
        signal: abort.signal,
        onBlock: withBytes ? onBlock : undefined,
        onSpans: withSpans ? onSpans : undefined,
      };
      for await (const hashes of hashPieces(files, stream, options))
        this.#send({ id, part: hashes }, buffersOf(hashes));
    } finally {
      this.#hashing.delete(id);
    }
  }

  #share(share: string): OpfsShare {
    const found = this.#shares.get(share);
    if (!found) throw new RivuletError("file-unwritable", "The share is closed.");
    return found;
  }

  /** Undefined when the share is closed already. */
  #release(share: string): OpfsShare | undefined {
    const found = this.#shares.get(share);
    this.#shares.delete(share);
    return found;
  }
}
